//! Spares the API server while the seat waits for something that takes long, such as a quorum.
//!
//! The core asks for the same objects every few seconds. Once it has decided on the same wait for a while, and a watch shows that an
//! object has not changed, the last reading is renewed without a request. etcd and the other agents are still polled.
//!
//! A renewed reading can only prolong that wait. Any other decision is discarded, and made again after real reads.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_membership::{Answer, Decision, Freshness, Need, Observed, Phase, Reading, Reason, Time, Workload};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::kubernetes::Unchanged;
use crate::sidecar::context::Context;
use crate::sidecar::member::LocalMember;

/// How long a state must have lasted before watches take the place of polls.
pub(crate) const LASTING: Duration = Duration::from_secs(30);
/// The longest time between two real reads.
const LONGEST_RENEWAL: Duration = Duration::from_secs(300);

/// What identifies a wait: the phase, the reason, whether the pod drains, and the answer to an order.
type Wait = (Phase, Option<Reason>, bool, Option<Answer>);

/// Decides which readings are renewed. No I/O and no clock.
#[derive(Debug, Default)]
struct Renewals {
    /// The current wait, and when it began.
    wait: Option<(Wait, Time)>,
    /// When each object was last requested.
    read_at: BTreeMap<Need, Time>,
    /// The readings that were renewed since then.
    renewed: BTreeSet<Need>,
}

impl Renewals {
    fn wait_lasts(&self, now: Time) -> bool {
        self.wait
            .as_ref()
            .is_some_and(|(_, since)| now.since(*since) >= LASTING)
    }

    /// Renews a reading of an object that has not changed since `unchanged`. Returns false if it must be read.
    fn renew(&mut self, need: Need, unchanged: Option<Time>, observed: &mut Observed, now: Time) -> bool {
        let is_current =
            |(since, read): (Time, &Time)| read.since(since) >= LASTING && now.since(*read) < LONGEST_RENEWAL;
        let may_renew = self.wait_lasts(now) && unchanged.zip(self.read_at.get(&need)).is_some_and(is_current);
        match time_of(need, observed) {
            Some(time) if may_renew => {
                *time = now;
                self.renewed.insert(need);
                true
            }
            _ => {
                self.read_at.insert(need, now);
                self.renewed.remove(&need);
                false
            }
        }
    }

    /// Whether the decision stands. If not, the renewed readings are stale from now on.
    fn accepts(&mut self, decision: &Decision, observed: &mut Observed, now: Time) -> bool {
        let wait = decision
            .phase
            .map(|phase| (phase, decision.reason, decision.drains, decision.answer.clone()));
        let is_same = wait.is_none() || wait.as_ref() == self.wait.as_ref().map(|(known, _)| known);
        // A turn and an order have timers that depend on real reads.
        let has_order = observed.order_hinted || observed.rollback_hinted;
        let seeks_turn = observed.hook_waits || observed.restart.is_some();
        if decision.actions.is_empty() && is_same && !has_order && !seeks_turn {
            return true;
        }
        self.wait = wait.map(|wait| (wait, now));
        let renewed = std::mem::take(&mut self.renewed);
        for need in &renewed {
            if let Some(time) = time_of(*need, observed) {
                *time = Time(0);
            }
        }
        if renewed.contains(&Need::Peers) {
            observed.peers = Reading::default();
        }
        renewed.is_empty()
    }
}

/// The time of a reading that can be renewed. For [`Need::Peers`], that is the reading of the EndpointSlices.
fn time_of(need: Need, observed: &mut Observed) -> Option<&mut Time> {
    fn if_successful<T>(reading: &mut Reading<T>) -> Option<&mut Time> {
        let (at, _) = reading.seen.as_ref()?;
        let Freshness::Fresh(_) = reading.check(*at) else {
            return None;
        };
        reading.seen.as_mut().map(|(at, _)| at)
    }
    // No watch shows that the StatefulSet has adopted this pod.
    let is_owned = matches!(observed.workload.seen, Some((_, Workload::Wants(_))));
    match need {
        Need::Workload if is_owned => if_successful(&mut observed.workload),
        Need::Birth => if_successful(&mut observed.birth),
        Need::StatusCluster => if_successful(&mut observed.status_cluster),
        Need::Peers => if_successful(&mut observed.endpoint),
        Need::Workload | Need::Published | Need::List(_) => None,
    }
}

/// The watch of the EndpointSlices, which runs only while a lasting wait needs them.
#[derive(Debug)]
struct SliceWatch {
    state: watch::Receiver<Option<Unchanged>>,
    needed_at: Time,
    _task: JoinSet<()>,
}

