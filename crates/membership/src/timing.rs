//! All timing constants of the core: the lifetime of readings, polling intervals, and timeouts.

use std::time::Duration;

/// The age after which a reading is stale and must be repeated before the agent acts on it.
///
/// A fresh reading is not always a recent one. In a lasting wait, the agent's `sidecar/observe/lasting.rs` renews the time of a
/// reading that its watch shows no change to. That is safe only because `Agent::decide` then calls `accepts` there, which discards
/// every decision but the same wait, and makes those readings stale.
pub const FRESHNESS: Duration = Duration::from_secs(5);
/// How long a failed read counts as failed instead of stale. It exceeds the duration of any read, so that a read that
/// times out leads to a decision instead of being repeated forever.
pub const FAILURE_LIFETIME: Duration = Duration::from_secs(15);
/// The agent's timeout for one [`Need`](crate::Need), with all its requests. It is well below [`FRESHNESS`], because a
/// response that is stale on arrival would be requested again forever.
pub const READ_TIMEOUT: Duration = Duration::from_secs(4);

/// The polling interval of an idle seat.
pub const REST_INTERVAL: Duration = Duration::from_secs(1);
/// The interval before a failed read of the API server or the peers is retried.
pub const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// The interval before a request that etcd refused ("unhealthy cluster", no leader) is retried. Also the polling
/// interval while waiting for another seat to claim the birth record.
pub const ASK_INTERVAL: Duration = Duration::from_millis(200);
/// The interval after an action that something is waiting for.
pub const BUSY_INTERVAL: Duration = Duration::from_millis(100);
/// The polling interval of a joining or leaving seat. It is short because the next seats wait for each of its steps.
pub const TURN_INTERVAL: Duration = Duration::from_millis(50);
/// The polling interval of a seat that has just been drained, and leaves as soon as the higher seats have.
pub const LEAVE_INTERVAL: Duration = Duration::from_millis(25);

/// Backoff: the polling interval grows to the time waited divided by this, which also bounds the added delay.
pub const PAUSE_PART: u32 = 20;
/// The upper limit of that backoff. It must stay below [`NOTES_LIFETIME`], or housekeeping's timers would restart.
pub const LONGEST_PAUSE: Duration = Duration::from_secs(3);
/// The longest backoff for an action that blocks nothing else.
pub const LONGEST_ATTEMPT_PAUSE: Duration = Duration::from_secs(60);

