//! The notation of the golden scenarios.
//!
//! Seats are numbers. Members and clusters are short names in hexadecimal (`a1` is the first member
//! of seat 1, `b1` its second; `c1` is a cluster). Each line changes one observation:
//!
//! ```text
//! seat: 1                             the deciding seat; resets everything else
//! etcd: absent | blocked | lock fails some words | awaits a plan | awaits a plan, corrupt | runs
//! etcdutl: missing | present                                     in etcd's image
//! disk: hangs | works
//! hook: waits | answered | no
//! volume: empty | join a1@c1, wal a1@c1, wal seen, leftovers, tombstone a1@c1, once v9, corrupt before, unreadable
//! volume: …, snapshot for t                                      a snapshot was uploaded for the claim with that token
//! volume: …, foreign                                            another cluster's data, which can only seed a new one
//! volume: …, another's                                          it belongs to another seat or cluster
//! volume: …, token key                                           its cluster has its own key for login tokens
//! volume: …, claims c2                                           it has claimed the birth record for that cluster
//! volume: …, late entries                                       etcd added entries to its WAL after that claim
//! statefulset: wants 3 | missing | not mine | deleting          as read from the API server
//! watch: wants 3 | missing | not mine | deleting | unknown      according to the watch
//! order: 2 a2 first | none                                      a replacement order, in both the read and the watch
//! order read: none                                              in the read only
//! replicas: 3                                                   the StatefulSet's, only for messages
//! record: none | unclaimed | claimed c1 | formed c1, and: attested, by 0/v0, by 0/none, abandoned c1, from elsewhere,
//!         joins old-0 (an external member's URL), from some words (a snapshot), recover o1 (a request), after c1 (a predecessor),
//!         copied | unmarked (by its UID), checks store
//! store: empty | holds c1 | fails some words                    the listing of the cluster's own store
//! permissions: awaited | given                                  of a service account that is new to the volume
//! status: none | c1                                             the cluster ID in the EtcdCluster's status
//! published: none | a1 c1: 0 a0, 1 a1 | nothing                  the leader and the members in the EtcdCluster's status
//! unchanged: for 6s                                             the local etcd's members and leader have not changed
//! name: published | unpublished
//! pods: unknown                                                 the EndpointSlices; see `pod`
//! pods read: earlier | together                                 than everything else
//! pod 0: gone | a0@c1 leads | a0@c1 leader a2, learner, applied 5, ending, agent empty, agent data 7
//! volume: …, revision 5 / pod 0: foreign 5                      the last revision here, and in a peer's foreign data
//! pod 0: foreign 5, its own                                     it offers its own data for an adoption
//! too low: quota | transactions | none                          a limit that is too low for the external cluster
//! pod 0: …, agent cut off, learner number 2                    its agent has lost the API server; its join attempts
//! pod 0: …, holds c2, revision 5, starts | serves               the cluster of its data, and what its agent says of its etcd
//! voter: missed | heard                                         whether the leader receives nothing from a voter
//! pod 0: …, up 60                                               seconds since its agent started
//! pod 0: …, slow disk                                          its agent reports a slow disk
//! pod 0: …, of 3.6                                              its etcd has several learner slots instead of one
//! pod 0: …, goes back to 3.5                                    its cluster is being downgraded
//! database: 1000000000                                          the size of the peers' largest database
//! own: a1@c1 leads | a1@c1 leader a0, learner, applied 5 | silent | silent now | refused now
//! list: c1: 0 a0, 1 a1 learner, 2 a2 learner unstarted, other d9      fenced
//! own list: …                                                   not fenced
//! leaderless: for 6s                                            the local etcd has had no leader
//! outage: o1 | none                                             the name of that outage
//! refusal: some text | none
//! removal refused: now | no                                     the leader counts a member as disconnected
//! voters: for 20s                                               no voter is newer than that
//! elsewhere old-1: d1@c1 leads                                   the Status of the external member at that URL
//! versions: 3.5.21 there, 3.7.3 here | the same                  the external members' version, and this seat's
//! retires: yes | no                                             whether external members should be removed
//! clients: come | gone                                          whether Services send new clients
//! failed starts: 3 for 2s some text | none
//! first start: for 1s | for 1s, stalled | none                   this agent started etcd as a new learner
//! setback: claim some text | record some text | prune some text | archive some text | none
//! time: +5s | +5s, nothing read since | +60s, looking all the while
//! ```
//!
//! [`rollback`] has the lines about a rollback, [`deletion`] those about the pod's deletion, and [`difference`] those about other data.
//!
//! Every read also accepts `no answer`, `refused some words`, `unreadable some words`, and `unknown`
//! (never read).

