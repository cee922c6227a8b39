//! Generates arbitrary observations. Most are consistent enough to reach deep decisions, but none is fully consistent.
//!
//! They are decoded from bytes, which proptest generates and shrinks. The byte 0 always means the simplest choice.

mod blinded;
mod memory;
mod orders;
mod peers;
mod turns;

use std::collections::BTreeMap;

pub(crate) use blinded::{blinded, silenced};
pub(crate) use memory::memory;
use muster_membership::*;
use proptest::prelude::*;

pub(crate) const NOW: Time = Time(100_000_000);
const OURS: ClusterId = ClusterId(0xc1);

/// A source of choices.
struct Choices<'a> {
    /// Makes anomalies rare, so that decisions behind many conditions are reached too.
    tidy: bool,
    /// There is no cluster yet.
    young: bool,
    bytes: std::iter::Copied<std::slice::Iter<'a, u8>>,
}

impl Choices<'_> {
    fn byte(&mut self) -> u8 {
        self.bytes.next().unwrap_or(0)
    }

    fn up_to(&mut self, n: u8) -> u8 {
        self.byte() % n
    }

    /// True once in `n` times.
    fn rarely(&mut self, n: u8) -> bool {
        let byte = self.byte();
        if self.tidy && n >= 8 {
            byte == 255
        } else {
            byte % n == n - 1
        }
    }

    fn cluster(&mut self) -> ClusterId {
        if self.rarely(16) { ClusterId(0xc2) } else { OURS }
    }

    /// The first member of a seat, or its second.
    fn member_of(&mut self, seat: u32) -> MemberId {
        MemberId(u64::from(seat) * 16 + u64::from(self.rarely(12)))
    }

    fn member(&mut self) -> MemberId {
        let seat = self.up_to(5);
        self.member_of(seat.into())
    }

    fn identity_of(&mut self, seat: u32) -> Identity {
        Identity {
            member: self.member_of(seat),
            cluster: self.cluster(),
        }
    }

    /// The time of a read: mostly recent, sometimes exactly at the limit of freshness.
    fn at(&mut self) -> Time {
        let choice = self.up_to(16);
        let age = match choice {
            _ if self.tidy => 200 * u64::from(choice),
            15 => 5_000,
            14 => 5_001,
            13 => 5_001 + 1_000 * u64::from(self.byte()),
            n => u64::from(n) * 300,
        };
        Time(NOW.0 - age)
    }

    fn unread(&mut self) -> Unread {
        match self.up_to(4) {
            3 => Unread::Refused("it is forbidden".into()),
            2 => Unread::Unreadable("a value is damaged".into()),
            _ => Unread::Silent,
        }
    }

    fn reading<T>(&mut self, value: impl FnOnce(&mut Self) -> T) -> Reading<T> {
        let seen = if self.rarely(24) {
            None
        } else {
            Some((self.at(), value(self)))
        };
        let failed = self.rarely(20).then(|| (self.at(), self.unread()));
        Reading { seen, failed }
    }

    fn workload(&mut self) -> Workload {
        match self.up_to(16) {
            15 => Workload::Missing,
            14 => Workload::NotMine,
            13 => Workload::Deleting,
            n => Workload::Wants(Wanted(u32::from((n + 3) % 6))),
        }
    }

    fn published(&mut self) -> Published {
        Published {
            version: "7".into(),
            leader: (!self.rarely(4)).then(|| format!("c-{}", self.up_to(5))),
            list: (!self.rarely(4)).then(|| self.list()),
        }
    }

    fn birth(&mut self, seat: u32) -> Option<Birth> {
        if self.rarely(12) {
            return None;
        }
        let phase = match self.up_to(6) {
            _ if self.young => BirthPhase::Unclaimed,
            5 => BirthPhase::Claimed,
            4 => BirthPhase::Unclaimed,
            _ => BirthPhase::Formed,
        };
        let founder = match self.up_to(6) {
            5 => Some((Seat(0), Some("once"))),
            4 => Some((Seat(0), None)),
            3 => Some((Seat(seat), Some("v"))),
            2 => Some((Seat(u32::from(self.up_to(3))), Some("other"))),
            _ => None,
        };
        Some(Birth {
            phase,
            no_older_volumes: self.rarely(2),
            founder: founder.map(|(seat, volume)| ("t".to_owned(), seat, volume.map(str::to_owned))),
            cluster: (!self.rarely(16)).then(|| self.cluster()),
            abandoned: self.rarely(16).then(|| self.cluster()),
            of_here: !self.rarely(4),
            snapshot: self.rarely(4).then(|| "a backup".into()),
            recover: self.rarely(2).then(|| "now".into()),
            predecessors: (0..self.up_to(3)).map(|_| self.cluster()).collect(),
            begun: self.rarely(2),
            adopts: self.rarely(8),
            joins: if self.rarely(6) {
                vec!["http://old:2379".into()]
            } else {
                vec![]
            },
            ..Birth::default()
        })
    }

    fn list(&mut self) -> MemberList {
        let mut list = MemberList {
            cluster: self.cluster(),
            members: BTreeMap::new(),
        };
        for seat in 0..5u32 {
            let entries = match self.up_to(8) {
                7 => 2,
                6 | 5 => 0,
                _ => 1,
            };
            for _ in 0..entries {
                let member = Member {
                    seat: (!self.rarely(24)).then_some(Seat(seat)),
                    name: if self.rarely(6) {
                        String::new()
                    } else {
                        format!("c-{seat}")
                    },
                    peer_urls: vec![format!("http://c-{seat}.c-peer:2380")],
                    learner: self.rarely(5),
                };
                list.members.insert(self.member_of(seat), member);
            }
        }
        list
    }

    fn disk(&mut self, seat: u32) -> Disk {
        let wal = self.rarely(2).then(|| self.identity_of(seat));
        Disk {
            wal,
            join: self.rarely(3).then(|| self.identity_of(seat)),
            wal_seen: wal.is_some() != self.rarely(8),
            leftovers: self.rarely(8),
            nameless: self.rarely(4),
            tombstone: self.rarely(8).then(|| self.identity_of(seat)),
            former_name: self.rarely(3).then(|| "once".into()),
            corrupt_before: self.rarely(4),
            foreign: self.rarely(12),
            revision: 0,
            late_entries: false,
            rollback: RollbackNotes::default(),
            of_another: self.rarely(4),
            own_token_key: false,
            claimed: self.rarely(3).then(|| self.cluster()),
            snapshot: self.rarely(2).then(|| "t".into()),
            unreadable: self.rarely(40).then(|| "the volume cannot be read".into()),
        }
    }

    fn since(&mut self) -> Time {
        Time(NOW.0 - 1_000 * u64::from(self.byte()) * u64::from(self.up_to(4)))
    }
}