/// How long the member of an unwanted seat has to leave by itself before the leader's agent removes it.
pub const TIME_TO_LEAVE: Duration = Duration::from_secs(15);
/// How long a learner's own agent has to promote it before the leader's agent does.
pub const TIME_TO_PROMOTE: Duration = Duration::from_secs(3);
/// How long an unwanted seat waits for higher ones to leave first: this long for each of them, plus once more.
pub const TIME_TO_GO_FIRST: Duration = Duration::from_secs(5);
/// The longest wait for Services to stop sending new clients. Without the API server, the agent cannot see that they
/// have.
pub const TIME_TO_DRAIN: Duration = Duration::from_secs(4);
/// The time after which a membership change that was decided from an older list can no longer commit. An agent sends it
/// within [`FRESHNESS`] and keeps trying for at most 6 s, and etcd drops a proposal after 7 s.
pub const TIME_TO_SETTLE: Duration = Duration::from_secs(20);
/// How long the hook waits for a leadership transfer.
pub const TIME_TO_HAND_OVER: Duration = Duration::from_secs(3);
/// The part of the grace period that a voter keeps for a transfer, a drain and etcd's shutdown, however much it is needed.
pub const TIME_TO_STOP: Duration = Duration::from_secs(15);
/// A terminating voter does not wait for a pod that had been unready for this long when the hook began.
pub const LONG_ABSENCE: Duration = Duration::from_secs(60);
/// How long a terminating voter waits for Kubernetes to create another seat's pod.
pub const TIME_TO_RECREATE: Duration = Duration::from_secs(10);
/// With several learner slots: how long a seat waits for a lower seat that has a pod to be added first.
pub const TIME_TO_JOIN_FIRST: Duration = Duration::from_secs(3);
/// How long a learner delays its start for lower learners, and its promotion for other seats to be added.
pub const TIME_TO_HOLD: Duration = Duration::from_secs(3);
/// How long the leader's agent has for pending work before the fallback agent takes over.
pub const TIME_TO_DEPUTISE: Duration = Duration::from_secs(30);
/// How long a member must be unresponsive, with every other voter live, before a replacement order removes it.
pub const TIME_TO_CONFIRM_LOSS: Duration = Duration::from_secs(60);
/// How long a rollback's switch may take, until the members have stopped and the founder has begun. Then all members
/// resume.
pub const TIME_TO_SWITCH: Duration = Duration::from_secs(30);
/// How long a seat waits for the outcome of another cluster's start before its message offers the choice between the two.
pub(crate) const TIME_TO_OFFER_CHOICE: Duration = Duration::from_secs(30);
/// How long a seat whose cluster the birth record does not name waits for the other seats to report their data.
pub(crate) const TIME_TO_REPORT: Duration = Duration::from_secs(60);
/// How long a wanted seat may lack a member before the leader's agent looks for another cluster there.
pub(crate) const TIME_TO_MISS_MEMBER: Duration = Duration::from_secs(5);
/// How long the hook waits for the founder to release its bootstrap claim.
pub const TIME_TO_RETURN_CLAIM: Duration = Duration::from_secs(5);
/// How long the hook waits for the launcher to connect to an agent that has just started.
pub const TIME_TO_CONNECT: Duration = Duration::from_secs(5);
/// How long an etcd that should exit may be unresponsive before it is reported as stuck. The kubelet may be
/// stopping it because it is stuck.
pub(crate) const TIME_TO_END: Duration = Duration::from_secs(15);
/// How long after the start of a comparison its member may still set its data aside. The comparison and etcd's shutdown take part of that.
pub(crate) const TIME_TO_SET_ASIDE: Duration = Duration::from_secs(60);
/// How long a member that has resumed from its volume stays out of the Service at most, while its agent has no verdict.
pub const TIME_TO_VERIFY: Duration = Duration::from_secs(60);
/// Time after which a leader should count the members that follow it as connected.
pub(crate) const TIME_TO_COUNT_AS_CONNECTED: Duration = Duration::from_secs(15);
/// Time that the restart of a new learner gets to take effect before another agent may promote the learner.
pub(crate) const LEARNER_RESTART_MARGIN: Duration = Duration::from_millis(200);

/// The backoff after the second consecutive failed start of etcd. It doubles with each further failure.
pub const FIRST_START_PAUSE: Duration = Duration::from_secs(1);
/// The upper limit of that backoff for a founder.
pub const LONGEST_START_PAUSE: Duration = Duration::from_secs(60);
/// The upper limit of that backoff for a joining seat.
pub const LONGEST_JOIN_PAUSE: Duration = Duration::from_secs(5);

/// The longest gap between two checks of other members after which their timers keep running.
pub const NOTES_LIFETIME: Duration = Duration::from_secs(10);
/// How long the lack of a leader may be an ordinary election, with etcd's default election timeout.
pub const ELECTION_TIME: Duration = Duration::from_secs(5);
/// The time without a leader after which etcd has applied all that it ever will, and has flushed it to its database.
pub const TIME_TO_APPLY: Duration = Duration::from_secs(10);
/// How long a seat's first learner may make no progress before it is evicted. It doubles with each eviction.
pub const EVICTION_PATIENCE: Duration = Duration::from_secs(120);
/// The slowest assumed rate, in bytes per second, at which a learner restores a received snapshot. Until it has
/// finished, etcd serves no clients and its files do not grow.
pub const RESTORE_RATE: u64 = 10_000_000;
/// The longest time allowed for that restore, whatever size is reported.
pub const LONGEST_RESTORE: Duration = Duration::from_secs(3600);
/// How many restarted snapshot transfers count as progress. A transfer starts over when etcd restarts, but also forever
/// on a volume that is too small for the snapshot.
pub const RECEIVED_ANEW: u8 = 5;
/// How often [`EVICTION_PATIENCE`] doubles at most, which gives about 4 h.
pub const PATIENCE_DOUBLINGS: u32 = 7;
/// The number of entries by which a learner's applied index may lag the leader's at its promotion. etcd itself accepts
/// 10% of the log, which on a long log takes hours to apply.
pub const PROMOTION_LAG: u64 = 1_000;

