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
                "etcd is rejecting writes because member data is inconsistent (alarm CORRUPT). Find the corrupt \
                 member with `etcdctl endpoint hashkv --cluster`, replace it, then run `etcdctl alarm disarm`.",
            )
        } else if self.is_raised("NOSPACE") && self.cluster.migrating {
            (
                Reason::DatabaseFull,
                "etcd is rejecting writes because a member has reached its space quota (alarm NOSPACE). Raise \
                 spec.storage.quota, or --quota-backend-bytes on the old members, whichever is lower, then run \
                 `etcdctl alarm disarm`: the agents do not clear the alarm during a migration.",
            )
        } else if self.is_raised("NOSPACE") {
            let cure = self.database_message().unwrap_or(
                "Compact old revisions (`etcdctl compact`, or spec.earlyCompaction: Enabled) and defragment (`kubectl \
                 muster defrag`), or raise spec.storage.quota. The alarm clears automatically once there is free space.",
            );
            return Some(Trouble {
                reason: Reason::DatabaseFull,
                message: format!(
                    "etcd is rejecting writes because it has reached its space quota (alarm NOSPACE). {cure}"
                ),
            });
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
                "The data of {} differs from the majority's, up to revision {revision}, so reads may return wrong \
                 results. Replace {}: kubectl muster replace {name} {}.",
                names.join(" and "),
                if names.len() == 1 { "it" } else { "them one at a time" },
                names[0]
            )
        } else {
            format!(
                "Member data is inconsistent up to revision {revision}, and no majority agrees: {} differ. See \
                 docs/troubleshooting/failure-modes.md.",
                names.join(" and ")
            )
        })
    }

    /// What the leader's agent says about the database.
    fn database_message(&self) -> Option<&str> {
        let seats = self.current_seats().filter(|seat| self.is_ready(seat));
        seats
            .map(|seat| seat.database_message.as_str())
            .find(|message| !message.is_empty())
    }

    /// The message about databases that are near their space quota.
    pub(super) fn nearly_full(&self) -> Option<String> {
        let full = self.current_seats().filter(|seat| seat.database_is_nearly_full);
        let names: Vec<&str> = full.map(|seat| seat.name.as_str()).collect();
        (!names.is_empty()).then(|| {
            let usage = format!("See what fills it with `kubectl muster usage {}`.", self.names());
            format!(
                "The database of {} has less than 20% of its space quota left. etcd rejects writes at the quota. {}",
                names.join(" and "),
                self.database_message().unwrap_or(&usage)
            )
        })
    }
}
