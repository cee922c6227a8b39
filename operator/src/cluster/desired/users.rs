//! What the operator knows about the users' Secrets, and when it reads them again.
//!
//! No watch reports changes to Secrets. A user's Secret is read when something that goes into it has changed, or when
//! its certificate is due. In addition, [`SWEEP`] Secrets are read in turn each [`INTERVAL`], to find those that were
//! edited or deleted. All this is kept in memory: an operator that starts reads every Secret once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::Reason;
use muster_api::protocol::declared_users::ANNOTATION;

use crate::cluster::spec::ValidSpec;
use crate::k8s::template_digest::digest;
use crate::pki::{CertificateState, later};

pub(crate) const INTERVAL: Duration = Duration::from_secs(60);
pub(crate) const SWEEP: usize = 50;
/// The bounds of the delay before a retry. Between them it is half the time that has passed since the first attempt.
const FIRST_RETRY: Duration = Duration::from_secs(3);
const LAST_RETRY: Duration = Duration::from_secs(600);
/// The maximum length of [`UserState::earlier`].
const MOST_EARLIER: usize = 16;

/// The result of the last check of a cluster's users. The default is that of a cluster which never had any.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct UserState {
    /// The UID of the EtcdCluster.
    pub(crate) cluster: String,
    /// The digest of the inputs of the last check.
    pub(crate) request: String,
    pub(crate) next_check: Option<Timestamp>,
    pub(crate) next_sweep: Option<Timestamp>,
    /// The digest of the list for the agents.
    pub(crate) digest: Option<String>,
    /// The digests of the lists before it, back to the one that was last in force.
    pub(crate) earlier: Vec<String>,
    /// The users that differ between any of those lists.
    pub(crate) changed: BTreeSet<String>,
    /// Why the last check failed as a whole, and since when it has.
    pub(crate) failure: Option<(String, Timestamp)>,
    /// The digest of the inputs of the last check that did not fail.
    pub(crate) completed: String,
    /// Whether the cluster's TLS Secrets were not as their last check had left them.
    pub(crate) doubts_certificates: bool,
    /// By user name. Invalid users have none.
    pub(crate) checks: BTreeMap<String, UserCheck>,
}

/// The result of the last check of one user's Secret.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct UserCheck {
    /// The digest of everything that went into the Secret.
    pub(crate) inputs: String,
    pub(crate) at: Timestamp,
    /// The time of the next renewal or retry.
    pub(crate) due: Option<Timestamp>,
    /// The time of the first of the attempts that had to be repeated.
    pub(crate) retried_since: Option<Timestamp>,
    /// The reason and the message, if the Secret is not as it should be.
    pub(crate) problem: Option<(Reason, String)>,
}

/// The digest of the list that the StatefulSet announces. Once there, the annotation stays, so that the agents remove
/// the users which a recovery brings back.
pub(crate) fn announced(set: Option<&StatefulSet>) -> Option<String> {
    set?.annotations().get(ANNOTATION).cloned()
}

/// The digest of what the users' Secrets depend on, as far as that is known without reading a Secret.
pub(crate) fn request(spec: &ValidSpec, certificates: Option<&CertificateState>) -> String {
    let certificates = certificates.map(|state| {
        let step = state.rotation.map(|rotation| format!("{:?}", rotation.next));
        (&state.request, &state.trust, step)
    });
    digest(&(spec.owner_uid(), &spec.users, spec.size, certificates))
}

/// The time of the next attempt at something that was first tried at `since`.
pub(crate) fn retry_at(since: Timestamp, now: Timestamp) -> Timestamp {
    let passed = Duration::try_from(now.duration_since(since)).unwrap_or_default();
    later(now, (passed / 2).clamp(FIRST_RETRY, LAST_RETRY))
}

impl UserState {
    /// Whether the users have to be checked.
    pub(crate) fn is_due(
        &self,
        spec: &ValidSpec,
        set: Option<&StatefulSet>,
        certificates: Option<&CertificateState>,
        now: Timestamp,
    ) -> bool {
        // Restored or retained data may have users that the spec of a new EtcdCluster lacks.
        let may_inherit = set.is_none() && spec.auth == Some(true);
        let has_users = !spec.users.is_empty() || self.digest.is_some() || announced(set).is_some();
        (has_users || may_inherit)
            && !spec.paused
            && (self.next_check.is_some_and(|next| next <= now) || self.request != request(spec, certificates))
    }

    /// The users whose Secrets are to be read, of those in `inputs`, which has the digest of each user's inputs. Those
    /// whose inputs have changed come first.
    pub(crate) fn to_read<'a>(&self, inputs: &BTreeMap<&'a str, String>, now: Timestamp) -> Vec<&'a str> {
        let (mut changed, mut due, mut rest) = (Vec::new(), Vec::new(), Vec::new());
        for (name, inputs) in inputs {
            match self.checks.get(*name).filter(|check| check.inputs == *inputs) {
                None => changed.push(*name),
                Some(check) if check.due.is_some_and(|due| due <= now) => due.push(*name),
                Some(check) => rest.push((check.at, *name)),
            }
        }
        rest.sort_unstable();
        let swept = if self.sweeps(now) { SWEEP } else { 0 };
        let swept = rest.into_iter().take(swept).map(|(_, name)| name);
        changed.into_iter().chain(due).chain(swept).collect()
    }

    pub(crate) fn sweeps(&self, now: Timestamp) -> bool {
        self.next_sweep.is_none_or(|next| next <= now)
    }

    /// Records a list in which the users in `changed` differ from the one before. `in_force` is the digest that the
    /// agents report.
    pub(crate) fn announce(&mut self, digest: String, changed: BTreeSet<String>, in_force: Option<&str>) {
        let Some(before) = self.digest.replace(digest.clone()).filter(|before| *before != digest) else {
            return;
        };
        if in_force == Some(before.as_str()) || self.earlier.len() >= MOST_EARLIER {
            self.earlier.clear();
            self.changed.clear();
        }
        self.earlier.push(before);
        self.changed.extend(changed);
    }

    /// Whether the list with this digest says the same about the user as the current list.
    pub(crate) fn agrees(&self, digest: &str, user: &str) -> bool {
        let is_earlier = self.earlier.iter().any(|earlier| earlier == digest);
        self.digest.as_deref() == Some(digest) || (is_earlier && !self.changed.contains(user))
    }
}
