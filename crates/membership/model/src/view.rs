//! A view: the part of the state that one agent's decision depends on, and its translation to the core's types.

use std::collections::BTreeMap;

use muster_membership as core;
use muster_membership::{
    AgentReport, Birth, BirthPhase, ClusterId, Disk, Endpoint, EtcdStatus, FirstStart, Identity, Launcher, Me, Member,
    MemberId, MemberList, Need, Observed, Peer, Reading, Time, Unread, Wanted, Workload,
};

use crate::etcd;
use crate::intern::Pools;
use crate::state::{ApiRead, Config, Id, Order, Places, Pod, Record, SEATS, State};
use crate::time::{LONG_AGO, NOW};

/// A member's response to Status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Status {
    pub(crate) id: Id,
    pub(crate) leader: Option<Id>,
    pub(crate) learner: bool,
    pub(crate) caught_up: bool,
}

/// Another seat, as this agent sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Other {
    pub(crate) ending: bool,
    pub(crate) etcd: Option<Status>,
    pub(crate) has_data: Option<bool>,
    /// True if its agent cannot reach the API server.
    pub(crate) cut_off: bool,
    pub(crate) several: bool,
    /// Its place among the pods that stop in turn.
    pub(crate) turn: Option<core::Turn>,
}

/// Everything that one decision depends on.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct View {
    pub(crate) seat: usize,
    pub(crate) hook_waits: bool,
    pub(crate) is_deleted: bool,
    pub(crate) running: bool,
    pub(crate) first_start: bool,
    pub(crate) removal_refused: bool,
    pub(crate) wal: Option<Id>,
    pub(crate) join: Option<Id>,
    pub(crate) tombstone: Option<Id>,
    pub(crate) wal_seen: bool,
    pub(crate) leftovers: bool,
    pub(crate) corrupt: bool,
    pub(crate) corrupt_before: bool,
    pub(crate) founder: bool,
    /// True if the record names this volume by its former ID.
    pub(crate) gave_back: bool,
    pub(crate) memory: u32,
    /// The read of the API server; `None` if it failed.
    pub(crate) api: Option<ApiRead>,
    /// The number of wanted seats, and whether the StatefulSet is being deleted, according to the watch.
    pub(crate) hint: Option<(u8, bool)>,
    pub(crate) order_hinted: bool,
    pub(crate) status_cluster: u8,
    pub(crate) claims: u8,
    pub(crate) cluster: u8,
    pub(crate) others: [Option<Other>; SEATS],
    pub(crate) local: Option<Status>,
    pub(crate) local_list: u32,
    pub(crate) list: Option<u32>,
    pub(crate) new_voter: bool,
    pub(crate) places: Places,
}

fn status(s: &State, pools: &Pools, working: Option<Id>, seat: usize) -> Option<Status> {
    let id = s.seats[seat]
        .wal
        .filter(|_| s.seats[seat].running && !s.seats[seat].stalled)?;
    let entry = etcd::entry(pools.configs.get(s.seats[seat].view), id).copied();
    Some(Status {
        id,
        leader: etcd::known_leader(s, working, seat),
        learner: entry.is_some_and(|e| e.learner),
        caught_up: entry.is_none_or(|e| !e.learner) || s.caught_up & id.bit() != 0,
    })
}

impl View {
    /// The view of seat `i`'s agent.
    #[must_use]
    pub fn of(s: &State, pools: &Pools, i: usize) -> Self {
        let me = &s.seats[i];
        let working = etcd::working_leader(s, pools);
        let api = me.read.or(s.api(i));
        let mut others = [None; SEATS];
        for (j, other) in others.iter_mut().enumerate() {
            let seat = &s.seats[j];
            let down = s.healing.node_down && j == usize::from(s.healing.seat);
            if j == i || (seat.pod == Pod::Gone && !down) || !s.api_answers(i) {
                continue;
            }
            let reached = s.linked(i, j) && !down;
            *other = Some(Other {
                ending: seat.pod == Pod::Ending,
                etcd: status(s, pools, working, j).filter(|_| reached),
                has_data: reached.then_some(seat.wal.is_some() || seat.join.is_some()),
                cut_off: !s.api_answers(j),
                several: seat.several,
                turn: pools.memories.get(seat.memory).turn,
            });
        }
        Self {
            seat: i,
            hook_waits: me.hook_waits(),
            is_deleted: me.pod == Pod::Ending,
            running: me.running,
            first_start: me.first_start,
            removal_refused: me.removal_refused,
            wal: me.wal,
            join: me.join,
            tombstone: me.tombstone,
            wal_seen: me.wal_seen,
            leftovers: me.leftovers,
            corrupt: me.corrupt,
            corrupt_before: me.corrupt_before,
            founder: match api.map(|api| api.record) {
                Some(Record::Claimed(claim)) => me.claim == claim,
                Some(Record::Formed { claim, founder_known }) => founder_known && me.claim == claim,
                _ => false,
            },
            gave_back: matches!(api.map(|api| api.record), Some(Record::Claimed(claim)) if me.gave_back == claim),
            memory: me.memory,
            api,
            hint: s.api(i).map(|api| (api.wanted, api.deleting)),
            order_hinted: s.api_answers(i) && s.healing.order.is_some(),
            status_cluster: if s.published { s.cluster } else { 0 },
            claims: s.claims,
            cluster: s.cluster,
            others,
            local: status(s, pools, working, i),
            local_list: if me.running { me.view } else { 0 },
            new_voter: s.new_voter,
            places: s.places,
            list: etcd::can_read(s, pools, working, i).then_some(s.config),
        }
    }

