//! The notation of the golden scenarios.
//!
//! Seats are numbers, members and clusters are short names in hexadecimal (`a1` is the first member
//! of seat 1, `b1` its second; `c1` is a cluster). One line changes one thing:
//!
//! ```text
//! seat: 1                             whose agent decides; forgets everything else
//! etcd: absent | blocked | lock fails some words | awaits a plan | awaits a plan, corrupt | runs
//! etcdutl: missing | present                                     in etcd's image
//! hook: waits | answered | no
//! volume: empty | join a1@c1, wal a1@c1, wal seen, leftovers, tombstone a1@c1, once v9, corrupt before, unreadable
//! volume: …, snapshot for t                                      a snapshot was handed in under the claim of that token
//! volume: …, foreign                                            its data came from elsewhere, and may only begin a cluster
//! volume: …, another's                                          it belongs to another seat or cluster
//! volume: …, claims c2                                           it has claimed to found that cluster
//! statefulset: wants 3 | missing | not mine | deleting          as read from the API server
//! watch: wants 3 | missing | not mine | deleting | unknown      as the watch told
//! order: 2 a2 first | none                                      to replace that seat's member; read, and told by the watch
//! order read: none                                              the read alone
//! replicas: 3                                                   the StatefulSet's, for sentences only
//! record: none | unclaimed | claimed c1 | formed c1, and: attested, by 0/v0, by 0/none, abandoned c1, from elsewhere,
//!         joins old-0 (the URL of a member elsewhere), from some words (a snapshot), recover o1 (by order), after c1 (by such an order)
//! status: none | c1                                             the cluster ID in the EtcdCluster's status
//! published: none | a1 c1: 0 a0, 1 a1 | nothing                  the leader and the members in the EtcdCluster's status
//! unchanged: for 6s                                             the local etcd's members and leader, since then
//! name: published | unpublished
//! pods: unknown                                                 the EndpointSlices; see `pod`
//! pod 0: gone | a0@c1 leads | a0@c1 leader a2, learner, applied 5, ending, agent empty, agent data 7
//! volume: …, revision 5 / pod 0: foreign 5                      the last revision in such data, here and at another seat
//! too low: quota | transactions | none                          a limit of the seats, beside the cluster that they join
//! pod 0: …, agent cut off, learner number 2                    its agent has no API server; learners of the seat so far
//! pod 0: …, up 60                                               seconds since its agent started
//! pod 0: …, of 3.6                                              its etcd has places for several learners (else one)
//! pod 0: …, goes back to 3.5                                    its cluster is being downgraded
//! database: 1000000000                                          bytes of the largest database of the others
//! own: a1@c1 leads | a1@c1 leader a0, learner, applied 5 | silent | silent now
//! list: c1: 0 a0, 1 a1 learner, 2 a2 learner unstarted, other d9      fenced
//! own list: …                                                   not fenced
//! leaderless: for 6s                                            the local etcd knows no leader, since then
//! outage: o1 | none                                             the name of that time
//! refusal: some text | none
//! removal refused: now | no                                     the leader counts a member as disconnected
//! voters: for 20s                                               none is new since then
//! elsewhere old-1: d1@c1 leads                                   the Status of an etcd that runs elsewhere, at that URL
//! versions: 3.5.21 there, 3.7.3 here | the same                  what etcds elsewhere run, and this seat would
//! retires: yes | no                                             whether members elsewhere are to be removed
//! clients: come | gone                                          whether Services send new ones
//! failed starts: 3 for 2s some text | none
//! first start: for 1s | for 1s, stalled | none                   this agent started etcd as a new learner
//! setback: claim some text | record some text | prune some text | archive some text | none
//! time: +5s | +5s, nothing read since | +60s, looking all the while
//! ```
//!
//! [`rollback`] has the lines about a rollback.
//!
//! For everything that is read: `no answer`, `refused some words`, `unreadable some words`, and `unknown`
//! (never asked).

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

/// The observation, apart from its times; those are set when a decision is made.
pub(crate) struct Scene {
    o: Observed,
    /// The time at which everything was read.
    read_at: Time,
    pub(crate) now: Time,
    pub(crate) memory: Memory,
}

const START: Time = Time(1_000_000);

impl Scene {
    pub(crate) fn new() -> Self {
        Self {
            o: unknown(0),
            read_at: START,
            now: START,
            memory: Memory::default(),
        }
    }

    /// The observation with its times.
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
        stamp(&mut o.peers, at);
        o.elsewhere.values_mut().for_each(|etcd| stamp(etcd, at));
        o
    }

    /// Looks every second until `end`, at what there was before the other lines of this block.
    fn look_until(&mut self, end: Time) {
        while self.read_at < end {
            self.read_at = self.read_at.after(Duration::from_secs(1)).min(end);
            self.memory = muster_membership::decide(&self.observed(), &self.memory, self.read_at).memory;
        }
    }

    /// Carries out one line of input.
    pub(crate) fn change(&mut self, line: &str) -> Result<(), String> {
        let (key, value) = line
            .split_once(':')
            .ok_or_else(|| format!("`{line}` is not `key: value`"))?;
        let value = value.trim();
        let o = &mut self.o;
        match key {
            "seat" => {
                o.clone_from(&unknown(number(value)?));
                self.memory = Memory::default();
            }
            "etcd" => o.launcher = launcher(value)?,
            // "answered": the container has not ended yet.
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
            "etcdutl" => o.lacks_etcdutl = value == "missing",
            "retires" => o.retires = value == "yes",
            "voters" => o.voters_since = Some(since(value, self.now)?),
            "unchanged" => o.view_since = Some(since(value, self.now)?),
            "published" => o.published = reading(value, published)?,
            "record" => o.birth = reading(value, record)?,
            "status" => o.status_cluster = reading(value, status_cluster)?,
            "name" => o.endpoint = reading(value, endpoint)?,
            "pods" => o.peers = reading(value, |_| Ok(BTreeMap::new()))?,
            "database" => o.database = number(value)?,
            "own" => match value {
                "silent" => o.local = no_answer(),
                "silent now" => o.local.fail(self.now, Unread::Silent),
                _ => o.local = reading(value, status)?,
            },
            "listed at" => o.listed_at = (value != "unchanged").then(|| value.to_owned()),
            "list" => o.list = reading(value, list)?,
            "own list" => (o.local_list, o.local_list_index) = (Some(list(value)?), Some(100)),
            "rollback" | "progress" => rollback::change(o, key, value)?,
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
                let url = key.trim_start_matches("elsewhere ").to_owned();
                o.elsewhere.insert(url, reading(value, status)?);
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
            ", looking all the while" => self.look_until(self.now),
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

/// Sets the times of a reading to those of the last reads.
fn stamp<T>(reading: &mut Reading<T>, at: Time) {
    if let Some((time, _)) = &mut reading.seen {
        *time = at;
    }
    if let Some((time, _)) = &mut reading.failed {
        *time = at;
    }
}