/// Gives the volume the claim for a recovery from its data.
fn recovering(c: &mut Choices<'_>, o: &mut Observed) {
    let Some(wal) = o.disk.wal else { return };
    o.disk.claimed = Some(ClusterId(0xc3));
    if let Some((_, Some(birth))) = &mut o.birth.seen {
        birth.phase = BirthPhase::Claimed;
        birth.founder = Some(("t".into(), o.me.seat, Some("v".into())));
        (birth.predecessors, birth.cluster) = (vec![wal.cluster], o.disk.claimed);
    }
    if !c.rarely(4) {
        o.list.fail(NOW, Unread::Silent);
    }
    o.disk.late_entries = c.rarely(8);
}

fn bytes(words: usize) -> impl Strategy<Value = Vec<u8>> {
    let words = proptest::collection::vec(any::<u64>(), words);
    words.prop_map(|words| words.iter().flat_map(|word| word.to_le_bytes()).collect())
}

/// Any observations of one agent.
pub(crate) fn observed() -> impl Strategy<Value = Observed> {
    bytes(72).prop_map(|bytes| decode_observed(&bytes))
}

fn me(seat: u32) -> Me {
    Me {
        seat: Seat(seat),
        name: format!("c-{seat}"),
        peer_url: format!("http://c-{seat}.c-peer:2380"),
        volume: "v".into(),
    }
}

