//! Certificates that the operator does not issue: requests them from cert-manager, and reads their Secrets.

use std::collections::BTreeMap;

use futures::future::{join_all, try_join_all};
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::jiff::Timestamp;
use kube::api::{DynamicObject, Patch, PatchParams};
use kube::{Api, ResourceExt};
use muster_api::names::{Certificate, OPERATOR_MANAGER};
use muster_api::tls::IssuerRef;

use super::Target;
use super::certificates::data;
use crate::cluster::build::certificate;
use crate::cluster::spec::ValidSpec;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::ownership;
use crate::pki::settings::CertificateMaker;
use crate::pki::{Issuance, Request, Source};

impl Target<'_> {
    /// Reads the Secrets that the user or cert-manager provides; `None` if the operator issues the certificates.
    ///
    /// # Errors
    /// A Secret could not be read.
    pub(super) async fn sources(
        &self,
        cluster: &ValidSpec,
        maker: &CertificateMaker,
        request: &Request,
        secrets: &Api<Lenient<Secret>>,
    ) -> Result<Option<BTreeMap<Certificate, Source>>, ReconcileError> {
        let named: Vec<(Certificate, String, Issuance)> = match maker {
            CertificateMaker::Operator => return Ok(None),
            CertificateMaker::Person(secrets) => [
                (Certificate::Server, &secrets.server),
                (Certificate::Peer, &secrets.peer),
                (Certificate::Agent, &secrets.agent),
            ]
            .map(|(certificate, name)| (certificate, name.clone(), Issuance::Done))
            .into(),
            CertificateMaker::CertManager(issuer) => {
                let asked = Certificate::ALL.map(|certificate| self.ask(cluster, request, issuer, certificate));
                let issuance = join_all(asked).await;
                let names = Certificate::ALL.map(|certificate| (certificate, cluster.names.issued(certificate)));
                let all = names.into_iter().zip(issuance);
                all.map(|((certificate, name), issuance)| (certificate, name, issuance))
                    .collect()
            }
        };
        let read = named.into_iter().map(async |(certificate, name, issuance)| {
            let found = secrets
                .get_opt(&name)
                .await
                .map_err(ReconcileError::reading("certificates"))?;
            let data = found.map(|secret| data(&secret.into_inner()));
            Ok::<_, ReconcileError>((certificate, Source { name, data, issuance }))
        });
        Ok(Some(try_join_all(read).await?.into_iter().collect()))
    }

    /// Applies a Certificate and returns the state of its issuance. A failure is such a state and not an error, so that
    /// a cluster which has its certificates does not depend on cert-manager.
    async fn ask(
        &self,
        cluster: &ValidSpec,
        request: &Request,
        issuer: &IssuerRef,
        certificate: Certificate,
    ) -> Issuance {
        let wanted = certificate::build(cluster, request, issuer, certificate);
        match self.apply_certificate(&wanted).await {
            Ok(written) => Issuance::of(&written, Timestamp::now()),
            Err(error) => Issuance::Waits(error.to_string()),
        }
    }

    async fn apply_certificate(&self, wanted: &DynamicObject) -> Result<DynamicObject, ReconcileError> {
        let name = wanted.name_any();
        let api: Api<DynamicObject> = Api::namespaced_with(self.client.clone(), self.namespace, &certificate::kind());
        let existing = api.get_opt(&name).await;
        if let Some(existing) = existing.map_err(ReconcileError::reading("Certificates"))? {
            ownership::check("Certificate", &existing.metadata, self.cluster)?;
        }
        let parameters = PatchParams::apply(OPERATOR_MANAGER).force();
        let written = api.patch(&name, &parameters, &Patch::Apply(wanted)).await;
        written.map_err(|error| match &error {
            kube::Error::Api(status) if status.is_not_found() => ReconcileError::Uncertified(
                "the Certificate CRD (cert-manager.io/v1) is not installed: install cert-manager".into(),
            ),
            _ => ReconcileError::writing(format!("apply Certificate {name}"))(error),
        })
    }
}
