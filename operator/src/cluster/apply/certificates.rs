//! Reads and writes a cluster's TLS Secrets, and creates its root password.

use futures::future::try_join_all;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::protocol::names::{Certificate, RENEW_AUTHORITY};

use super::Target;
use crate::cluster::build;
use crate::cluster::spec::ValidSpec;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership::{self, Blocked};
use crate::k8s::patch::{apply, create};
use crate::k8s::read::get;
use crate::pki::settings::{CertificateMaker, TlsPlan};
use crate::pki::{
    CertificateState, Data, Expiry, PodTrust, Request, Secrets, advance, later, max_check_interval, take,
};

impl Target<'_> {
    /// Reads the TLS Secrets, issues or renews what is due, and returns the state to record on the StatefulSet,
    /// with the IDs of the external CAs that the pods trust.
    ///
    /// # Errors
    /// One of the Secrets belongs to something else, a request failed, or new pods would have no certificates.
    pub(crate) async fn certificates(
        &self,
        cluster: &ValidSpec,
        plan: &TlsPlan,
        running: &PodTrust,
        domain: &str,
    ) -> Result<(CertificateState, Vec<String>), ReconcileError> {
        let names = cluster.names.secrets();
        let found = self.read_secrets(cluster, &names).await?;
        let mut before = found.iter().map(|secret| secret.as_ref().map(data));
        let before = Secrets {
            authority: before.next().flatten(),
            certificates: Certificate::ALL
                .into_iter()
                .zip(before)
                .filter_map(|(which, data)| Some((which, data?)))
                .collect(),
        };
        let request = Request::new(&cluster.names, self.namespace, domain, plan);
        let now = Timestamp::now();
        let next = match self.sources(cluster, plan, &request, &before).await? {
            Some(sources) => take(&before, &sources, &request, running, now),
            None => advance(&before, &request, running, plan.renewal.as_deref(), now)?,
        };
        // The CA first: a certificate whose CA was never stored would have to be issued again.
        let authority = next.secrets.authority.as_ref();
        let authority = authority.filter(|data| before.authority.as_ref() != Some(data));
        if let Some(data) = authority {
            self.write_secret(cluster, &names[0], found[0].as_ref(), data).await?;
        }
        let certificates = Certificate::ALL.into_iter().zip(names.iter().zip(&found).skip(1));
        let changed = certificates.filter_map(|(which, (name, read))| {
            let data = next.secrets.certificates.get(&which)?;
            (before.certificates.get(&which) != Some(data)).then_some((name, read.as_ref(), data))
        });
        let writes = changed.map(|(name, read, data)| self.write_secret(cluster, name, read, data));
        try_join_all(writes).await?;
        let is_missing = |certificate: &Certificate| !next.secrets.certificates.contains_key(certificate);
        let incomplete = Certificate::MOUNTED.iter().any(is_missing);
        // Missing certificates block only a cluster whose pods do not mount them yet. Others are still reconciled.
        if matches!(running, PodTrust::Nothing | PodTrust::Sources) && incomplete {
            return Err(ReconcileError::Uncertified(next.problem.unwrap_or_default()));
        }
        let awaited = *running == PodTrust::WithoutTls && incomplete;
        let state = CertificateState {
            request: cluster.certificate_request(plan),
            trust: if awaited {
                CertificateState::AWAITED.to_owned()
            } else {
                next.trust
            },
            next_check: next.next_check.min(later(now, max_check_interval(plan.life))),
            end: if awaited { Expiry::NONE } else { next.end },
            stuck: next.stuck,
            problem: next.problem,
            rotation: next.rotation,
            exposure: next.exposure,
            issuers: next.issuers,
        };
        Ok((state, next.anchors))
    }

    /// The message about why a missing client certificate is not issued again now, if it is not. A missing CA is left
    /// for the next regular check, so that there is time to put it back.
    ///
    /// # Errors
    /// A request failed.
    pub(crate) async fn client_problem(&self, cluster: &ValidSpec) -> Result<Option<String>, ReconcileError> {
        let client = cluster.names.certificate(Certificate::Client);
        let authority = cluster.names.authority();
        let missing = format!("Secret {client} is missing, so new pods that mount it cannot start.");
        if cluster.paused {
            return Ok(Some(format!(
                "{missing} Set spec.paused to false to have it issued again."
            )));
        }
        if cluster
            .tls
            .as_ref()
            .is_none_or(|tls| tls.maker != CertificateMaker::Operator)
        {
            return Ok(None);
        }
        let found = self.api::<Secret>().get_metadata_opt(&authority).await;
        Ok(found.map_err(ReconcileError::reading("Secret"))?.is_none().then(|| {
            format!(
                "{missing} Secret {authority} is missing too. Restore it from a copy, or rotate the CA now: `kubectl \
                 annotate --overwrite etcdcluster.etcd.etcd.io {} -n {} {RENEW_AUTHORITY}=$(date +%s)`.",
                cluster.names, self.namespace
            )
        }))
    }

    /// Reads the named Secrets, and sets their owner reference and the root password's to match the retention policy.
    async fn read_secrets(&self, cluster: &ValidSpec, names: &[String]) -> Result<Vec<Option<Secret>>, ReconcileError> {
        let secrets = self.api::<Secret>();
        let read = try_join_all(names.iter().map(|name| get(&secrets, name, "certificates"))).await?;
        for secret in read.iter().flatten() {
            ownership::check("Secret", &secret.metadata, self.cluster)?;
        }
        let mut found = Vec::new();
        for secret in read {
            found.push(match secret {
                Some(secret) => Some(self.set_owner(secret, cluster.data_owner()).await?),
                None => None,
            });
        }
        self.set_owner_of(&cluster.names.root_password(), cluster.data_owner())
            .await?;
        Ok(found)
    }

    /// Ensures that etcd's root user has a password. An existing password is kept, whatever owns the Secret, because a
    /// user or another controller may have chosen it.
    ///
    /// # Errors
    /// The existing Secret has no password or is about to be deleted, or a request failed.
    pub(crate) async fn root_password(&self, cluster: &ValidSpec) -> Result<(), ReconcileError> {
        let name = cluster.password_source().name;
        let found = self.secret(&name).await?;
        if let Some(source) = &cluster.pods.root_password {
            let provided = build::root_password::provided(found.as_ref(), source, "spec.auth.rootPasswordFrom");
            return provided.map(drop).map_err(ReconcileError::NoPassword);
        }
        if let Some(secret) = found {
            let ours = match ownership::check("Secret", &secret.metadata, self.cluster) {
                Err(Blocked::Foreign { .. }) => false,
                checked => checked.map(|()| true)?,
            };
            if !build::root_password::is_in(&secret) {
                return Err(ReconcileError::NoPassword(format!(
                    "Secret {name} has no text under the key password: set a password, or delete the Secret to have one \
                     generated"
                )));
            }
            if ours {
                self.set_owner(secret, cluster.data_owner()).await?;
            }
            return Ok(());
        }
        self.create_secret(build::root_password::build(cluster)).await
    }

    /// Creates or updates a Secret, unless it has changed since it was read.
    async fn write_secret(
        &self,
        cluster: &ValidSpec,
        name: &str,
        read: Option<&Secret>,
        data: &Data,
    ) -> Result<(), ReconcileError> {
        let mut metadata = build::data_metadata(cluster, name);
        metadata.resource_version = read.and_then(ResourceExt::resource_version);
        let secret = build::certificate::secret(metadata, data);
        let what = format!("write Secret {name}");
        match read {
            None => create(&self.api(), secret, &what).await,
            Some(_) => apply(&self.api(), &secret, &what).await.map(drop),
        }
    }
}

/// A Secret's data, without the values that are not UTF-8.
pub(super) fn data(secret: &Secret) -> Data {
    let texts = secret.data.iter().flatten();
    let texts = texts.filter_map(|(key, bytes)| Some((key.clone(), String::from_utf8(bytes.0.clone()).ok()?)));
    texts.collect()
}