fn decode_observed(bytes: &[u8]) -> Observed {
    let c = &mut Choices {
        tidy: bytes[0].is_multiple_of(2),
        young: bytes[0] % 8 == 6,
        bytes: bytes[1..].iter().copied(),
    };
    let seat = u32::from(c.up_to(5).min(c.up_to(5)));
    let leader = MemberId(u64::from(c.up_to(5)) * 16);
    let hook_waits = c.rarely(6);
    let mut o = Observed {
        listed_at: c.rarely(4).then(|| format!("https://c-{seat}.c-peer:2385")),
        hook_waits,
        container_ends: hook_waits || c.rarely(6),
        disk: c.disk(seat),
        launcher: launcher(c),
        workload: c.reading(Choices::workload),
        hint: (!c.rarely(8)).then(|| c.workload()),
        replicas: c.rarely(2).then(|| c.up_to(6).into()),
        leaderless_since: c.rarely(2).then(|| c.since()),
        outage: c
            .rarely(2)
            .then(|| if c.rarely(4) { "before".into() } else { "now".into() }),
        birth: c.reading(|c| c.birth(seat)),
        status_cluster: c.reading(|c| c.rarely(4).then(|| c.cluster())),
        endpoint: c.reading(|c| {
            if c.rarely(10) {
                Endpoint::Unpublished
            } else {
                Endpoint::Published
            }
        }),
        local: c.reading(|c| c.status(seat, leader)),
        local_list: (!c.rarely(8)).then(|| c.list()),
        list: c.reading(Choices::list),
        voters_since: (!c.rarely(4)).then(|| Time(NOW.0 - 1_000 * u64::from(60 - c.up_to(50)))),
        view_since: c.rarely(2).then(|| c.since()),
        published: c.reading(|c| (!c.rarely(8)).then(|| c.published())),
        refusal: c.rarely(2).then(|| "etcdserver: unhealthy cluster".into()),
        drained: !c.rarely(3),
        failed_starts: c.rarely(3).then(|| FailedStarts {
            error: "no such flag".into(),
            count: u32::from(c.up_to(9)),
            last: c.since(),
        }),
        setback: c.rarely(3).then(|| (Action::MarkFormed, "forbidden".into())),
        peers: c.reading(|c| c.peers(seat, leader)),
        retires: c.rarely(4),
        database: u64::from(c.up_to(9)) << 27,
        misses_a_voter: false,
        disk_hangs: bytes.last().is_some_and(|byte| byte % 8 == 4),
        lacks_password: bytes.last().is_some_and(|byte| byte % 8 == 6),
        awaits_permissions: false,
        own_store: None,
        record_overwritten: bytes.last().is_some_and(|byte| byte % 8 == 5),
        lacks_etcdutl: bytes.last().is_some_and(|byte| byte % 8 == 7),
        ..Observed::nothing_yet(me(seat), "t".into())
    };
    defects(c, &mut o);
    c.order(&mut o);
    c.stopping(&mut o);
    match bytes[0] % 16 {
        3 => c.seeking_turn(&mut o),
        4 => leaving(c, &mut o),
        5 => founding(c, &mut o),
        9 => c.healing(&mut o),
        12 => recovering(c, &mut o),
        _ => {}
    }
    o
}

fn launcher(c: &mut Choices<'_>) -> Launcher {
    match c.up_to(16) {
        15 => Launcher::Absent,
        14 => Launcher::Blocked,
        13 => Launcher::AwaitingPlan { corrupt: true },
        12 => Launcher::LockFails { why: "no".into() },
        n if n % 2 == 0 => Launcher::AwaitingPlan { corrupt: false },
        _ => Launcher::Running,
    }
}

/// Makes the seat the first one, with an empty volume and a fresh birth record. It would rarely hold the bootstrap claim by chance.
fn founding(c: &mut Choices<'_>, o: &mut Observed) {
    o.me = me(0);
    o.disk = Disk::default();
    o.launcher = Launcher::AwaitingPlan { corrupt: false };
    o.birth = Reading::saw(NOW, c.birth(0));
}

/// Adds the inputs of the workarounds for etcd's defects.
fn defects(c: &mut Choices<'_>, o: &mut Observed) {
    o.first_start = c.rarely(2).then(|| FirstStart {
        at: Time(NOW.0 - 20 * u64::from(c.byte())),
        stalled: !c.rarely(3),
    });
    o.removal_refused_at = c.rarely(2).then(|| Time(NOW.0 - 50 * u64::from(c.byte())));
}

/// Makes the seat a voter, of at most five, that is about to leave. That needs too many conditions to arise by chance.
fn leaving(c: &mut Choices<'_>, o: &mut Observed) {
    let (seats, wanted) = (3 + u32::from(c.up_to(3)), 1 + u32::from(c.up_to(3)));
    let leader = MemberId(0);
    let status = |seat: u32| EtcdStatus {
        identity: Identity {
            member: MemberId(u64::from(seat) * 16),
            cluster: OURS,
        },
        leader: Some(leader),
        learner: false,
        applied: 9_000,
    };
    let member = |seat: u32| {
        let member = Member {
            seat: Some(Seat(seat)),
            name: format!("c-{seat}"),
            peer_urls: vec![format!("http://c-{seat}.c-peer:2380")],
            learner: false,
        };
        (MemberId(u64::from(seat) * 16), member)
    };
    let mine = seats - 1 - u32::from(c.rarely(4));
    let list = MemberList {
        cluster: OURS,
        members: (0..seats).map(member).collect(),
    };
    o.me.seat = Seat(mine);
    o.me.name = format!("c-{mine}");
    o.launcher = Launcher::Running;
    o.workload = Reading::saw(NOW, Workload::Wants(Wanted(wanted)));
    o.hint = Some(Workload::Wants(Wanted(wanted)));
    o.local = Reading::saw(NOW, status(mine));
    o.local_list = Some(list.clone());
    o.list = Reading::saw(NOW, list);
    let peer = |seat: u32, answers: bool| {
        let mut peer = Peer::default();
        if answers {
            peer.etcd = Reading::saw(NOW, status(seat));
        }
        (Seat(seat), peer)
    };
    let others = (0..seats).filter(|seat| *seat != mine);
    o.peers = Reading::saw(NOW, others.map(|seat| peer(seat, !c.rarely(5))).collect());
}

