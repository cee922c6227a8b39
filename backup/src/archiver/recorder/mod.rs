//! The pure part of the archiver: it decides where a watch continues, and turns what arrives into segments.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use muster_api::HexId;

use super::clock::Moment;
use crate::formats::segment::{Checkpoint, Event, Lease, Mark, Revision, RevisionDigest, Segment, TimelineId};

/// The most revisions that are fetched from etcd's history. etcd rereads the entire backlog for every 1,000 of them,
/// under a lock that writes need.
const FAR_BEHIND: i64 = 50_000;
/// A revision jump that indicates a manual restore, which can keep the cluster ID. etcd's manual recommends a bump of
/// 10^9. Muster's own restores may jump less, and are recognized by their new cluster ID.
const BUMPED: i64 = 500_000_000;
/// The size in memory at which a segment is closed early.
const FULL: usize = 4 << 20;
/// A revision that may have taken longer than this to arrive counts as a catch-up.
const LATE: Duration = Duration::from_secs(3);
/// A watch that is behind and delivers nothing for this long is stuck.
const STUCK: Duration = Duration::from_secs(15);
/// The time until a recorder's first segment, which shows that the store can be written.
const FIRST: Duration = Duration::from_secs(1);

/// The end of a timeline.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Head {
    pub(crate) timeline: TimelineId,
    pub(crate) revision: i64,
    /// `None` if the watch never delivered that revision, because it is in a base.
    pub(crate) digest: Option<RevisionDigest>,
}

/// A linearizable read: the cluster had no later revision when it was sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Read {
    pub(crate) at: Moment,
    pub(crate) revision: i64,
}

/// A complete revision from the watch.
#[derive(Debug, Clone)]
pub(crate) struct Arrival {
    pub(crate) number: i64,
    pub(crate) at: Moment,
    pub(crate) events: Vec<Event>,
    pub(crate) leases: Vec<Lease>,
}

/// Why a watch stops or cannot start, with a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Break {
    /// The member fails. Another one can continue.
    Member(String),
    /// The next revisions are unavailable. The timeline continues from a new base.
    Gap(String),
    /// etcd has another history. A new timeline begins.
    Fork(String),
}

/// The recorder's settings.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    /// The time from a revision's arrival until its segment closes.
    pub(crate) interval: Duration,
    /// The time between the markers of an idle cluster.
    pub(crate) marker_interval: Duration,
    pub(crate) recipients: Vec<String>,
}

/// A closed segment.
#[derive(Debug)]
pub(crate) struct Closed {
    pub(crate) segment: Segment,
    /// All revisions up to this moment are in this segment or in earlier ones.
    pub(crate) complete_at: Option<Instant>,
}

impl Head {
    /// Checks whether a watch can continue here in a cluster with this ID and revision. The revision must come from a linearizable
    /// read, or a member that is behind would look like a restore.
    pub(crate) fn continues_in(&self, cluster: HexId, revision: i64) -> Result<(), Break> {
        let (was, last) = (self.timeline.cluster_id, self.revision);
        match revision - last {
            _ if cluster != was => Err(Break::Fork(format!("the cluster ID changed from {was} to {cluster}"))),
            ..0 => Err(Break::Fork(format!("the revision went back from {last} to {revision}"))),
            BUMPED.. => Err(Break::Fork(format!(
                "the revision jumped from {last} to {revision}, as after a restore or a recovery"
            ))),
            behind => within_reach(behind),
        }
    }
}

fn within_reach(behind: i64) -> Result<(), Break> {
    if behind > FAR_BEHIND {
        Err(Break::Gap(format!(
            "the archiver is {behind} revisions behind, and fetching them would slow etcd down"
        )))
    } else {
        Ok(())
    }
}

/// Records consecutive revisions of one timeline, over any number of watches.
#[derive(Debug)]
pub(crate) struct Recorder {
    settings: Settings,
    timeline: TimelineId,
    /// Its `digest` is that of revision `after` until it closes.
    open: Segment,
    leases: BTreeMap<i64, i64>,
    bytes: usize,
    /// When the first revision of the open segment arrived.
    opened: Option<Instant>,
    marker_due: Instant,
    watch: WatchState,
}

