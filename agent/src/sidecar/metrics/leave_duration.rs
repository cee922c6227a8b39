//! Measures how long members take to leave. The other agents do this, because a leaving member's own agent terminates
//! with its pod before it is scraped.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_membership::{MemberId, MemberList, Time, Wanted, Workload};

/// The members whose seats are no longer wanted, and since when.
#[derive(Debug, Default)]
pub(super) struct LeaveTimer(BTreeMap<MemberId, Time>);

impl LeaveTimer {
    /// Records the desired size and the members at `now`. Returns the duration for each member that has left since the
    /// last call.
    pub(super) fn note(&mut self, workload: Option<Workload>, list: Option<&MemberList>, now: Time) -> Vec<Duration> {
        // A cluster that is scaled to 0 hibernates, and no member leaves.
        let (Some(Workload::Wants(wanted @ Wanted(1..))), Some(list)) = (workload, list) else {
            return vec![];
        };
        let before = std::mem::take(&mut self.0);
        for (id, member) in &list.members {
            if member.seat.is_some_and(|seat| !wanted.wants(seat)) {
                self.0.insert(*id, before.get(id).copied().unwrap_or(now));
            }
        }
        let gone = before.into_iter().filter(|(id, _)| !list.members.contains_key(id));
        gone.map(|(_, since)| now.since(since)).collect()
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::{ClusterId, Member, Seat};

    use super::*;

    fn list(seats: &[u32]) -> MemberList {
        let member = |seat: &u32| Member {
            seat: Some(Seat(*seat)),
            name: format!("db-{seat}"),
            peer_urls: vec![],
            learner: false,
        };
        MemberList {
            cluster: ClusterId(1),
            members: seats
                .iter()
                .map(|seat| (MemberId(seat.to_owned().into()), member(seat)))
                .collect(),
        }
    }

    /// Runs one poll per second, each with the desired size and the seats that are members. Returns the leave durations
    /// in seconds.
    fn played(looks: &[(u32, &[u32])]) -> Vec<u64> {
        let mut leave_timer = LeaveTimer::default();
        let noted = (0..).zip(looks).flat_map(|(second, (wanted, seats))| {
            let workload = Some(Workload::Wants(Wanted(*wanted)));
            leave_timer.note(workload, Some(&list(seats)), Time(second * 1_000))
        });
        noted.map(|took| took.as_secs()).collect()
    }

    #[test]
    fn leaving_is_timed_from_the_scale_down_to_the_removal() {
        let all: &[u32] = &[0, 1, 2];
        assert_eq!(played(&[(3, all), (1, all), (1, all), (1, &[0, 1]), (1, &[0])]), [2, 3]);
    }

    #[test]
    fn a_reverted_scale_down_a_lost_volume_and_hibernation_are_not_timed() {
        let all: &[u32] = &[0, 1, 2];
        assert_eq!(played(&[(3, all), (2, all), (3, all), (3, &[0, 1])]), [0; 0]);
        assert_eq!(played(&[(3, all), (0, all), (0, all)]), [0; 0]);
    }
}