mod deletion;
mod difference;
mod parse;
mod rollback;
mod show;

use std::collections::BTreeMap;
use std::time::Duration;

use muster_membership::*;
use parse::{
    clients, disk, endpoint, failed_starts, launcher, list, no_answer, number, peer, published, reading, record,
    setback, since, status, status_cluster, url, version_gap, workload,
};
pub(crate) use show::show;

/// The state of a scenario. The readings get their timestamps when a decision is made.
pub(crate) struct Scene {
    o: Observed,
    /// The time at which everything was read.
    read_at: Time,
    /// How many milliseconds earlier the pods were read.
    pods_age: u64,
    pub(crate) now: Time,
    pub(crate) memory: Memory,
}

const START: Time = Time(1_000_000);

/// The flag that a key stands for, and the word that sets it.
fn flag<'o>(o: &'o mut Observed, key: &str) -> Option<(&'o mut bool, &'static str)> {
    Some(match key {
        "voter" => (&mut o.misses_a_voter, "missed"),
        "disk" => (&mut o.disk_hangs, "hangs"),
        "etcdutl" => (&mut o.lacks_etcdutl, "missing"),
        "password" => (&mut o.lacks_password, "unusable"),
        "watched record" => (&mut o.record_overwritten, "overwritten"),
        "permissions" => (&mut o.awaits_permissions, "awaited"),
        "retires" => (&mut o.retires, "yes"),
        _ => return None,
    })
}

impl Scene {
    pub(crate) fn new() -> Self {
        Self {
            o: unknown(0),
            read_at: START,
            pods_age: 0,
            now: START,
            memory: Memory::default(),
        }
    }

    /// The observations with their timestamps.
    pub(crate) fn observed(&self) -> Observed {
        let mut o = self.o.clone();
        let at = self.read_at;
        stamp(&mut o.workload, at);
        stamp(&mut o.birth, at);
        stamp(&mut o.status_cluster, at);
        stamp(&mut o.published, at);
        stamp(&mut o.endpoint, at);
        stamp(&mut o.local, at);
        stamp(&mut o.list, at);
        if let Some((_, peers)) = &mut o.peers.seen {
            for peer in peers.values_mut() {
                stamp(&mut peer.etcd, at);
                stamp(&mut peer.agent, at);
            }
        }
        stamp(&mut o.peers, Time(at.0 - self.pods_age));
        o.elsewhere.values_mut().for_each(|etcd| stamp(etcd, at));
        o
    }

    /// Decides once a second until `end`, with the observations as the preceding input lines left them.
    fn poll_until(&mut self, end: Time) {
        while self.read_at < end {
            self.read_at = self.read_at.after(Duration::from_secs(1)).min(end);
            self.memory = muster_membership::decide(&self.observed(), &self.memory, self.read_at).memory;
        }
    }