/// The state of the current watch.
#[derive(Debug)]
struct WatchState {
    /// The watch starts at the last recorded revision, and that has not been compared yet.
    is_starting: bool,
    /// No put is expected for that comparison, so there may be nothing to wait for.
    expects_nothing: bool,
    /// Reads whose revision has not arrived.
    waiting: VecDeque<Read>,
    /// The latest read whose revision has arrived.
    proof: Option<Read>,
    /// When the watch last delivered, or had nothing to deliver.
    progressed: Instant,
}

impl WatchState {
    fn new(now: Instant, expects_nothing: bool) -> Self {
        Self {
            is_starting: true,
            expects_nothing,
            waiting: VecDeque::new(),
            proof: None,
            progressed: now,
        }
    }
}

impl Recorder {
    pub(crate) fn new(head: Head, settings: Settings, now: Instant) -> Self {
        Self {
            settings,
            timeline: head.timeline,
            open: empty(head),
            leases: BTreeMap::new(),
            bytes: 0,
            opened: None,
            marker_due: now + FIRST,
            watch: WatchState::new(now, false),
        }
    }

    /// The end of the last closed segment.
    pub(crate) fn head(&self) -> Head {
        Head {
            timeline: self.timeline,
            revision: self.open.after,
            digest: self.open.digest,
        }
    }

    /// Begins a watch at [`Self::head`], not after it: etcd accepts a watch at the compacted revision itself, but that revision may
    /// have lost events. The open segment must have been closed.
    pub(crate) fn begin(&mut self, first: Read) -> Result<(), Break> {
        // A compaction may have dropped a revision of deletions, and then nothing arrives for it.
        let digest = self.open.digest;
        let expects_nothing = digest.is_none_or(|digest| digest == self.head_digest(first.at, vec![]));
        self.watch = WatchState::new(first.at.instant, expects_nothing);
        // Revisions committed between two watches have already been delayed.
        if first.revision > self.open.after {
            self.hasten_marker(first.at.instant);
        }
        self.read(first)
    }

    /// Whether the watch is known to show the history of this timeline.
    pub(crate) fn is_verified(&self) -> bool {
        !self.watch.is_starting || self.watch.expects_nothing
    }

    /// The latest read whose revision has been recorded.
    pub(crate) fn proof(&self) -> Option<Read> {
        self.watch.proof
    }

