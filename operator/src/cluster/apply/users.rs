//! Writes the Secrets of `spec.users`, and the list of users for the agents.
//!
//! ```text
//!   read the list and the CAs ─▶ the users' Secrets that are due ─▶ discard those of removed users ─▶ write the list
//! ```
//!
//! A user's own Secret decides the password, unless `passwordFrom` names another. An invalid user keeps the credentials that it had. No failure here stops the
//! reconciliation: it is reported in `status.users`, and retried.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::{StreamExt, stream};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::declared_users::{DeclaredUser, DeclaredUsers, Password};
use muster_api::protocol::names::{CLIENT_PORT, Certificate};
use tokio::time::{Instant, timeout};

use self::ledger::Ledger;
use self::secret::Synced;
use super::Target;
use super::certificates::data;
use crate::cluster::desired::users::{INTERVAL, UserCheck, UserState, announced, request, retry_at};
use crate::cluster::spec::ValidSpec;
use crate::cluster::spec::users::{CheckedUser, UserPlan};
use crate::k8s::error::ReconcileError;
use crate::k8s::template_digest::digest;
use crate::pki::settings::CertificateMaker;
use crate::pki::users::UserTrust;
use crate::pki::{CertificateState, Request, Secrets, later};

mod discard;
mod issued;
mod ledger;
mod secret;
#[cfg(test)]
mod tests;

/// The number of users whose Secrets are handled at once.
pub(super) const CONCURRENCY: usize = 8;
/// The time after which the remaining users wait for the next reconciliation, so that they do not delay the cluster.
const BUDGET: Duration = Duration::from_secs(10);
/// The timeout of a whole check, which leaves the reconciliation time for its other stages.
const TIMEOUT: Duration = Duration::from_secs(40);

/// The inputs of one check.
pub(super) struct UserRound<'a> {
    pub(super) target: Target<'a>,
    pub(super) spec: &'a ValidSpec,
    pub(super) certificates: Option<&'a CertificateState>,
    /// The cluster domain in the members' certificates.
    pub(super) domain: &'a str,
    pub(super) now: Timestamp,
}

/// A valid user.
#[derive(Clone, Copy)]
struct Valid<'a> {
    user: &'a CheckedUser,
    plan: &'a UserPlan,
}

