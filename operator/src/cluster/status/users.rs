//! `status.users`: what the operator knows about each user's Secret, combined with the report of the leader's agent.

use std::collections::BTreeSet;

use muster_api::Reason;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::crd::users::UserStatus;

use super::ReconcileOutcome;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::desired::users::INTERVAL;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::spec::users::CheckedUser;
use crate::pki::later;
use crate::pki::settings::CertificateMaker;

#[cfg(test)]
mod tests;

/// The maximum length of a message in characters. Hundreds of users may have the same one.
const LONGEST_MESSAGE: usize = 400;

/// Renders the entries. A reconciliation that applied nothing keeps the stored ones.
pub(super) fn render(observed: &ObservedCluster, outcome: &ReconcileOutcome<'_>) -> Vec<UserStatus> {
    let ReconcileOutcome::Applied(_, health) = outcome else {
        return observed.published().users;
    };
    let input = UserInput {
        desired: health.cluster,
        published: health.status,
    };
    input.render()
}

struct UserInput<'a> {
    desired: &'a DesiredCluster,
    published: &'a EtcdClusterStatus,
}

impl UserInput<'_> {
    /// The users of the spec, followed by the removed ones that etcd may still have.
    fn render(&self) -> Vec<UserStatus> {
        let users = &self.desired.spec.users;
        let declared: BTreeSet<_> = users.iter().map(|user| &user.name).collect();
        let removed = self
            .published
            .users
            .iter()
            .filter(|user| !declared.contains(&user.name));
        let removed = removed.filter(|_| self.is_enforced()).filter_map(|user| {
            let (reason, message) = self.failure().or_else(|| self.in_etcd(&user.name))?;
            let message = format!("The user was removed from the spec, but may still have access. {message}");
            Some(entry(&user.name, "", false, (reason, message)))
        });
        users.iter().map(|user| self.of_declared(user)).chain(removed).collect()
    }

    fn of_declared(&self, user: &CheckedUser) -> UserStatus {
        let status = |ready, state| entry(&user.name, &user.secret, ready, state);
        let plan = match &user.plan {
            Ok(plan) => plan,
            Err(message) => return status(false, (Reason::UserInvalid, message.clone())),
        };
        let of_secret = || match self.desired.user_state.checks.get(&user.name) {
            Some(check) => check.problem.clone(),
            None => Some((Reason::UserPending, "The Secret is about to be written.".into())),
        };
        if let Some(problem) = self.failure().or_else(of_secret) {
            return status(false, problem);
        }
        if !self.is_enforced() {
            let message = "Authentication is not enabled, so this user can read and write all keys.";
            return status(true, (Reason::UserUnrestricted, message.into()));
        }
        if let Some(problem) = self.in_etcd(&user.name) {
            return status(false, problem);
        }
        let maker = self.desired.spec.tls.as_ref().map(|tls| &tls.maker);
        let message = match (matches!(maker, Some(CertificateMaker::Person(_))), plan.has_password) {
            (false, _) => "",
            _ if self.desired.login.ignores_certificates => "",
            (true, false) => "In TLS mode Secrets, you issue the certificate, with the user's name as its common name.",
            (true, true) => "In TLS mode Secrets, you issue the certificate, without a common name.",
        };
        status(true, (Reason::UserReady, message.into()))
    }

    fn is_enforced(&self) -> bool {
        self.desired.spec.auth == Some(true) || self.published.auth.as_ref().is_some_and(|auth| auth.enabled)
    }

    /// A failure of the whole check, unless a check with the same inputs was complete and this failure is brief.
    fn failure(&self) -> Option<(Reason, String)> {
        let state = &self.desired.user_state;
        let (error, since) = state.failure.as_ref()?;
        let lasts = state.next_check.is_some_and(|next| later(*since, INTERVAL) < next);
        if state.completed == state.request && !lasts {
            return None;
        }
        Some((
            Reason::UserSecretFailed,
            format!("The users are not up to date: {error}."),
        ))
    }

    /// Why etcd is not known to have the user as the list has it.
    fn in_etcd(&self, user: &str) -> Option<(Reason, String)> {
        let pending = |message: &str| Some((Reason::UserPending, message.to_owned()));
        let Some(auth) = self.published.auth.as_ref().filter(|auth| auth.enabled) else {
            return pending("Waiting for the agents to enable authentication; see status.auth.");
        };
        let Some(report) = &auth.users else {
            return pending("Waiting for the first report of the leader's agent.");
        };
        if self.desired.user_state.agrees(&report.digest, user) {
            let problem = report.problems.iter().find(|problem| problem.name == user);
            return problem.map(|problem| (Reason::UserRefused, problem.message.clone()));
        }
        match report.message.as_str() {
            "" if self.desired.spec.size == 0 => pending("The change is applied when the cluster has members again."),
            "" => pending("Waiting for the leader's agent to apply the change."),
            message => pending(message),
        }
    }
}

fn entry(name: &str, secret: &str, ready: bool, (reason, message): (Reason, String)) -> UserStatus {
    UserStatus {
        name: name.to_owned(),
        secret_name: secret.to_owned(),
        ready,
        reason: reason.name().to_owned(),
        message: message.chars().take(LONGEST_MESSAGE).collect(),
    }
}
