//! Reads the external members of a cluster that is being migrated. They have no agent, and the birth record has their
//! URLs.

use std::collections::BTreeMap;

use futures::future::join_all;
use muster_api::values::version::{MINIMUM, MinorVersion, Version};
use muster_membership::BirthPhase;
use muster_membership::{EtcdStatus, Reading, Time, VersionGap};

use super::Observer;
use super::PEER_TIMEOUT;
use super::old_limits::quota_gap;
use super::old_users::Credentials;
use super::unread::Cause;
use crate::etcd::DatabaseUsage;
use crate::sidecar::member::LocalMember;

/// The responses of the external members.
#[derive(Default)]
pub(super) struct ExternalResponses {
    /// The Status of each, by its client URL.
    pub(super) statuses: BTreeMap<String, Reading<EtcdStatus>>,
    /// The versions that they report.
    releases: Vec<String>,
    /// The size and the quota of their databases.
    usages: Vec<DatabaseUsage>,
    /// Whether a Status request failed with anything but an auth error.
    incomplete: bool,
}

impl Observer {
    /// Requests each member's Status, if that is `needed`.
    pub(super) async fn poll_external(&self, at: Time, needed: bool) -> ExternalResponses {
        let urls = if needed { self.ctx.etcd.elsewhere() } else { Vec::new() };
        let asked = urls
            .iter()
            .map(|url| self.ctx.requests.status(url, PEER_TIMEOUT, std::future::pending()));
        let responses = join_all(asked).await;
        let mut answers = ExternalResponses::default();
        for (url, answer) in urls.into_iter().zip(responses) {
            let status = match answer {
                Ok((sent, answer)) => {
                    answers.releases.push(answer.release.version);
                    answers.usages.push(answer.usage);
                    Reading::saw(self.ctx.time(sent), answer.status)
                }
                Err(failure) => {
                    answers.incomplete |= !failure.is_auth_error();
                    let mut status = Reading::default();
                    status.fail(at, failure.unread());
                    status
                }
            };
            answers.statuses.insert(url, status);
        }
        answers
    }

    /// Ensures the agents' access before the first seat joins. A member that denies it counts as refusing its Status, so
    /// no seat joins yet. A cluster that cannot be joined anyway is left alone.
    pub(super) async fn ensure_access(&mut self, member: &LocalMember, old: &mut ExternalResponses) {
        let record = member.observed.known_record();
        let pending = record.is_some_and(|record| record.phase == BirthPhase::Unclaimed);
        if !pending || old.incomplete || member.observed.version_gap.is_some() {
            return;
        }
        let (ctx, urls) = (&self.ctx, self.ctx.etcd.elsewhere());
        let credentials = Credentials {
            user: ctx.agents_user(),
            secret: ctx.names.root_password(),
            password: ctx.first_password(),
        };
        let Err((url, lockout)) = self.old_users.admit(&ctx.etcd, &urls, credentials).await else {
            return;
        };
        tracing::debug!(%url, "no access to the old cluster: {lockout}");
        let mut status = Reading::default();
        status.fail(ctx.now(), lockout.unread());
        old.statuses.insert(url, status);
    }

    /// Records a limit of the seats that is too low for the old cluster. Request limits are probed only before the
    /// first seat joins. A member whose probe is inconclusive counts as not responding, so no seat joins yet.
    pub(super) async fn compare_limits(&mut self, member: &mut LocalMember, old: &mut ExternalResponses) {
        let options = &self.ctx.options;
        let record = member.observed.known_record();
        let probes = record.is_some_and(|record| record.phase == BirthPhase::Unclaimed)
            && old.usages.len() == old.statuses.len();
        member.observed.limit_gap = match quota_gap(&old.usages, options) {
            None if probes => {
                let probed = self
                    .old_limits
                    .request_gap(&self.ctx.etcd, &self.ctx.etcd.elsewhere(), options)
                    .await;
                probed.unwrap_or_else(|(url, failure)| {
                    tracing::warn!(%url, error = %failure, "cannot probe the request limits of an old member");
                    let mut status = Reading::default();
                    status.fail(self.ctx.now(), failure.unread());
                    old.statuses.insert(url, status);
                    None
                })
            }
            gap => gap,
        };
    }
}

impl ExternalResponses {
    /// The first external version whose minor version differs from that in the tag of `image`, if the tag has one.
    pub(super) fn gap(&self, image: &str) -> Option<VersionGap> {
        let here = Version::of_image(image)?.to_string();
        let minor = MinorVersion::of(&here);
        let there = self.releases.iter().find(|there| MinorVersion::of(there) != minor)?;
        Some(VersionGap {
            there: there.clone(),
            here,
            fitting: fitting(there).map(|release| release.to_string()),
        })
    }
}

/// The version that seats can run alongside `there`: the same if it is supported, or else the oldest supported patch
/// release of its minor version.
fn fitting(there: &str) -> Option<Version> {
    let there: Version = there.parse().ok()?;
    let oldest = MINIMUM.max(there);
    (oldest.minor == there.minor).then(|| oldest.supported().ok()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seats_can_run_the_external_version_or_a_supported_patch_release() {
        let fits = |there| fitting(there).map(|release| release.to_string());
        assert_eq!(fits("3.6.4").as_deref(), Some("3.6.4"));
        assert_eq!(fits("3.5.3").as_deref(), Some("3.5.11"));
        assert_eq!((fits("3.4.30"), fits("3.9.0"), fits("nonsense")), (None, None, None));
    }

    #[test]
    fn only_another_minor_version_is_a_gap_and_an_untagged_image_has_none() {
        let answers = |releases: &[&str]| ExternalResponses {
            releases: releases.iter().map(|&release| release.to_owned()).collect(),
            ..ExternalResponses::default()
        };
        let gap = |releases, image| answers(releases).gap(image).map(|gap| (gap.there, gap.here));
        let between = |there: &str, here: &str| Some((there.to_owned(), here.to_owned()));
        assert_eq!(gap(&["3.5.21", "3.5.9"], "quay.io/coreos/etcd:v3.5.35"), None);
        assert_eq!(
            gap(&["3.5.21", "3.4.30"], "quay.io/coreos/etcd:v3.5.35"),
            between("3.4.30", "3.5.35")
        );
        assert_eq!(gap(&["3.5.21"], "etcd:v3.7.3@sha256:0a"), between("3.5.21", "3.7.3"));
        assert_eq!(gap(&["3.5.21"], "etcd@sha256:0a"), None);
        assert_eq!(gap(&[], "etcd:v3.7.3"), None);
    }
}