impl UserRound<'_> {
    /// Checks the users, and returns what is known afterwards.
    pub(super) async fn run(
        &self,
        known: &UserState,
        set: Option<&StatefulSet>,
        published: &EtcdClusterStatus,
    ) -> UserState {
        let mut before = known.clone();
        before.cluster = self.spec.owner_uid().to_owned();
        before.request = request(self.spec, self.certificates);
        before.digest = before.digest.or_else(|| announced(set));
        let report = published.auth.as_ref().and_then(|auth| auth.users.as_ref());
        let check = self.check(before.clone(), report.map(|report| report.digest.as_str()));
        let error = match timeout(TIMEOUT, check).await {
            Ok(Ok(state)) => return state,
            Ok(Err(error)) => error,
            Err(_) => ReconcileError::Deadline(TIMEOUT),
        };
        let cluster = format!("{}/{}", self.target.namespace, self.spec.names);
        tracing::warn!(cluster, %error, "cannot update the users");
        let since = before.failure.as_ref().map_or(self.now, |(_, since)| *since);
        UserState {
            failure: Some((error.to_string(), since)),
            next_check: Some(retry_at(since, self.now).min(later(self.now, INTERVAL))),
            ..before
        }
    }

    async fn check(&self, mut state: UserState, in_force: Option<&str>) -> Result<UserState, ReconcileError> {
        let (mut ledger, trust) = futures::try_join!(self.target.read_ledger(), self.trust())?;
        let listed = ledger.list.digest();
        // Without the list, only the users' Secrets have the passwords. A user that is left out would be removed.
        let is_lost = state.digest.as_ref().is_some_and(|digest| *digest != listed);
        if is_lost {
            state.checks.clear();
        }
        let deadline = Instant::now() + if is_lost { TIMEOUT } else { BUDGET };
        let mut passwords = BTreeMap::new();
        for (name, inputs, synced) in self.sync_due(&mut state, &ledger, trust.as_ref(), deadline).await {
            let synced = match synced {
                Some(Err(error)) if is_lost && !error.needs_user() => return Err(error),
                Some(Ok(mut synced)) => {
                    passwords.extend(synced.password.take().map(|password| (name, password)));
                    Some(Ok(synced))
                }
                other => other,
            };
            let check = self.outcome(state.checks.get(name), inputs, synced);
            state.checks.insert(name.to_owned(), check);
        }
        let list = self.list(&ledger.list, &passwords);
        let changed = if is_lost {
            self.spec.users.iter().map(|user| user.name.clone()).collect()
        } else {
            differing(&ledger.list, &list)
        };
        let has_leftovers = self.discard_leftovers(&mut ledger.written, &state, deadline).await;
        // Data from elsewhere may have declared users, which only a list removes.
        let inherits = self.spec.snapshot.is_some() || self.spec.adopts;
        let is_used = ledger.exists() || !self.spec.users.is_empty() || inherits;
        if !is_used && state.digest.is_none() {
            return Ok(UserState::default());
        }
        let digest = list.digest();
        ledger.list = list;
        self.target.write_ledger(self.spec, &ledger).await?;
        state.announce(digest, changed, in_force);
        if state.sweeps(self.now) {
            state.next_sweep = Some(later(self.now, INTERVAL));
        }
        let sweep = state
            .next_sweep
            .filter(|_| has_leftovers || !self.spec.users.is_empty());
        let unfinished = (has_leftovers && Instant::now() >= deadline).then_some(self.now);
        let due = state.checks.values().filter_map(|check| check.due);
        let signs = self.maker() == Some(&CertificateMaker::Operator);
        let rotates = self.certificates.is_some_and(|state| state.rotation.is_some());
        Ok(UserState {
            next_check: due.chain(sweep).chain(unfinished).min(),
            failure: None,
            completed: state.request.clone(),
            doubts_certificates: !state.checks.is_empty()
                && trust.is_none_or(|trust| signs && !rotates && !trust.can_sign()),
            ..state
        })
    }

    /// Updates the Secrets that are due. Returns each such user with the digest of its inputs, and with the result
    /// unless the deadline came first.
    async fn sync_due(
        &self,
        state: &mut UserState,
        ledger: &Ledger,
        trust: Option<&UserTrust>,
        deadline: Instant,
    ) -> Vec<(&str, String, Option<Result<Synced, ReconcileError>>)> {
        let valid: BTreeMap<_, _> = self.valid().map(|it| (it.user.name.as_str(), it)).collect();
        state.checks.retain(|name, _| valid.contains_key(name.as_str()));
        let owner = self.spec.data_owner().map(|owner| &owner.uid);
        let metadata = (owner, &self.spec.inherited);
        let shared = digest(&(trust.map(UserTrust::digest), self.endpoints(), metadata, self.maker()));
        let inputs = valid.iter().map(|(name, it)| (*name, digest(&(&shared, it.user))));
        let inputs: BTreeMap<_, _> = inputs.collect();
        let mut work = Vec::new();
        for name in state.to_read(&inputs, self.now) {
            let (user, inputs) = (valid[name], inputs[name].clone());
            let check = state.checks.get(name);
            let is_settled = check.is_some_and(|check| check.inputs == inputs && check.retried_since.is_none());
            work.push(async move {
                if Instant::now() < deadline {
                    (name, inputs, Some(self.sync(user, ledger, trust, is_settled).await))
                } else {
                    (name, inputs, None)
                }
            });
        }
        stream::iter(work).buffer_unordered(CONCURRENCY).collect().await
    }

    /// The record of an attempt. `synced` is `None` if there was no time for it.
    fn outcome(
        &self,
        before: Option<&UserCheck>,
        inputs: String,
        synced: Option<Result<Synced, ReconcileError>>,
    ) -> UserCheck {
        let same = before.filter(|before| before.inputs == inputs);
        let retried_since = same.and_then(|before| before.retried_since);
        let (due, problem) = match synced {
            None => {
                let pending = || UserCheck {
                    problem: Some((Reason::UserPending, "The Secret is about to be updated.".into())),
                    due: Some(self.now),
                    ..UserCheck::default()
                };
                return same.cloned().unwrap_or_else(pending);
            }
            Some(Ok(synced)) => (synced.due, synced.problem),
            // A single failed request says nothing about a Secret that was fine.
            Some(Err(error)) if same.is_some() && retried_since.is_none() && !error.needs_user() => {
                (Some(self.now), same.and_then(|before| before.problem.clone()))
            }
            Some(Err(error)) => (Some(self.now), Some(secret::failure(&error))),
        };
        let retried_since = due
            .filter(|due| *due <= self.now)
            .map(|_| retried_since.unwrap_or(self.now));
        UserCheck {
            inputs,
            at: self.now,
            due: retried_since.map(|since| retry_at(since, self.now)).or(due),
            retried_since,
            problem,
        }
    }

    /// The list for the agents. `passwords` has those that were just read. A user is listed only once it has one.
    fn list(&self, before: &DeclaredUsers, passwords: &BTreeMap<&str, Password>) -> DeclaredUsers {
        let before = by_name(before);
        let declared = self.spec.users.iter().filter_map(|user| {
            let before = before.get(user.name.as_str()).copied();
            let grants = user.grants.as_ref().or(before.map(|before| &before.grants))?;
            let known = || before?.password.as_ref();
            let read = passwords.get(user.name.as_str());
            Some(DeclaredUser {
                name: user.name.clone(),
                password: match &user.plan {
                    Ok(plan) if plan.has_password => Some(read.or_else(known)?.clone()),
                    Ok(_) => None,
                    Err(_) => before?.password.clone(),
                },
                grants: grants.clone(),
            })
        });
        DeclaredUsers::new(declared.collect())
    }

    /// Reads the cluster's CAs; `None` if no user needs them, or if they are not as the StatefulSet records them.
    async fn trust(&self) -> Result<Option<UserTrust>, ReconcileError> {
        let (Some(tls), Some(state), Some(_)) = (&self.spec.tls, self.certificates, self.valid().next()) else {
            return Ok(None);
        };
        let names = &self.spec.names;
        let mut own = Secrets::default();
        if tls.maker == CertificateMaker::Operator {
            own.authority = self.target.secret(&names.authority()).await?.as_ref().map(data);
        }
        for which in [Certificate::Agent, Certificate::Client] {
            let found = self.target.secret(&names.certificate(which)).await?;
            own.certificates.extend(found.map(|found| (which, data(&found))));
        }
        let request = Request::new(names, self.target.namespace, self.domain, tls);
        Ok(UserTrust::read(&own, &request, &state.trust, self.now))
    }

    fn valid(&self) -> impl Iterator<Item = Valid<'_>> {
        self.spec.users.iter().filter_map(|user| {
            let plan = user.plan.as_ref().ok()?;
            Some(Valid { user, plan })
        })
    }

    fn maker(&self) -> Option<&CertificateMaker> {
        self.spec.tls.as_ref().map(|tls| &tls.maker)
    }

    /// The client URLs of the wanted seats. A hibernated cluster has that of its first seat.
    fn endpoints(&self) -> String {
        let host = |seat| self.spec.names.peer_host(seat, self.target.namespace, self.domain);
        let urls = (0..self.spec.size.max(1)).map(|seat| format!("https://{}:{CLIENT_PORT}", host(seat)));
        urls.collect::<Vec<_>>().join(",")
    }
}

fn by_name(list: &DeclaredUsers) -> BTreeMap<&str, &DeclaredUser> {
    list.users.iter().map(|user| (user.name.as_str(), user)).collect()
}

/// The users that were added, changed or removed.
fn differing(before: &DeclaredUsers, after: &DeclaredUsers) -> BTreeSet<String> {
    let (before, after) = (by_name(before), by_name(after));
    let names = before.keys().chain(after.keys());
    let names = names.filter(|name| before.get(**name) != after.get(**name));
    names.map(|name| (*name).to_owned()).collect()
}
