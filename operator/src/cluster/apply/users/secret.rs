//! Brings one user's Secret up to date.

use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::Reason;
use muster_api::crd::users::{SecretRecord, entry};
use muster_api::protocol::declared_users::Password;

use super::ledger::Ledger;
use super::{UserRound, Valid};
use crate::cluster::apply::Target;
use crate::cluster::build::root_password::{self, LONGEST as LONGEST_PASSWORD};
use crate::cluster::build::user_secret::{self, Entries};
use crate::cluster::spec::users::UserPlan;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership::{self, Blocked};
use crate::pki::Data;
use crate::pki::settings::CertificateMaker;
use crate::pki::users::{Renewal, UserTrust};

/// The state of a user's Secret after an update.
pub(super) struct Synced {
    /// The password in the Secret, if it has a usable one.
    pub(super) password: Option<Password>,
    /// The time of the next renewal. One that is not in the future asks for a retry.
    pub(super) due: Option<Timestamp>,
    pub(super) problem: Option<(Reason, String)>,
}

/// The status of a user whose Secret could not be read or written.
pub(super) fn failure(error: &ReconcileError) -> (Reason, String) {
    let reason = match error {
        ReconcileError::Blocked(Blocked::Predecessor { .. }) => Reason::UserPending,
        _ if error.is_conflict() => Reason::UserPending,
        _ => Reason::UserSecretFailed,
    };
    (reason, format!("The Secret is not up to date: {error}."))
}

impl UserRound<'_> {
    /// Writes the user's Secret if it differs. A new one is created only once it is complete. `is_settled` means that
    /// the last update had the same inputs and left nothing to wait for.
    ///
    /// # Errors
    /// The Secret belongs to something else, or a request failed.
    pub(super) async fn sync(
        &self,
        valid: Valid<'_>,
        ledger: &Ledger,
        trust: Option<&UserTrust>,
        is_settled: bool,
    ) -> Result<Synced, ReconcileError> {
        let Valid { user, plan } = valid;
        let found = self.target.secret(&user.secret).await?;
        if let Some(found) = &found {
            self.target.check_user_secret(found)?;
        }
        let entries = found.as_ref().map(|found| user_secret::entries(found, &user.name));
        let mut entries = entries.unwrap_or_default();
        let (Renewal { pair, due, problem }, reason) = self.certificate(valid, &entries, trust, is_settled).await?;
        let mut synced = Synced {
            password: None,
            due,
            problem: problem.map(|problem| (reason, format!("The Secret is not up to date: {problem}."))),
        };
        let provided = self.provided_password(plan).await?;
        if let Some(Err(problem)) = &provided {
            let message = format!("The password is not up to date: {problem}.");
            (synced.due, synced.problem) = (Some(self.now), Some((Reason::UserSecretFailed, message)));
        }
        let lacks_password = matches!(provided, Some(Err(_))) && !entries.contains_key(entry::PASSWORD);
        if lacks_password || (found.is_none() && pair.is_none() && synced.problem.is_some()) {
            return Ok(synced);
        }
        entries.extend(
            provided
                .and_then(Result::ok)
                .map(|password| (entry::PASSWORD, password.into())),
        );
        if let Some((certificate, key)) = pair {
            entries.extend([(entry::CERTIFICATE, certificate.into()), (entry::KEY, key.into())]);
        }
        entries.extend(trust.map(|trust| (entry::CA, trust.bundle.clone().into())));
        if self.spec.size > 0 || !entries.contains_key(entry::ENDPOINTS) {
            entries.insert(entry::ENDPOINTS, self.endpoints().into());
        }
        if plan.has_password {
            entries.insert(entry::USERNAME, user.name.clone().into());
            synced.password = password(&entries, || moved_password(valid, ledger));
            entries.extend(
                synced
                    .password
                    .clone()
                    .map(|password| (entry::PASSWORD, password.0.into())),
            );
            if synced.password.is_none() {
                let message = format!(
                    "The password in the Secret is not in force: it must be UTF-8 text of at most {LONGEST_PASSWORD} \
                     bytes. Change it, or empty it to have one generated."
                );
                synced.problem = Some((Reason::UserSecretFailed, message));
            }
        } else {
            entries.retain(|entry, _| ![entry::USERNAME, entry::PASSWORD].contains(entry));
        }
        let wanted = user_secret::build(self.spec, user, &plan.additions, entries);
        self.target.put_secret(found.as_ref(), wanted).await?;
        Ok(synced)
    }

    /// The password at the user's `passwordFrom`, or why there is none; `None` without that field.
    async fn provided_password(&self, plan: &UserPlan) -> Result<Option<Result<String, String>>, ReconcileError> {
        let Some(source) = &plan.password_from else {
            return Ok(None);
        };
        let found = self.target.secret(&source.name).await?;
        Ok(Some(root_password::provided(found.as_ref(), source, "passwordFrom")))
    }

    /// What to do with the certificate, and the reason to report if there is a problem.
    async fn certificate(
        &self,
        valid: Valid<'_>,
        entries: &Entries,
        trust: Option<&UserTrust>,
        is_settled: bool,
    ) -> Result<(Renewal, Reason), ReconcileError> {
        let text = |entry: &str| Some((entry.to_owned(), String::from_utf8(entries.get(entry)?.clone()).ok()?));
        let present: Data = [entry::CERTIFICATE, entry::KEY].into_iter().filter_map(text).collect();
        let renewal = match (trust, self.maker()) {
            (Some(trust), Some(CertificateMaker::Operator)) => {
                trust.renew(&present, valid.plan.certificate(&valid.user.name), self.now)?
            }
            (Some(trust), Some(CertificateMaker::CertManager(issuer))) => {
                return self.issued(valid, issuer, &present, trust, is_settled).await;
            }
            // Only the owner of the CA can issue one.
            (Some(_), Some(CertificateMaker::Person(_))) => Renewal::default(),
            _ => Renewal {
                problem: Some("the cluster's own TLS Secrets are missing or are being repaired".into()),
                due: Some(self.now),
                pair: None,
            },
        };
        Ok((renewal, Reason::UserPending))
    }
}