    /// The view in the core's types, before any requested read.
    pub(crate) fn observed(&self, pools: &Pools) -> Observed {
        Observed {
            difference: None,
            repair: muster_membership::Repair::Allowed,
            listed_at: None,
            me: self.me(),
            hook_waits: self.hook_waits,
            // In the model, the container stops in the same move that releases the hook.
            container_ends: self.hook_waits,
            disk: self.disk(),
            launcher: if self.running {
                Launcher::Running
            } else {
                Launcher::AwaitingPlan { corrupt: self.corrupt }
            },
            workload: Reading::default(),
            hint: self.hint.map(|(wanted, deleting)| workload(wanted, deleting)),
            order: None,
            order_hinted: self.order_hinted,
            rollback_hinted: false,
            local_list_index: None,
            replicas: None,
            leaderless_since: None,
            outage: None,
            birth: Reading::default(),
            status_cluster: Reading::default(),
            published: Reading::default(),
            view_since: None,
            voters_since: Some(if self.new_voter { NOW } else { Time(1) }),
            endpoint: Reading::default(),
            peers: Reading::default(),
            elsewhere: BTreeMap::new(),
            version_gap: None,
            limit_gap: None,
            disk_hangs: false,
            lacks_etcdutl: false,
            lacks_password: false,
            record_overwritten: false,
            awaits_permissions: false,
            own_store: None,
            deletion: self.deletion(pools),
            restart: None,
            awaits_rollout: false,
            links: BTreeMap::new(),
            election_slack: std::time::Duration::ZERO,
            retires: false,
            database: 0,
            misses_a_voter: false,
            local: self.local.map_or_else(failed, |s| Reading::saw(NOW, self.status(s))),
            local_list: self.running.then(|| self.members(pools.configs.get(self.local_list))),
            list: Reading::default(),
            refusal: None,
            removal_refused_at: self.removal_refused.then_some(NOW),
            setback: None,
            failed_starts: None,
            first_start: self.first_start.then_some(FirstStart { at: NOW, stalled: true }),
            // The model has no clients.
            drained: true,
            token: token(self.claims + 1),
        }
    }

    fn disk(&self) -> Disk {
        Disk {
            wal: self.wal.map(|id| self.identity(id)),
            join: self.join.map(|id| self.identity(id)),
            wal_seen: self.wal_seen,
            leftovers: self.leftovers,
            nameless: false,
            tombstone: self.tombstone.map(|id| self.identity(id)),
            former_name: self.gave_back.then(|| "once mine".into()),
            corrupt_before: self.corrupt_before,
            claimed: None,
            late_entries: false,
            foreign: false,
            revision: 0,
            of_another: false,
            own_token_key: false,
            snapshot: None,
            unreadable: None,
            rollback: core::RollbackNotes::default(),
        }
    }

    /// Whether the pod is deleted, and its grace period has not run out with the other timeouts.
    pub(crate) fn has_time(&self, pools: &Pools) -> bool {
        self.is_deleted && pools.memories.get(self.memory).hook_since != Some(LONG_AGO)
    }

    fn deletion(&self, pools: &Pools) -> Option<core::Deletion> {
        self.is_deleted.then(|| core::Deletion {
            grace_ends: if self.has_time(pools) { Time(u64::MAX) } else { NOW },
            absences: BTreeMap::new(),
        })
    }

    /// Adds the result of one read.
    pub(crate) fn answer(&self, o: &mut Observed, need: Need, pools: &Pools) {
        match need {
            Need::Workload => match self.api {
                Some(api) => {
                    o.workload = Reading::saw(NOW, workload(api.wanted, api.deleting));
                    o.order = api.order.map(order);
                }
                None => o.workload.fail(NOW, Unread::Silent),
            },
            Need::Birth => match self.api {
                Some(api) => o.birth = Reading::saw(NOW, self.birth(api.record)),
                None => o.birth.fail(NOW, Unread::Silent),
            },
            Need::StatusCluster if self.api.is_some() => {
                let known = (self.status_cluster > 0).then(|| cluster_id(self.status_cluster));
                o.status_cluster = Reading::saw(NOW, known);
            }
            Need::StatusCluster => o.status_cluster.fail(NOW, Unread::Silent),
            // Publication is not modeled: `view_since` is never set.
            Need::Published => o.published.fail(NOW, Unread::Silent),
            Need::Peers if self.hint.is_some() => {
                o.endpoint = Reading::saw(NOW, Endpoint::Published);
                o.peers = Reading::saw(NOW, self.peers());
            }
            Need::Peers => {
                o.endpoint.fail(NOW, Unread::Silent);
                o.peers.fail(NOW, Unread::Silent);
            }
            Need::List(_) => match self.list {
                Some(list) => o.list = Reading::saw(NOW, self.members(pools.configs.get(list))),
                None => o.list.fail(NOW, Unread::Silent),
            },
        }
    }

