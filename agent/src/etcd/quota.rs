//! The room in a member's database.
//!
//! Beyond its quota a member raises the alarm `NOSPACE`, and all of them refuse writes from then on, until somebody ends it. The
//! quota counts the file, and that never shrinks by itself: a defragmentation gives back what etcd has forgotten.

use etcd_client::{AlarmAction, AlarmOptions, AlarmType, Client, StatusResponse};
use muster_api::limits::QUOTA;
use muster_membership::MemberId;

use super::{ALARMS_TIMEOUT, Etcd, Failure, LIST_TIMEOUT};

/// The room in the database of a member, as that says.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct DatabaseRoom {
    /// Bytes of the file.
    pub(crate) size: u64,
    /// Bytes of it that hold data; a defragmentation gives the others back.
    pub(crate) used: u64,
    /// The largest file, in bytes; none as long as nobody says it, as etcd 3.5.
    pub(crate) quota: Option<u64>,
    /// True if a member has raised the alarm `NOSPACE`.
    pub(crate) full: bool,
    /// True if a member has raised the alarm `CORRUPT`.
    pub(crate) corrupt: bool,
}

impl DatabaseRoom {
    /// Reads it from a Status, whose errors are alarms in words: `memberID:1 alarm:NOSPACE `.
    pub(super) fn of(status: &StatusResponse) -> Self {
        let bytes = |number: i64| u64::try_from(number).unwrap_or(0);
        let raised = |alarm: &str| status.errors().iter().any(|error| error.contains(alarm));
        Self {
            size: bytes(status.db_size()),
            used: bytes(status.raft_used_db_size()),
            quota: Some(status.db_size_quota()).filter(|quota| *quota != 0).map(unlimited),
            full: raised("alarm:NOSPACE"),
            corrupt: raised("alarm:CORRUPT"),
        }
    }

    /// The same with the quota of these options of etcd, if it did not say its own.
    pub(crate) fn with_options(self, options: &[String]) -> Self {
        Self {
            quota: Some(self.quota.unwrap_or_else(|| QUOTA.of(options))),
            ..self
        }
    }

    fn exceeds(&self, percent: u64) -> bool {
        self.size > self.quota.unwrap_or_else(|| QUOTA.of(&[])) / 100 * percent
    }

    /// True if writes would be taken for a while. Right below the quota the alarm would be back at once.
    pub(crate) fn is_enough(&self) -> bool {
        !self.exceeds(90)
    }

    /// True if less than a fifth of the quota is left. It stays so until a quarter is.
    pub(crate) fn is_scarce(&self, before: bool) -> bool {
        self.exceeds(if before { 75 } else { 80 })
    }
}

/// A member, as etcd lists it.
#[derive(Debug, Clone)]
pub(crate) struct DatabaseOwner {
    pub(crate) id: MemberId,
    /// The pod's name; empty if it has never started.
    pub(crate) name: String,
    /// The first client URL; empty if it has never started.
    pub(crate) url: String,
    pub(crate) learner: bool,
}

/// A quota as etcd has it: a negative one is none.
fn unlimited(quota: i64) -> u64 {
    u64::try_from(quota).unwrap_or(u64::MAX)
}

impl Etcd {
    /// The members with their client URLs.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn listed_members(&self, url: &str) -> Result<Vec<DatabaseOwner>, Failure> {
        let list = |mut client: Client| async move { client.member_list().await };
        let answer = self.ask(url, LIST_TIMEOUT, list).await?;
        let listed = |member: &etcd_client::Member| DatabaseOwner {
            id: MemberId(member.id()),
            name: member.name().to_owned(),
            url: member.client_urls().first().cloned().unwrap_or_default(),
            learner: member.is_learner(),
        };
        Ok(answer.members().iter().map(listed).collect())
    }

    /// Ends the alarm `NOSPACE` of every member.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn end_alarm(&self, url: &str) -> Result<(), Failure> {
        let end = |mut client: Client| async move {
            let raised = client.alarm(AlarmAction::Get, AlarmType::Nospace, None).await?;
            for alarm in raised
                .alarms()
                .iter()
                .filter(|alarm| alarm.alarm() == AlarmType::Nospace)
            {
                let mut member = AlarmOptions::new();
                member.with_member(alarm.member_id());
                client
                    .alarm(AlarmAction::Deactivate, AlarmType::Nospace, Some(member))
                    .await?;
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
    fn the_quota_is_what_etcd_says_or_its_options_or_the_usual_one() {
        let quota = |quota, option: &str| {
            let room = DatabaseRoom {
                quota,
                ..DatabaseRoom::default()
            };
            let options = Some(option.to_owned()).filter(|option| !option.is_empty());
            let options: Vec<_> = options.into_iter().collect();
            room.with_options(&options).quota.unwrap()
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
    fn room_is_scarce_until_there_is_clearly_more() {
        let room = |size| DatabaseRoom {
            size,
            quota: Some(1_000),
            ..DatabaseRoom::default()
        };
        let scarce = |size, before| room(size).is_scarce(before);
        assert!(!scarce(780, false) && scarce(780, true) && scarce(810, false) && !scarce(750, true));
        assert!(room(900).is_enough() && !room(901).is_enough());
    }
}