/// The password in the Secret without a final newline, or else `inherited`, or else a new one. `None` if the Secret has
/// one that etcd cannot take.
fn password(entries: &Entries, inherited: impl FnOnce() -> Option<Password>) -> Option<Password> {
    let stored = entries.get(entry::PASSWORD).map_or(&[][..], Vec::as_slice);
    match std::str::from_utf8(stored).ok()?.trim_end_matches(['\r', '\n']) {
        "" => Some(inherited().unwrap_or_else(|| Password(root_password::random()))),
        text => (text.len() <= LONGEST_PASSWORD).then(|| Password(text.to_owned())),
    }
}

/// The password in force, if the user's Secret is being renamed.
fn moved_password(Valid { user, .. }: Valid<'_>, ledger: &Ledger) -> Option<Password> {
    let mut secrets = ledger.written.secrets.iter();
    secrets.find(|(secret, holder)| **holder == user.name && **secret != user.secret)?;
    let listed = ledger.list.users.iter().find(|listed| listed.name == user.name);
    listed?.password.clone()
}

impl Target<'_> {
    /// Fails unless the operator has written the Secret for a user of this cluster.
    pub(super) fn check_user_secret(&self, found: &Secret) -> Result<(), Blocked> {
        match ownership::check("Secret", &found.metadata, self.cluster) {
            Ok(()) if SecretRecord::of(&found.metadata).is_some() => Ok(()),
            Err(deleted @ Blocked::Predecessor { .. }) => Err(deleted),
            _ => Err(Blocked::Foreign {
                kind: "Secret",
                name: found.name_any(),
                advice: "set another secret.name for this user",
            }),
        }
    }
}
