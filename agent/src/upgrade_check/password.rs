//! Tries the root password that the new pods would have. The check's pod mounts it as they do.

use std::net::SocketAddr;
use std::path::PathBuf;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use clap::Args;
use k8s_openapi::api::core::v1::Secret;
use kube::Client;
use kube::api::DynamicObject;
use muster_api::Names;
use muster_api::protocol::names::CLIENT_PORT;
use muster_api::values::password::{PREVIOUS, password_in, read_password};

use super::facts::{Change, Found, Lockout};
use super::own_secret::helm_may_delete;
use super::read::api;
use crate::etcd::Etcd;
use crate::etcd::authentication::Login;
use crate::pod::certificates::Certificates;
use crate::pod::root_password::{LENGTHS, VARIABLE};

/// The key in the Secret of Bitnami's chart, which has the StatefulSet's name.
const BITNAMI_KEY: &str = "etcd-root-password";

/// The credentials of the new pods.
#[derive(Debug, Default, Args)]
pub(super) struct Credentials {
    /// File with the root password of the new pods.
    #[arg(long, env = VARIABLE)]
    pub(super) password_file: Option<PathBuf>,
    /// The Secret with that password, unless the chart writes it.
    #[arg(long, env = "MUSTER_EXISTING_SECRET")]
    pub(super) existing_secret: Option<String>,
    /// That Secret has the name of the one that the chart would write.
    #[arg(long, env = "MUSTER_KEEP_SECRET")]
    pub(super) keep_secret: bool,
    #[command(flatten)]
    pub(super) certificates: Certificates,
}

impl Credentials {
    /// Finds out whether the new pods would be locked out. `None` if they would not, or if nothing shows it.
    ///
    /// # Errors
    /// A request to the API server failed.
    pub(super) async fn lockout(
        &self,
        client: &Client,
        names: &Names,
        found: &Found,
        change: &Change,
    ) -> kube::Result<Option<Lockout>> {
        if found.has_foreign_data() {
            return match api::<Secret>(client).get_opt(names.stateful_set()).await {
                // The chart grants this only if the values show a move.
                Err(kube::Error::Api(status)) if status.code == 403 => Ok(None),
                secret => Ok(secret?.filter(|it| self.loses(it)).map(|_| Lockout::LosesSecret)),
            };
        }
        if let Some(unusable) = self.unusable()
            && found.replaces_pods(change)
        {
            return Ok(Some(unusable));
        }
        if self.password_file.is_some() && found.risks_login(change) {
            Ok(self.log_in(found).await)
        } else {
            Ok(None)
        }
    }

    /// Why etcd could not take the password. An open cluster would then stay open, and any other keep its old one.
    pub(super) fn unusable(&self) -> Option<Lockout> {
        let file = self.password_file.as_ref().filter(|file| file.exists())?;
        match read_password(file).len() {
            0 => Some(Lockout::NoPassword),
            length if !LENGTHS.contains(&length) => Some(Lockout::TooLong),
            _ => None,
        }
    }

    /// Whether the password's Secret or its key does not exist. The release may be about to create it.
    fn is_missing(&self) -> bool {
        self.password_file.as_ref().is_some_and(|file| !file.exists())
    }

    pub(super) fn warn_if_missing(&self) {
        if let Some(secret) = &self.existing_secret
            && self.is_missing()
        {
            tracing::warn!(
                "Secret {secret} does not exist, or lacks the password's key. Unless this release creates it, new pods cannot start."
            );
        }
    }

    /// The password, and the previous one if there is any.
    fn passwords(&self) -> Vec<String> {
        let files = self
            .password_file
            .iter()
            .flat_map(|it| [it.clone(), it.with_file_name(PREVIOUS)]);
        files
            .map(|it| read_password(&it))
            .take_while(|it| !it.is_empty())
            .collect()
    }

    /// Whether another chart's Secret has a password that the new pods would lack.
    pub(super) fn loses(&self, secret: &DynamicObject) -> bool {
        let encoded = secret.data["data"][BITNAMI_KEY].as_str().unwrap_or_default();
        let text = String::from_utf8(BASE64_STANDARD.decode(encoded).unwrap_or_default()).unwrap_or_default();
        let old = password_in(&text);
        let loses_source = self.existing_secret == secret.metadata.name && helm_may_delete(secret);
        !old.is_empty() && (loses_source || !self.passwords().iter().any(|it| it == old))
    }

    /// Asks the members that serve, until one responds. A NetworkPolicy that shuts the check out must not block every upgrade.
    pub(super) async fn log_in(&self, found: &Found) -> Option<Lockout> {
        let (etcd, passwords) = (Etcd::new(self.certificates.clone()), self.passwords());
        if passwords.is_empty() {
            // A missing password may still arrive, and the agents give it to root before they terminate.
            return None;
        }
        'members: for address in found.serving().filter_map(|pod| pod.address) {
            let url = format!(
                "{}://{}",
                self.certificates.scheme(),
                SocketAddr::new(address, CLIENT_PORT)
            );
            for password in &passwords {
                match etcd.log_in(&url, password).await {
                    Ok(Login::WrongPassword) => {}
                    Ok(_) => return None,
                    Err(error) => {
                        tracing::warn!(%error, url, "cannot try the root password of the new pods");
                        continue 'members;
                    }
                }
            }
            return Some(Lockout::Rejected);
        }
        None
    }
}
