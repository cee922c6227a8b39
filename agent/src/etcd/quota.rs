//! A member's database size and space quota.
//!
//! A member that exceeds its quota raises the `NOSPACE` alarm, and all members refuse writes until it is disarmed. The
//! quota applies to the file, which never shrinks by itself: defragmentation reclaims the space of compacted revisions.

use std::time::Duration;

use etcd_client::{AlarmAction, AlarmOptions, AlarmType, Client, CompactionOptions, StatusResponse};
use muster_api::values::flags::limits::QUOTA;
use muster_etcd::{Alarm, CORRUPT, NOSPACE};
use muster_membership::MemberId;

use super::{ALARMS_TIMEOUT, Etcd, Failure, LIST_TIMEOUT};

/// The timeout for a compaction, which reads every key.
const COMPACTION_TIMEOUT: Duration = Duration::from_secs(600);

/// The database size and the alarms that a member reports.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct DatabaseUsage {
    /// The file's size in bytes.
    pub(crate) size: u64,
    /// The bytes in use. Defragmentation reclaims the rest.
    pub(crate) used: u64,
    /// The quota in bytes; `None` if it is not reported, as with etcd 3.5.
    pub(crate) quota: Option<u64>,
    /// Whether a member has raised the `NOSPACE` alarm.
    pub(crate) full: bool,
    /// Whether a member has raised the `CORRUPT` alarm.
    pub(crate) corrupt: bool,
    /// Whether a `CORRUPT` alarm names this member.
    pub(crate) is_at_fault: bool,
    /// The revision.
    pub(crate) revision: u64,
    /// The number of committed Raft entries that are not in the database yet.
    pub(crate) unapplied: u64,
}

impl DatabaseUsage {
    /// Reads it from a Status.
    pub(super) fn of(status: &StatusResponse) -> Self {
        let bytes = |number: i64| u64::try_from(number).unwrap_or(0);
        let raised = |kind: &str| Alarm::among(status.errors()).any(|alarm| alarm.kind == kind);
        let own = status.header().map(|header| header.member_id());
        let names_it = |alarm: Alarm| alarm.kind == CORRUPT && own == Some(alarm.member.0);
        Self {
            size: bytes(status.db_size()),
            used: bytes(status.raft_used_db_size()),
            quota: Some(status.db_size_quota()).filter(|quota| *quota != 0).map(unlimited),
            full: raised(NOSPACE),
            corrupt: raised(CORRUPT),
            is_at_fault: Alarm::among(status.errors()).any(names_it),
            revision: status.header().map_or(0, |header| bytes(header.revision())),
            unapplied: status.raft_index().saturating_sub(status.raft_applied_index()),
        }
    }

    /// Takes the quota from etcd's `options` if the member did not report one.
    pub(crate) fn with_options(self, options: &[String]) -> Self {
        Self {
            quota: Some(self.quota.unwrap_or_else(|| QUOTA.of(options))),
            ..self
        }
    }

    /// This percentage of the quota, in bytes.
    pub(crate) fn share(&self, percent: u64) -> u64 {
        self.quota.unwrap_or_else(|| QUOTA.of(&[])) / 100 * percent
    }

    /// Whether writes would be accepted for a while. Just below the quota, the alarm would return at once.
    pub(crate) fn has_headroom(&self) -> bool {
        self.size <= self.headroom_limit()
    }

    /// The largest file that has headroom.
    pub(crate) fn headroom_limit(&self) -> u64 {
        self.share(90)
    }

    /// Whether less than 20% of the quota is left. If that was true `before`, it stays true until 25% is left.
    pub(crate) fn is_nearly_full(&self, before: bool) -> bool {
        self.size > self.share(if before { 75 } else { 80 })
    }
}

/// A member, as etcd lists it.
#[derive(Debug, Clone)]
pub(crate) struct ListedMember {
    pub(crate) id: MemberId,
    /// The pod's name; empty if it has never started.
    pub(crate) name: String,
    /// The first client URL; empty if it has never started.
    pub(crate) url: String,
    pub(crate) learner: bool,
}

/// Converts etcd's quota, in which a negative value means unlimited.
fn unlimited(quota: i64) -> u64 {
    u64::try_from(quota).unwrap_or(u64::MAX)
}

