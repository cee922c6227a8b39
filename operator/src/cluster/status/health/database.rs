//! Reports etcd's alarms, members with inconsistent data, and databases near their space quota.

use muster_api::Reason;

use super::HealthInput;
use super::trouble::Trouble;

impl HealthInput<'_> {
    /// Whether a ready member reports this alarm.
    pub(super) fn is_raised(&self, alarm: &str) -> bool {
        let mut seats = self.current_seats().filter(|seat| self.is_ready(seat));
        seats.any(|seat| seat.alarms.iter().any(|raised| raised == alarm))
    }

    /// The trouble if an alarm makes etcd refuse writes, or if the members' data is inconsistent.
    pub(super) fn alarm(&self) -> Option<Trouble> {
        let (reason, message) = if self.is_raised("CORRUPT") {
            (
                Reason::MembersDiffer,
                "etcd refuses writes, as members have different data (alarm CORRUPT). Find the wrong one with `etcdctl endpoint hashkv --cluster`, replace it, and end the alarm with `etcdctl alarm disarm`.",
            )
        } else if self.is_raised("NOSPACE") && self.cluster.migrating {
            (
                Reason::DatabaseFull,
                "etcd refuses writes, as a member's database has reached its quota (alarm NOSPACE). Raise --quota-backend-bytes in spec.etcdOptions or on the old members, whichever is lower, and then run `etcdctl alarm disarm`: during a migration the agents do not clear the alarm.",
            )
        } else if self.is_raised("NOSPACE") {
            (
                Reason::DatabaseFull,
                "etcd refuses writes, as its database has reached its quota (alarm NOSPACE). Have it forget old revisions (`etcdctl compact`) and give the room back (`kubectl muster defrag`), or raise --quota-backend-bytes in spec.etcdOptions. The alarm ends by itself when there is room.",
            )
        } else {
            return self.difference().map(|message| Trouble {
                reason: Reason::MembersDiffer,
                message,
            });
        };
        Some(Trouble {
            reason,
            message: message.to_owned(),
        })
    }

    /// The message about members whose agents have found that their data differs from the majority's.
    fn difference(&self) -> Option<String> {
        let members = self
            .current_seats()
            .filter_map(|seat| Some((seat.name.as_str(), seat.differs_at?)));
        let (names, revisions): (Vec<&str>, Vec<i64>) = members.unzip();
        let revision = revisions.into_iter().max()?;
        let name = self.names();
        Some(if 2 * names.len() < self.plan.size as usize {
            format!(
                "The data of {} are not those of most members, up to revision {revision}: who reads there may get what is wrong. Replace {}: kubectl muster replace {name} {}.",
                names.join(" and "),
                if names.len() == 1 { "it" } else { "one after the other" },
                names[0]
            )
        } else {
            format!(
                "The members have different data up to revision {revision}, and none is like most: {} differ. docs/troubleshooting/failure-modes.md says what to do.",
                names.join(" and ")
            )
        })
    }

    /// The message about databases that are near their space quota.
    pub(super) fn nearly_full(&self) -> Option<String> {
        let full = self.current_seats().filter(|seat| seat.database_is_nearly_full);
        let names: Vec<&str> = full.map(|seat| seat.name.as_str()).collect();
        (!names.is_empty()).then(|| {
            format!(
                "Less than a fifth of the quota is left for the database of {}. Beyond it etcd refuses writes: `kubectl muster status {} --output wide` shows how much is in use.",
                names.join(" and "),
                self.names()
            )
        })
    }
}