    /// Applies one input line.
    pub(crate) fn change(&mut self, line: &str) -> Result<(), String> {
        let (key, value) = line.split_once(':').ok_or(format!("`{line}` is not `key: value`"))?;
        let value = value.trim();
        let o = &mut self.o;
        if let Some((flag, word)) = flag(o, key) {
            *flag = value == word;
            return Ok(());
        }
        match key {
            "seat" => {
                o.clone_from(&unknown(number(value)?));
                self.memory = Memory::default();
            }
            "etcd" => o.launcher = launcher(value)?,
            // "answered": the hook was released, but the container has not stopped yet.
            "hook" => {
                o.hook_waits = value == "waits";
                o.container_ends = ["waits", "answered"].contains(&value);
            }
            "volume" => o.disk = disk(value)?,
            "statefulset" => o.workload = reading(value, workload)?,
            "watch" => o.hint = (value != "unknown").then(|| workload(value)).transpose()?,
            "order" => (o.order, o.order_hinted) = (parse::order(value)?, value != "none"),
            "order read" => o.order = parse::order(value)?,
            "replicas" => o.replicas = Some(number(value)?),
            "leaderless" => o.leaderless_since = Some(since(value, self.now)?),
            "outage" => o.outage = (value != "none").then(|| value.to_owned()),
            "store" => o.own_store = parse::store_listing(value)?,
            "voters" => o.voters_since = Some(since(value, self.now)?),
            "unchanged" => o.view_since = Some(since(value, self.now)?),
            "published" => o.published = reading(value, published)?,
            "record" => o.birth = reading(value, record)?,
            "status" => o.status_cluster = reading(value, status_cluster)?,
            "name" => o.endpoint = reading(value, endpoint)?,
            "pods" => o.peers = reading(value, |_| Ok(BTreeMap::new()))?,
            "pods read" => self.pods_age = u64::from(value == "earlier"),
            "database" => o.database = number(value)?,
            "own" if value == "silent" => o.local = no_answer(),
            "own" if value == "silent now" => o.local.fail(self.now, Unread::Silent),
            "own" if value == "refused now" => o.local.fail(self.now, Unread::Refused("invalid auth token".into())),
            "own" => o.local = reading(value, status)?,
            "listed at" => o.listed_at = (value != "unchanged").then(|| value.to_owned()),
            "list" => o.list = reading(value, list)?,
            "own list" => (o.local_list, o.local_list_index) = (Some(list(value)?), Some(100)),
            "rollback" | "progress" => rollback::change(o, key, value)?,
            _ if deletion::KEYS.contains(&key) => deletion::change(o, key, value, self.now)?,
            "differs" | "repair" => difference::change(o, key, value, self.now)?,
            "refusal" => o.refusal = (value != "none").then(|| value.to_owned()),
            "removal refused" => o.removal_refused_at = (value == "now").then_some(self.now),
            "clients" => o.drained = clients(value)?,
            "failed starts" => o.failed_starts = failed_starts(value, self.now)?,
            "first start" => o.first_start = parse::first_start(value, self.now)?,
            "setback" => o.setback = setback(value)?,
            "versions" => o.version_gap = version_gap(value),
            "too low" => o.limit_gap = parse::limit_gap(value),
            "time" => self.pass(value)?,
            _ if key.starts_with("elsewhere ") => {
                o.elsewhere
                    .insert(key.replace("elsewhere ", ""), reading(value, status)?);
            }
            _ => {
                let seat = key
                    .strip_prefix("pod ")
                    .ok_or_else(|| format!("`{key}` is no key of the notation"))?;
                self.change_pod(Seat(number(seat)?), value)?;
            }
        }
        Ok(())
    }

    fn change_pod(&mut self, seat: Seat, value: &str) -> Result<(), String> {
        let seen = self.o.peers.seen.take();
        let mut peers = seen.map(|(_, peers)| peers).unwrap_or_default();
        if value == "gone" {
            peers.remove(&seat);
        } else {
            peers.insert(seat, peer(value)?);
        }
        self.o.peers = Reading::saw(START, peers);
        Ok(())
    }

    /// Lets time pass.
    fn pass(&mut self, value: &str) -> Result<(), String> {
        let (by, rest) = value.split_once('s').ok_or("time: +5s")?;
        self.now = self.now.after(Duration::from_secs(number(by.trim_start_matches('+'))?));
        match rest {
            "" => self.read_at = self.now,
            ", nothing read since" => {}
            ", looking all the while" => self.poll_until(self.now),
            _ => return Err(format!("`{rest}`: nothing read since, or looking all the while")),
        }
        Ok(())
    }
}

fn unknown(seat: u32) -> Observed {
    let me = Me {
        seat: Seat(seat),
        name: format!("c-{seat}"),
        peer_url: url(Some(Seat(seat)), 0),
        volume: format!("v{seat}"),
    };
    Observed::nothing_yet(me, "t".into())
}

/// Sets a reading's timestamps to `at`.
fn stamp<T>(reading: &mut Reading<T>, at: Time) {
    if let Some((time, _)) = &mut reading.seen {
        *time = at;
    }
    if let Some((time, _)) = &mut reading.failed {
        *time = at;
    }
}
