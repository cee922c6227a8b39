//! Certificates that the operator does not issue: requests them from cert-manager, and reads their Secrets.

use std::collections::BTreeMap;

use futures::future::try_join_all;
use k8s_openapi::jiff::Timestamp;
use kube::api::{DynamicObject, Patch, PatchParams};
use kube::{Api, ResourceExt};
use muster_api::digest;
use muster_api::protocol::names::{Certificate, OPERATOR_MANAGER};

use super::Target;
use super::certificates::data;
use crate::cluster::build::certificate;
use crate::cluster::spec::ValidSpec;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership;
use crate::k8s::read::get;
use crate::pki::settings::{CertificateMaker, TlsPlan};
use crate::pki::{Issuance, Request, Secrets, Source, short_names};

/// The annotation of a server Certificate that omits the pods' short names. Its value is a digest of the issuer and of
/// the annotation `renew-ca`, so that a change of either starts another attempt.
const NAMES_REFUSED: &str = "etcd.etcd.io/short-names-refused";

impl Target<'_> {
    /// Reads the Secrets that the user or cert-manager provides; `None` if the operator issues the certificates.
    ///
    /// # Errors
    /// A Secret could not be read.
    pub(super) async fn sources(
        &self,
        cluster: &ValidSpec,
        plan: &TlsPlan,
        request: &Request,
        own: &Secrets,
    ) -> Result<Option<BTreeMap<Certificate, Source>>, ReconcileError> {
        let Some(names) = plan.maker.source_names(&cluster.names) else {
            return Ok(None);
        };
        let CertificateMaker::CertManager(issuer) = &plan.maker else {
            let named = Certificate::MOUNTED.into_iter().zip(names);
            let read = named.map(|(which, name)| self.read_source(which, name, Issuance::Done));
            return Ok(Some(try_join_all(read).await?.into_iter().collect()));
        };
        let attempt = digest(format!("{}/{} {:?}", issuer.kind, issuer.name, plan.renewal).as_bytes());
        let read = Certificate::ALL.map(async |which| {
            let full = certificate::build(cluster, request, issuer, which);
            let fallback = (which == Certificate::Server).then(|| {
                let mut fallback = certificate::build(cluster, &request.without_short_names(), issuer, which);
                fallback.annotations_mut().insert(NAMES_REFUSED.into(), attempt.clone());
                fallback
            });
            let written = self.apply_certificate(&full, fallback.as_ref()).await;
            let (_, mut source) = self.read_source(which, full.name_any(), issuance(&written)).await?;
            let denied = match &written {
                Ok(written) => short_names::has_failed(written),
                Err(error) => error.refused().is_some(),
            };
            let fallback = fallback.filter(|fallback| !written.as_ref().is_ok_and(|it| has_fallen_back(it, fallback)));
            let refused = |_: &_| short_names::are_refused(request, own, &source, denied, Timestamp::now());
            if let Some(fallback) = fallback.filter(refused) {
                tracing::warn!(
                    certificate = source.name,
                    "issuance failed; retrying without the pods' short names"
                );
                source.issuance = issuance(&self.apply_certificate(&fallback, None).await);
            }
            Ok::<_, ReconcileError>((which, source))
        });
        Ok(Some(try_join_all(read).await?.into_iter().collect()))
    }

    async fn read_source(
        &self,
        certificate: Certificate,
        name: String,
        issuance: Issuance,
    ) -> Result<(Certificate, Source), ReconcileError> {
        let data = get(&self.api(), &name, "certificates").await?.as_ref().map(data);
        Ok((certificate, Source { name, data, issuance }))
    }

    /// Applies `wanted`, or `fallback` if the existing Certificate has already fallen back to it.
    pub(super) async fn apply_certificate(
        &self,
        wanted: &DynamicObject,
        fallback: Option<&DynamicObject>,
    ) -> Result<DynamicObject, ReconcileError> {
        let name = wanted.name_any();
        let api: Api<DynamicObject> = Api::namespaced_with(self.client.clone(), self.namespace, &certificate::kind());
        let existing = api.get_opt(&name).await;
        let existing = existing.map_err(ReconcileError::reading("Certificates"))?;
        if let Some(existing) = &existing {
            ownership::check("Certificate", &existing.metadata, self.cluster)?;
        }
        let fallback = fallback.filter(|fallback| existing.as_ref().is_some_and(|it| has_fallen_back(it, fallback)));
        let wanted = fallback.unwrap_or(wanted);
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

/// The state of an issuance. A failed request is such a state and not an error, so that a cluster which has its
/// certificates does not depend on cert-manager.
pub(super) fn issuance(written: &Result<DynamicObject, ReconcileError>) -> Issuance {
    match written {
        Ok(written) => Issuance::of(written, Timestamp::now()),
        Err(error) => Issuance::Waits(error.to_string()),
    }
}

fn has_fallen_back(existing: &DynamicObject, fallback: &DynamicObject) -> bool {
    existing.annotations().get(NAMES_REFUSED) == fallback.annotations().get(NAMES_REFUSED)
}

#[cfg(test)]
mod tests {
    use hyper::{Method, Response};
    use kube::Client;
    use kube::client::Body;
    use muster_api::EtcdCluster;
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::spec;

    /// What happens to a Certificate with the short names.
    #[derive(Debug, Clone, Copy, PartialEq)]
    enum Policy {
        Pending,
        IssuerDenies,
        WebhookRejects,
    }

    /// Answers a request for the server Certificate, which is in `stored`.
    fn answer(method: &Method, mut body: Value, policy: Policy, stored: &mut Option<Value>) -> (u16, Value) {
        if method == Method::PATCH {
            let short = has_short_names(&body);
            if short && policy == Policy::WebhookRejects {
                return (400, json!({ "kind": "Status", "status": "Failure", "code": 400 }));
            }
            if short && policy == Policy::IssuerDenies {
                body["status"] = json!({ "conditions": [{ "type": "Issuing", "status": "False" }] });
            }
            *stored = Some(body);
        }
        stored.clone().map_or_else(not_found, |stored| (200, stored))
    }

    fn not_found() -> (u16, Value) {
        (
            404,
            json!({ "kind": "Status", "status": "Failure", "reason": "NotFound", "code": 404 }),
        )
    }

    fn has_short_names(certificate: &Value) -> bool {
        certificate["spec"]["dnsNames"]
            .as_array()
            .unwrap()
            .contains(&json!("db-0.db-peer"))
    }

    /// Checks a cluster with this issuer once. Returns whether its server Certificate then has the short names.
    async fn check(issuer: &str, policy: Policy, stored: &mut Option<Value>) -> bool {
        let object = json!({
            "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster",
            "metadata": { "name": "db", "namespace": "ns", "uid": "u" },
            "spec": { "size": 1, "tls": { "mode": "CertManager", "issuerRef": { "name": issuer } } },
        });
        let object: EtcdCluster = serde_json::from_value(object).unwrap();
        let cluster = spec::validate(&object, &object.spec).unwrap();
        let plan = cluster.tls.as_ref().unwrap();
        let request = Request::new(&cluster.names, "ns", "cluster.local", plan);
        let (service, mut server) = tower_test::mock::pair::<hyper::Request<Body>, Response<Body>>();
        let client = Client::new(service, "ns");
        let target = Target::new(&client, &object);
        let own = Secrets::default();
        let answering = async {
            while let Some((request, send)) = server.next_request().await {
                let (head, body) = request.into_parts();
                let body = serde_json::from_slice(&body.collect_bytes().await.unwrap()).unwrap_or_default();
                let (code, body) = if head.uri.path().ends_with("/certificates/db-server-issued") {
                    answer(&head.method, body, policy, stored)
                } else {
                    not_found()
                };
                let body = Body::from(body.to_string().into_bytes());
                send.send_response(Response::builder().status(code).body(body).unwrap());
            }
        };
        tokio::select! {
            () = answering => unreachable!(),
            sources = target.sources(&cluster, plan, &request, &own) => drop(sources.unwrap()),
        }
        has_short_names(stored.as_ref().unwrap())
    }

    #[tokio::test]
    async fn refused_short_names_are_left_out_until_the_issuer_changes() {
        for policy in [Policy::IssuerDenies, Policy::WebhookRejects] {
            let mut stored = None;
            assert!(check("strict", Policy::Pending, &mut stored).await);
            assert!(!check("strict", policy, &mut stored).await, "{policy:?}");
            assert!(!check("strict", Policy::Pending, &mut stored).await);
            assert!(check("another", Policy::Pending, &mut stored).await);
        }
    }
}