    fn me(&self) -> Me {
        Me {
            seat: core::Seat(u32::try_from(self.seat).unwrap_or(0)),
            name: format!("c-{}", self.seat),
            peer_url: url(self.seat),
            volume: "mine".into(),
        }
    }

    fn identity(&self, id: Id) -> Identity {
        Identity {
            member: MemberId(id.number()),
            cluster: cluster_id(self.cluster),
        }
    }

    fn status(&self, s: Status) -> EtcdStatus {
        EtcdStatus {
            identity: self.identity(s.id),
            leader: s.leader.map(|id| MemberId(id.number())),
            learner: s.learner,
            applied: if s.caught_up { 1_000_000 } else { 0 },
        }
    }

    fn birth(&self, record: Record) -> Option<Birth> {
        let (phase, attested, claim) = match record {
            Record::Missing => return None,
            Record::Unclaimed { attested } => (BirthPhase::Unclaimed, attested, 0),
            Record::Claimed(claim) | Record::Returned(claim) => (BirthPhase::Claimed, true, claim),
            Record::Formed { claim, .. } => (BirthPhase::Formed, true, claim),
        };
        let known = !matches!(
            record,
            Record::Unclaimed { .. }
                | Record::Formed {
                    founder_known: false,
                    ..
                }
        );
        let volume = match record {
            Record::Returned(_) => None,
            _ if self.founder => Some("mine"),
            _ if self.gave_back => Some("once mine"),
            _ => Some("another"),
        };
        Some(Birth {
            phase,
            no_older_volumes: attested,
            founder: known.then(|| (token(claim), core::Seat(0), volume.map(str::to_owned))),
            cluster: (claim > 0).then(|| cluster_id(claim)),
            abandoned: None,
            of_here: true,
            // Waiting for a snapshot would only delay the bootstrap.
            snapshot: None,
            ..Birth::default()
        })
    }

    fn peers(&self) -> BTreeMap<core::Seat, Peer> {
        let peer = |other: &Other| Peer {
            terminating: other.ending,
            etcd: other.etcd.map_or_else(failed, |s| Reading::saw(NOW, self.status(s))),
            agent: other.has_data.map_or_else(failed, |has_data| {
                let report = AgentReport {
                    unverified: false,
                    outvoted: false,
                    offers_own_data: false,
                    has_data,
                    cluster: None,
                    revision: 0,
                    service: muster_membership::Service::Stopped,
                    own_token_key: false,
                    snapshot_bytes: 0,
                    join_attempts: 1,
                    cut_off: other.cut_off,
                    foreign_revision: None,
                    uptime_seconds: None,
                    slow_disk: false,
                    stop: match other.turn {
                        None => core::Stop::Unplanned,
                        Some(core::Turn::Awaited) => core::Stop::AwaitsTurn,
                        Some(_) => core::Stop::Imminent,
                    },
                    busy: false,
                    learner_places: match self.places {
                        // Seat 0 runs etcd 3.5, which has one slot whatever its agent reports.
                        Places::Mixed => core::LEARNER_PLACES,
                        _ if other.several => core::LEARNER_PLACES,
                        _ => 1,
                    },
                    beyond_3_5: self.places == Places::Several,
                    downgrades: false,
                };
                Reading::saw(NOW, report)
            }),
        };
        let seats = (0..).map(core::Seat).zip(&self.others);
        seats
            .filter_map(|(seat, other)| Some((seat, peer(other.as_ref()?))))
            .collect()
    }

    fn members(&self, config: &Config) -> MemberList {
        let member = |e: &crate::state::Entry| {
            let seat = e.id.seat();
            let name = if e.started { format!("c-{seat}") } else { String::new() };
            let member = Member {
                seat: Some(core::Seat(u32::try_from(seat).unwrap_or(0))),
                name,
                peer_urls: vec![url(seat)],
                learner: e.learner,
            };
            (MemberId(e.id.number()), member)
        };
        MemberList {
            cluster: cluster_id(self.cluster),
            members: config.iter().map(member).collect(),
        }
    }
}

fn workload(wanted: u8, deleting: bool) -> Workload {
    if deleting {
        Workload::Deleting
    } else {
        Workload::Wants(Wanted(wanted.into()))
    }
}

fn order(order: Order) -> core::Order {
    core::Order {
        seat: core::Seat(order.seat.into()),
        member: MemberId(order.member.map_or(u64::MAX, Id::number)),
        text: order.token.to_string(),
    }
}

fn failed<T>() -> Reading<T> {
    let mut reading = Reading::default();
    reading.fail(NOW, Unread::Silent);
    reading
}

fn url(seat: usize) -> String {
    format!("http://c-{seat}.c-peer:2380")
}

/// The token of a claim.
#[must_use]
pub fn token(claim: u8) -> String {
    format!("t{claim}")
}

fn cluster_id(claim: u8) -> ClusterId {
    core::founding_cluster_id(&url(0), &token(claim))
}