/// Renews readings while the watches show no change.
#[derive(Debug, Default)]
pub(crate) struct LastingWait {
    renewals: Renewals,
    slices: Option<SliceWatch>,
}

impl LastingWait {
    /// Renews what it can of `needs`, and returns the rest.
    pub(super) fn renew(
        &mut self,
        ctx: &Context,
        member: &mut LocalMember,
        mut needs: BTreeSet<Need>,
        now: Time,
    ) -> BTreeSet<Need> {
        let record = ctx.watched_record.borrow().as_ref().map(|record| record.unchanged);
        let needs_slices = needs.contains(&Need::Peers) && record.is_some() && self.renewals.wait_lasts(now);
        let slices = if needs_slices {
            self.watch_slices(ctx, now)
        } else {
            None
        };
        self.slices.take_if(|watch| now.since(watch.needed_at) > LASTING);
        needs.retain(|need| {
            // The StatefulSet's own watch discards its reading, and the cluster ID in the status follows the record.
            let unchanged = if *need == Need::Peers { slices } else { record };
            let since = unchanged.map(|Unchanged(since)| ctx.time(since));
            !self.renewals.renew(*need, since, &mut member.observed, now)
        });
        needs
    }

    /// Whether the decision stands. If not, the core must decide again.
    pub(crate) fn accepts(&mut self, decision: &Decision, member: &mut LocalMember, now: Time) -> bool {
        self.renewals.accepts(decision, &mut member.observed, now)
    }

    fn watch_slices(&mut self, ctx: &Context, now: Time) -> Option<Unchanged> {
        let watch = self.slices.get_or_insert_with(|| {
            let (sender, state) = watch::channel(None);
            SliceWatch {
                state,
                needed_at: now,
                _task: JoinSet::from_iter([ctx.api.clone().watch_slices(sender)]),
            }
        });
        watch.needed_at = now;
        *watch.state.borrow()
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::{Action, Me, Memory, Seat, Unread, decide};

    use super::*;

    /// A seat that has waited, and needed the record every 10 s, until `end`. Also returns the seconds of its real reads.
    fn wait(end: u64, unchanged: fn(u64) -> Option<u64>) -> (Renewals, Observed, Vec<u64>) {
        let me = Me {
            seat: Seat(0),
            name: "c-0".into(),
            peer_url: String::new(),
            volume: String::new(),
        };
        let mut observed = Observed::nothing_yet(me, String::new());
        let mut renewals = Renewals::default();
        let mut reads = Vec::new();
        for second in (0..=end).step_by(10) {
            let now = Time(second * 1_000);
            if !renewals.renew(
                Need::Birth,
                unchanged(second).map(|since| Time(since * 1_000)),
                &mut observed,
                now,
            ) {
                observed.birth = Reading::saw(now, None);
                reads.push(second);
            }
            assert!(observed.birth.fresh(now).is_some());
            assert!(renewals.accepts(&decide(&observed, &Memory::default(), now), &mut observed, now));
        }
        (renewals, observed, reads)
    }

    #[test]
    fn a_lasting_wait_polls_only_after_a_change_or_without_a_watch() {
        assert_eq!(wait(400, |_| Some(0)).2, [0, 10, 20, 30, 330]);
        assert_eq!(
            wait(300, |second| Some(second / 200 * 200)).2[4..],
            [200, 210, 220, 230]
        );
        assert_eq!(wait(400, |_| None).2.len(), 41);
    }

    #[test]
    fn nothing_but_the_same_wait_is_decided_from_a_renewed_reading() {
        let changes: [fn(&mut Decision, &mut Observed); 3] = [
            |decision, _| decision.actions.push(Action::AddLearner),
            |decision, _| decision.phase = Some(Phase::Lost),
            |_, observed| observed.hook_waits = true,
        ];
        let now = Time(100_000);
        for change in changes {
            let (mut renewals, mut observed, _) = wait(100, |_| Some(0));
            let mut decision = decide(&observed, &Memory::default(), now);
            change(&mut decision, &mut observed);
            assert!(!renewals.accepts(&decision, &mut observed, now));
            assert_eq!(observed.birth.check(now), Freshness::Stale);
            assert!(!renewals.renew(Need::Birth, Some(Time(0)), &mut observed, now));
        }
    }

    #[test]
    fn a_failed_read_is_not_renewed() {
        let (mut renewals, mut observed, _) = wait(100, |_| Some(0));
        observed.birth.fail(Time(101_000), Unread::Silent);
        assert!(!renewals.renew(Need::Birth, Some(Time(0)), &mut observed, Time(102_000)));
    }
}