/// Gives the seat data that must start: its pod is not terminating, and either the peers list its member or none
/// responds.
pub(crate) fn with_data(mut o: Observed, peers_answer: bool) -> Observed {
    let member = MemberId(u64::from(o.me.seat.0) * 16);
    let wal = *o.disk.wal.get_or_insert(Identity { member, cluster: OURS });
    o.disk.tombstone = o.disk.tombstone.filter(|gone| *gone != wal);
    o.disk.unreadable = None;
    // A volume with the claim for another cluster would bootstrap that instead.
    (o.disk.claimed, o.disk.foreign) = (None, false);
    if let Some((_, Some(birth))) = &mut o.birth.seen {
        birth.predecessors.clear();
        // Invariant 1 takes precedence, so the seat would first wait for the others' reports.
        birth.cluster = birth.cluster.and(Some(wal.cluster));
    }
    o.hook_waits = false;
    o.container_ends = false;
    o.launcher = Launcher::AwaitingPlan { corrupt: false };
    match &mut o.list.seen {
        Some((_, list)) if peers_answer => {
            let me = Member {
                seat: Some(o.me.seat),
                name: o.me.name.clone(),
                peer_urls: vec![o.me.peer_url.clone()],
                learner: false,
            };
            list.cluster = wal.cluster;
            list.members.insert(wal.member, me);
            o.list = Reading::saw(NOW, list.clone());
        }
        _ => {
            o.list.fail(NOW, Unread::Silent);
            // The pods are read together with the list.
            if o.peers.fresh(NOW).is_none() {
                o.peers.fail(NOW, Unread::Silent);
            }
            // Data without a recorded owner would need confirmation that it is not a copy.
            o.disk.nameless = false;
        }
    }
    o
}

fn settle<T: Clone>(mine: &mut Reading<T>, answer: &Reading<T>, now: Time, fails: bool) {
    match &answer.seen {
        Some((_, value)) if !fails => *mine = Reading::saw(now, value.clone()),
        _ => mine.fail(now, Unread::Silent),
    }
}

/// Serves one read from `answer`, or lets it fail.
pub(crate) fn answer(o: &mut Observed, answer: &Observed, need: Need, now: Time, fails: bool) {
    match need {
        Need::Workload => settle(&mut o.workload, &answer.workload, now, fails),
        Need::Birth => settle(&mut o.birth, &answer.birth, now, fails),
        Need::StatusCluster => settle(&mut o.status_cluster, &answer.status_cluster, now, fails),
        Need::Published => settle(&mut o.published, &answer.published, now, fails),
        Need::List(_) => settle(&mut o.list, &answer.list, now, fails),
        Need::Peers => {
            settle(&mut o.endpoint, &answer.endpoint, now, fails);
            settle(&mut o.peers, &answer.peers, now, fails);
            if let Some((_, peers)) = &mut o.peers.seen {
                for peer in peers.values_mut() {
                    let (etcd, agent) = (peer.etcd.clone(), peer.agent.clone());
                    settle(&mut peer.etcd, &etcd, now, fails);
                    settle(&mut peer.agent, &agent, now, fails);
                }
            }
        }
    }
}

/// The agent polls the local etcd before every decision.
pub(crate) fn refresh_own(o: &mut Observed, now: Time) {
    if let Some((time, _)) = &mut o.local.seen {
        *time = now;
    }
}

/// Sets the times of all readings.
pub(crate) fn retime(o: &mut Observed, times: &[u64]) {
    fn set<T>(reading: &mut Reading<T>, seen: u64, failed: u64) {
        if let Some((time, _)) = &mut reading.seen {
            *time = Time(seen);
        }
        if let Some((time, _)) = &mut reading.failed {
            *time = Time(failed);
        }
    }
    set(&mut o.workload, times[0], times[1]);
    set(&mut o.birth, times[2], times[3]);
    set(&mut o.endpoint, times[3], times[4]);
    set(&mut o.peers, times[4], times[5]);
    set(&mut o.local, times[5], times[6]);
    set(&mut o.list, times[6], times[7]);
}