    /// The memory of the open segment.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn arrive(&mut self, arrival: Arrival) -> Result<(), Break> {
        let (number, at) = (arrival.number, arrival.at);
        self.watch.progressed = at.instant;
        if self.watch.is_starting {
            if number == self.open.after {
                return self.verify(at, Some(arrival.events));
            }
            self.verify(at, None)?;
        }
        let expected = self.open.last() + 1;
        if number != expected {
            return Err(Break::Gap(format!("etcd sent revision {number} instead of {expected}")));
        }
        // The revision was committed after the proof's read was sent. Without a proof, it predates this watch.
        let is_recent = |proof: Read| at.instant.duration_since(proof.at.instant) <= LATE;
        let revision = Revision {
            number,
            arrived: at.stamp,
            catch_up: !self.watch.proof.is_some_and(is_recent),
            events: arrival.events,
        };
        self.bytes += revision.bytes();
        self.opened.get_or_insert(at.instant);
        self.open.revisions.push(revision);
        self.leases.extend(arrival.leases.iter().map(|it| (it.id, it.ttl)));
        self.prove();
        Ok(())
    }

    pub(crate) fn read(&mut self, read: Read) -> Result<(), Break> {
        within_reach(read.revision - self.open.last())?;
        if self.watch.waiting.is_empty() {
            self.watch.progressed = read.at.instant;
        }
        self.watch.waiting.push_back(read);
        self.prove();
        if self.watch.waiting.is_empty() || read.at.instant.duration_since(self.watch.progressed) <= STUCK {
            return Ok(());
        }
        let (last, seconds) = (self.open.last(), STUCK.as_secs());
        Err(Break::Member(format!(
            "the watch has been stuck at revision {last} for {seconds} s"
        )))
    }

    pub(crate) fn checkpoint(&mut self, checkpoint: Checkpoint) {
        if self.is_verified() && checkpoint.revision <= self.open.last() {
            self.open.checkpoints.push(checkpoint);
        }
    }

    pub(crate) fn is_full(&self) -> bool {
        self.bytes >= FULL
    }

    /// When the open segment is to be closed; none while it is empty.
    pub(crate) fn due(&self) -> Option<Instant> {
        let revisions = self.opened.map(|opened| opened + self.settings.interval);
        let has_content = revisions.is_some() || !self.open.marks.is_empty();
        has_content.then(|| revisions.map_or(self.marker_due, |due| due.min(self.marker_due)))
    }

    /// Closes the open segment, unless it is empty.
    pub(crate) fn close(&mut self, now: Instant) -> Option<Closed> {
        self.due()?;
        let digest = self.open.revisions.last().map(|last| self.digest(last));
        let head = Head {
            revision: self.open.last(),
            digest: digest.or(self.open.digest),
            timeline: self.timeline,
        };
        let mut segment = std::mem::replace(&mut self.open, empty(head));
        let leases = std::mem::take(&mut self.leases).into_iter();
        segment.leases = leases.map(|(id, ttl)| Lease { id, ttl }).collect();
        segment.digest = head.digest;
        (self.bytes, self.opened, self.marker_due) = (0, None, now + self.settings.marker_interval);
        Some(Closed {
            segment,
            complete_at: self.watch.proof.map(|proof| proof.at.instant),
        })
    }

    /// Makes the next segment close soon, even if it is only a marker.
    pub(crate) fn hasten_marker(&mut self, now: Instant) {
        self.marker_due = self.marker_due.min(now + FIRST);
    }

    /// Compares the first revision of a watch with the last recorded one. It has no `events` if etcd skipped it.
    fn verify(&mut self, at: Moment, events: Option<Vec<Event>>) -> Result<(), Break> {
        let was_seen = events.is_some();
        let found = self.head_digest(at, events.unwrap_or_default());
        match self.open.digest {
            Some(digest) if digest != found => {
                self.watch.expects_nothing = false;
                self.open.marks.clear();
                return Err(Break::Fork(format!(
                    "revision {} differs from the archived one, or the recipients have changed",
                    self.open.after
                )));
            }
            None if was_seen => {
                self.open.digest = Some(found);
                self.hasten_marker(at.instant);
            }
            _ => {}
        }
        self.watch.is_starting = false;
        self.prove();
        Ok(())
    }

    /// Turns the reads whose revision has arrived into marks.
    fn prove(&mut self) {
        while self.is_verified()
            && let Some(&read) = self.watch.waiting.front()
            && read.revision <= self.open.last()
        {
            self.watch.waiting.pop_front();
            self.watch.proof = Some(read);
            if read.revision >= self.open.after {
                self.open.marks.pop_if(|mark| mark.revision == read.revision);
                self.open.marks.push(Mark {
                    time: read.at.stamp,
                    revision: read.revision,
                });
            }
        }
    }

    fn head_digest(&self, at: Moment, events: Vec<Event>) -> RevisionDigest {
        self.digest(&Revision {
            number: self.open.after,
            arrived: at.stamp,
            catch_up: true,
            events,
        })
    }

    fn digest(&self, revision: &Revision) -> RevisionDigest {
        RevisionDigest::of(revision, &self.timeline, &self.settings.recipients)
    }
}

fn empty(head: Head) -> Segment {
    Segment {
        after: head.revision,
        digest: head.digest,
        ..Segment::default()
    }
}
