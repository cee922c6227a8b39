//! Requests a user's certificate from cert-manager. cert-manager writes it to a Secret of its own, from which it is
//! copied when the cluster trusts its CA.

use kube::ResourceExt;
use muster_api::Reason;
use muster_api::crd::tls::IssuerRef;
use muster_api::crd::users::{entry, issued_name};
use serde_json::json;

use super::{UserRound, Valid};
use crate::cluster::apply::certificates::data;
use crate::cluster::apply::external_certificates::issuance;
use crate::cluster::build::certificate;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership::{self, Blocked};
use crate::pki::users::{Renewal, UserTrust};
use crate::pki::{Data, Issuance};

impl UserRound<'_> {
    /// What to do with the certificate in `present`, and the reason to report if there is a problem.
    ///
    /// # Errors
    /// The Secret for cert-manager belongs to something else, or a request failed.
    pub(super) async fn issued(
        &self,
        Valid { user, plan }: Valid<'_>,
        issuer: &IssuerRef,
        present: &Data,
        trust: &UserTrust,
        is_settled: bool,
    ) -> Result<(Renewal, Reason), ReconcileError> {
        let (name, wanted) = (issued_name(&self.spec.names, &user.name), plan.certificate(&user.name));
        let found = self.target.secret(&name).await?;
        // cert-manager would overwrite it.
        let is_foreign = |metadata| !ownership::is_labelled(metadata, self.target.cluster.name);
        if found.as_ref().is_some_and(|found| is_foreign(&found.metadata)) {
            let (kind, advice) = ("Secret", "delete it, or rename the user");
            return Err(Blocked::Foreign { kind, name, advice }.into());
        }
        let mut state = Issuance::Done;
        if !is_settled || found.is_none() {
            let mut request = certificate::of_subject(self.spec, &name, wanted.subject(), wanted.life, issuer);
            request.data["spec"]["secretTemplate"] = json!({ "labels": self.spec.names.labels() });
            state = issuance(&self.target.apply_certificate(&request, None).await);
        }
        let issued = found.as_ref().map(data);
        let is_left_behind = issued
            .as_ref()
            .is_some_and(|issued| trust.is_left_behind(issued, wanted, self.now));
        if let Some(found) = found.filter(|_| is_left_behind && state == Issuance::Done) {
            // cert-manager reissues a certificate that is missing.
            let version = found.resource_version();
            let patch = json!({ "metadata": { "resourceVersion": version }, "data": { entry::CERTIFICATE: "" } });
            self.target.patch_secret(&name, &patch).await?;
            state = Issuance::Begun;
        }
        let is_blank = |issued: &Data| issued.get(entry::CERTIFICATE).is_none_or(String::is_empty);
        let issued = issued.filter(|issued| !is_blank(issued));
        let mut renewal = trust.adopt(present, issued.as_ref(), wanted, self.now);
        // The Secret was read before the Certificate, so it may be older than a finished issuance.
        if state != Issuance::Done || issued.is_none() || renewal.problem.is_some() {
            renewal.due = Some(self.now);
        }
        let reason = match (&state, &mut renewal.problem) {
            (Issuance::Waits(said), Some(problem)) => {
                *problem = format!("{problem} (Certificate {name}: {})", said.trim_end_matches('.'));
                Reason::UserSecretFailed
            }
            (Issuance::Done, _) if issued.is_some() => Reason::UserSecretFailed,
            _ => Reason::UserPending,
        };
        Ok((renewal, reason))
    }
}
