//! Keeps the certificates of a cluster and its users valid while its spec cannot be applied.

use std::time::Duration;

use futures::{StreamExt as _, stream};
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::jiff::Timestamp;
use kube::{Client, ResourceExt as _};
use muster_api::crd::tls::SecretNames;
use muster_api::crd::users::issued_name;
use muster_api::protocol::names::Certificate;
use muster_api::protocol::workload::CERTIFICATES;
use muster_api::{EtcdCluster, Names};
use serde_json::json;

use super::Target;
use super::certificates::data;
use super::users::CONCURRENCY;
use crate::cluster::desired::certificates::next_extension;
use crate::cluster::plan::requeue;
use crate::k8s::error::ReconcileError;
use crate::k8s::read::get;
use crate::pki::extend::{Extension, PresentCas};
use crate::pki::settings::CertificateMaker;
use crate::pki::{CertificateState, Secrets, key};

/// Extends the certificates if that is due, and returns the time until the next check.
///
/// # Errors
/// A request failed. The other Secrets are extended all the same.
pub(crate) async fn extend_certificates(
    client: &Client,
    cluster: &EtcdCluster,
) -> Result<Option<Duration>, ReconcileError> {
    let target = Target::new(client, cluster);
    let Some(set) = get(&target.api(), target.cluster.name, "StatefulSet").await? else {
        return Ok(None);
    };
    let now = Timestamp::now();
    let (Some(next), Some(before)) = (next_extension(cluster, &set, now), CertificateState::on(&set)) else {
        return Ok(None);
    };
    if now < next {
        return Ok(Some(requeue::until(next, now)));
    }
    let given = cluster.spec.tls.as_ref().and_then(|tls| tls.secret_names.as_ref());
    let state = target.extend_all(before, given, now).await?;
    let patch = json!({ "metadata": { "annotations": { CERTIFICATES: state.to_string() } } });
    target.annotate_set(&set, patch).await?;
    Ok(Some(requeue::until(state.next_check, now)))
}

impl Target<'_> {
    async fn extend_all(
        &self,
        before: CertificateState,
        given: Option<&SecretNames>,
        now: Timestamp,
    ) -> Result<CertificateState, ReconcileError> {
        let names = Names::new(self.cluster.name);
        let mut found = Vec::new();
        for which in Certificate::ALL {
            let secret = self.own_secret(&names.certificate(which)).await?;
            found.extend(secret.map(|secret| (which, secret)));
        }
        let own = Secrets {
            authority: self.own_secret(&names.authority()).await?.as_ref().map(data),
            certificates: found.iter().map(|(which, secret)| (*which, data(secret))).collect(),
        };
        let cas = PresentCas::read(&own, self.cluster.name, now);
        // An offer must equal the present certificate, so a wrong name in the spec does no harm.
        let given = given.and_then(|given| CertificateMaker::Person(given.clone()).source_names(&names));
        let mut of_cluster = Vec::new();
        for (which, secret) in &found {
            let mounted = Certificate::MOUNTED.iter().zip(given.iter().flatten());
            let named = mounted
                .filter(|(holder, _)| *holder == which)
                .map(|(_, name)| name.clone());
            let sources: Vec<_> = named.chain([names.issued(*which)]).collect();
            of_cluster.push(self.extend(&cas, secret, None, &sources, now).await);
        }
        let mut work = Vec::new();
        for (secret, user) in self.user_secrets().await? {
            let cas = &cas;
            let source = issued_name(&names, &user);
            work.push(async move {
                match self.own_secret(&secret).await? {
                    Some(secret) => self.extend(cas, &secret, Some(&user), &[source], now).await,
                    None => Ok(None),
                }
            });
        }
        let of_users: Vec<_> = stream::iter(work).buffer_unordered(CONCURRENCY).collect().await;
        Ok(cas.state(before, &completed(of_cluster)?, &completed(of_users)?, now))
    }

    /// Extends the certificate in one Secret. `sources` are the Secrets in which an external issuer may have renewed it.
    async fn extend(
        &self,
        cas: &PresentCas,
        secret: &Secret,
        user: Option<&str>,
        sources: &[String],
        now: Timestamp,
    ) -> Result<Option<Extension>, ReconcileError> {
        let mut offers = Vec::new();
        for source in sources {
            offers.extend(self.secret(source).await?.as_ref().map(data));
        }
        let extension = cas.extend(&data(secret), user, &offers, now)?;
        if let Some((certificate, private_key)) = extension.as_ref().and_then(|extension| extension.pair.as_ref()) {
            let patch = json!({
                "metadata": { "resourceVersion": secret.resource_version() },
                "stringData": { key::CERTIFICATE: certificate, key::KEY: private_key },
            });
            self.patch_secret(&secret.name_any(), &patch).await?;
        }
        Ok(extension)
    }
}

fn completed(results: Vec<Result<Option<Extension>, ReconcileError>>) -> Result<Vec<Extension>, ReconcileError> {
    results.into_iter().filter_map(Result::transpose).collect()
}
