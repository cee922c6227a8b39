//! The Secret with the list of users for the agents. The operator also notes there which objects it has written for
//! users, because it cannot list Secrets.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use muster_api::Names;
use muster_api::protocol::declared_users::{DeclaredUsers, SECRET_KEY, secret_name};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::CONCURRENCY;
use crate::cluster::apply::Target;
use crate::cluster::build::{self, data_metadata, user_secret};
use crate::cluster::spec::ValidSpec;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership;

/// The data key of [`Written`].
const WRITTEN: &str = "objects.json";

/// The content of the Secret.
pub(super) struct Ledger {
    found: Option<Secret>,
    pub(super) list: DeclaredUsers,
    pub(super) written: Written,
}

/// The objects that may exist.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Written {
    /// The user of each Secret.
    pub(super) secrets: BTreeMap<String, String>,
    /// The users that have a cert-manager Certificate.
    pub(super) certificates: BTreeSet<String>,
}

impl Ledger {
    pub(super) fn exists(&self) -> bool {
        self.found.is_some()
    }
}

impl Target<'_> {
    /// The user of each Secret that may have been written.
    ///
    /// # Errors
    /// See [`Self::read_ledger`].
    pub(in crate::cluster::apply) async fn user_secrets(&self) -> Result<BTreeMap<String, String>, ReconcileError> {
        Ok(self.read_ledger().await?.written.secrets)
    }

    /// # Errors
    /// The Secret belongs to something else, or the request failed.
    pub(super) async fn read_ledger(&self) -> Result<Ledger, ReconcileError> {
        let found = self.secret(&secret_name(&Names::new(self.cluster.name))).await?;
        if let Some(found) = &found {
            ownership::check("Secret", &found.metadata, self.cluster)?;
        }
        Ok(Ledger {
            list: parse(found.as_ref(), SECRET_KEY).unwrap_or_else(|| DeclaredUsers::new(Vec::new())),
            written: parse(found.as_ref(), WRITTEN).unwrap_or_default(),
            found,
        })
    }

    /// # Errors
    /// The Secret has changed since it was read, or the request failed.
    pub(super) async fn write_ledger(&self, spec: &ValidSpec, ledger: &Ledger) -> Result<(), ReconcileError> {
        if !ledger.exists() && ledger.list.users.is_empty() && ledger.written == Written::default() {
            return Ok(());
        }
        let written = json!(ledger.written).to_string().into_bytes();
        let data = [(SECRET_KEY, ledger.list.to_bytes()), (WRITTEN, written)];
        let wanted = build::secret(data_metadata(spec, &secret_name(&spec.names)), None, data);
        self.put_secret(ledger.found.as_ref(), wanted).await
    }

    /// Creates the Secret, or patches it if it differs.
    pub(super) async fn put_secret(&self, found: Option<&Secret>, wanted: Secret) -> Result<(), ReconcileError> {
        let Some(found) = found else {
            return self.create_secret(wanted).await;
        };
        let Some(patch) = user_secret::patch(found, &wanted, self.cluster.uid) else {
            return Ok(());
        };
        if !wanted.owner_references().is_empty() {
            self.may_adopt(&found.metadata).await?;
        }
        self.patch_secret(&found.name_any(), &patch).await
    }

    /// Removes the owner reference from the users' Secrets and the list, so that they outlive the EtcdCluster.
    ///
    /// # Errors
    /// A request failed.
    pub(in crate::cluster::apply) async fn release_user_secrets(&self) -> Result<(), ReconcileError> {
        let ledger = match self.read_ledger().await {
            Err(ReconcileError::Blocked(_)) => return Ok(()),
            read => read?,
        };
        let mut work = Vec::new();
        for name in ledger.written.secrets.keys() {
            work.push(self.set_owner_of(name, None));
        }
        let released = stream::iter(work).buffer_unordered(CONCURRENCY);
        released.try_collect::<()>().await?;
        match ledger.found {
            Some(found) => self.set_owner(found, None).await.map(drop),
            None => Ok(()),
        }
    }
}

fn parse<T: DeserializeOwned>(secret: Option<&Secret>, key: &str) -> Option<T> {
    serde_json::from_slice(&secret?.data.as_ref()?.get(key)?.0).ok()
}