async fn deactivate(client: &mut Client, alarm: AlarmType, member: u64) -> Result<(), etcd_client::Error> {
    let mut options = AlarmOptions::new();
    options.with_member(member);
    client.alarm(AlarmAction::Deactivate, alarm, Some(options)).await?;
    Ok(())
}

impl Etcd {
    /// Lists the members with their client URLs.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn listed_members(&self, url: &str) -> Result<Vec<ListedMember>, Failure> {
        let answer = self.member_list(url, LIST_TIMEOUT).await?;
        let listed = |member: &etcd_client::Member| ListedMember {
            id: MemberId(member.id()),
            name: member.name().to_owned(),
            url: member.client_urls().first().cloned().unwrap_or_default(),
            learner: member.is_learner(),
        };
        Ok(answer.members().iter().map(listed).collect())
    }

    /// Disarms the `CORRUPT` alarms of former members, and returns their IDs. An alarm with the ID 0 stays: it says
    /// that etcd cannot tell which member is corrupt.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn disarm_former_members(&self, url: &str) -> Result<Vec<MemberId>, Failure> {
        let disarm = |mut client: Client| async move {
            // Read the alarms first. That request goes through Raft, so the member list is at least as new.
            let raised = client.alarm(AlarmAction::Get, AlarmType::Corrupt, None).await?;
            let list = client.member_list().await?;
            let mut disarmed = Vec::new();
            for alarm in raised.alarms().iter().filter(|it| it.alarm() == AlarmType::Corrupt) {
                let id = alarm.member_id();
                if id != 0 && list.members().iter().all(|member| member.id() != id) {
                    deactivate(&mut client, AlarmType::Corrupt, id).await?;
                    disarmed.push(MemberId(id));
                }
            }
            Ok(disarmed)
        };
        self.ask(url, ALARMS_TIMEOUT, disarm).await
    }

    /// Compacts the history before `revision`, and waits until this member has deleted it. It is no error if a later
    /// revision is already compacted.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn compact(&self, url: &str, revision: u64) -> Result<(), Failure> {
        let options = CompactionOptions::new().with_physical();
        let compact = |mut client: Client| async move {
            match client.compact(revision.cast_signed(), Some(options)).await {
                Err(error) if error.to_string().contains("required revision has been compacted") => Ok(()),
                answer => answer.map(drop),
            }
        };
        self.ask(url, COMPACTION_TIMEOUT, compact).await
    }

    /// Disarms the `NOSPACE` alarm of every member.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn disarm_nospace(&self, url: &str) -> Result<(), Failure> {
        let end = |mut client: Client| async move {
            let raised = client.alarm(AlarmAction::Get, AlarmType::Nospace, None).await?;
            for alarm in raised
                .alarms()
                .iter()
                .filter(|alarm| alarm.alarm() == AlarmType::Nospace)
            {
                deactivate(&mut client, AlarmType::Nospace, alarm.member_id()).await?;
            }
            Ok(())
        };
        self.ask(url, ALARMS_TIMEOUT, end).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quota_comes_from_status_then_options_then_the_default() {
        let quota = |quota, option: &str| {
            let usage = DatabaseUsage {
                quota,
                ..DatabaseUsage::default()
            };
            let options = Some(option.to_owned()).filter(|option| !option.is_empty());
            let options: Vec<_> = options.into_iter().collect();
            usage.with_options(&options).quota.unwrap()
        };
        assert_eq!(quota(Some(7), "--quota-backend-bytes=100"), 7);
        assert_eq!(quota(None, "--quota-backend-bytes=100"), 100);
        assert_eq!(
            (quota(None, ""), quota(None, "--quota-backend-bytes=0")),
            (2 << 30, 2 << 30)
        );
        for none in ["--quota-backend-bytes=-1", "--quota-backend-bytes=8G"] {
            assert_eq!(quota(None, none), u64::MAX, "{none}");
        }
    }

    #[test]
    fn nearly_full_has_hysteresis() {
        let usage = |size| DatabaseUsage {
            size,
            quota: Some(1_000),
            ..DatabaseUsage::default()
        };
        let scarce = |size, before| usage(size).is_nearly_full(before);
        assert!(!scarce(780, false) && scarce(780, true) && scarce(810, false) && !scarce(750, true));
        assert!(usage(900).has_headroom() && !usage(901).has_headroom());
    }
}