/// How often the leader's agent checks that the birth record exists while a wanted seat has no member.
pub const BIRTH_RECORD_INTERVAL: Duration = Duration::from_secs(5);
/// How often it checks while every wanted seat has a member.
pub const BIRTH_RECORD_INTERVAL_AT_REST: Duration = Duration::from_secs(300);

/// How long a read of the local etcd, or a write to its volume, may be pending before the agent looks into it.
pub const TIME_TO_SUSPECT: Duration = Duration::from_millis(1_500);
/// etcd's request timeout, with its default election timeout. A member fails a write that it has not applied by then.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(7);
/// How long a member may be stuck beside a quorum before its pod leaves the Service.
pub(crate) const TIME_TO_WITHDRAW: Duration = Duration::from_secs(3);
/// The shortest time from then until its restart. kube-proxy needs it too, or clients would reconnect to the same pod.
pub(crate) const TIME_TO_CONFIRM_SICKNESS: Duration = Duration::from_secs(2);
/// The longest such time, after trouble that the other members shared.
pub(crate) const LONGEST_CONFIRMATION: Duration = Duration::from_secs(30);
/// How long a busy member's clients may get no response, apart from the time of work that a restart would throw away.
pub(crate) const LONGEST_BUSY_TIME: Duration = Duration::from_secs(60);
/// The time from one attempt to take leadership from a sick member to the next. etcd drops proposals for an election timeout in each.
pub(crate) const TRANSFER_INTERVAL: Duration = Duration::from_secs(10);
/// How long a starting etcd may have a leader without serving before its pod is kept out of the Service.
pub(crate) const TIME_TO_WITHDRAW_START: Duration = Duration::from_secs(10);
/// How long a starting etcd may make no progress under a leader before its status advises a replacement.
pub(crate) const TIME_TO_STALL_START: Duration = Duration::from_secs(180);
/// The longest gap between two readings of that etcd after which this time keeps running.
pub(crate) const LONGEST_READING_GAP: Duration = Duration::from_secs(60);
/// How long after one member's restart its clients are taken for the cause of another member's trouble.
pub(crate) const TIME_TO_PASS_LOAD: Duration = Duration::from_secs(15);
/// The backoff after the restart of a sick member. It doubles with each further restart.
pub(crate) const FIRST_RESTART_PAUSE: Duration = Duration::from_secs(30);
/// The upper limit of that backoff, and the time without a restart after which it starts over.
pub(crate) const LONGEST_RESTART_PAUSE: Duration = Duration::from_secs(600);
/// How long a proof that the other voters serve counts for a seat's message: as long as the trouble had lasted, within these
/// bounds. For a restart, it must be fresh.
pub(crate) const SHORTEST_PROOF_LIFETIME: Duration = Duration::from_secs(30);
pub(crate) const LONGEST_PROOF_LIFETIME: Duration = Duration::from_secs(120);
/// How long a disk may pause, as for a volume snapshot, before its member is restarted, or is reported although it serves.
pub(crate) const TIME_TO_STALL: Duration = Duration::from_secs(10);

/// What a raised election timeout adds to the thresholds for an outage and for a sick member. etcd's own request timeout grows
/// by the same amount (`ReqTimeout` in `server/config/config.go`).
#[must_use]
pub fn election_slack(election_timeout: Duration) -> Duration {
    election_timeout
        .saturating_sub(Duration::from_secs(1))
        .saturating_mul(2)
}
