//! Builds one agent's observations from the state of the recovery model.

use std::collections::BTreeMap;

use muster_membership::{
    AgentReport, Birth, BirthPhase, ClusterId, Disk, Endpoint, EtcdStatus, Identity, Launcher, Me, Member, MemberId,
    MemberList, Observed, Peer, Reading, Seat, Service, Time, Unread, Wanted, Workload, founding_cluster_id,
};

use super::{Bug, CLUSTERS, OLD, Record, SEATS, UNRELATED, World};
use crate::time::NOW;

pub(crate) fn url(seat: usize) -> String {
    format!("http://c-{seat}.c-peer:2380")
}

/// The token of a cluster.
pub(crate) fn token(cluster: u8) -> String {
    format!("t{cluster}")
}

pub(crate) fn member(cluster: u8, seat: usize) -> MemberId {
    MemberId(u64::from(cluster) * 16 + seat as u64)
}

impl World {
    pub(super) fn id(&self, cluster: u8) -> ClusterId {
        let founder = self.founders[usize::from(cluster)];
        founding_cluster_id(&url(founder.into()), &token(cluster))
    }

    fn status(&self, seat: usize) -> Option<EtcdStatus> {
        let it = &self.seats[seat];
        let cluster = it.volume.data;
        (it.up && it.running && !it.starting).then(|| EtcdStatus {
            identity: Identity {
                member: member(cluster, seat),
                cluster: self.id(cluster),
            },
            leader: self.leader(seat, cluster).map(|leader| member(cluster, leader)),
            learner: false,
            applied: 7,
        })
    }

    /// A fenced member list: of this seat's own cluster if that has a reachable quorum, and otherwise of another that
    /// has.
    fn list(&self, seat: usize) -> Reading<MemberList> {
        let own = self.seats[seat].volume.data;
        let mut clusters = [own].into_iter().chain((OLD..CLUSTERS).rev());
        let Some(cluster) = clusters.find(|cluster| self.serves(seat, *cluster)) else {
            return silent();
        };
        let listed = |other: usize| {
            let member = Member {
                seat: Some(Seat(other as u32)),
                name: format!("c-{other}"),
                peer_urls: vec![url(other)],
                learner: false,
            };
            (self::member(cluster, other), member)
        };
        let has = |other: &usize| [OLD, UNRELATED].contains(&cluster) || self.seats[*other].volume.data == cluster;
        Reading::saw(
            NOW,
            MemberList {
                cluster: self.id(cluster),
                members: (0..SEATS).filter(has).map(listed).collect(),
            },
        )
    }

    /// The birth record in the core's types.
    fn birth(&self, record: Record) -> Birth {
        let id = |cluster: u8| (cluster > 0).then(|| self.id(cluster));
        Birth {
            phase: if record.formed {
                BirthPhase::Formed
            } else if record.cluster == 0 {
                BirthPhase::Unclaimed
            } else {
                BirthPhase::Claimed
            },
            no_older_volumes: !self.mixes,
            founder: record
                .founder
                .map(|(seat, volume)| (token(record.cluster), Seat(seat.into()), Some(format!("v{volume}")))),
            cluster: id(record.cluster),
            abandoned: id(record.abandoned),
            of_here: true,
            snapshot: (record.predecessor > 0).then(|| "a seat".to_owned()),
            recover: record.recover.map(|(seat, outage)| format!("{seat}-{outage}")),
            predecessors: (OLD..CLUSTERS)
                .filter(|cluster| record.earlier >> cluster & 1 == 1)
                .chain([record.predecessor])
                .filter_map(id)
                .collect(),
            begun: record.begun,
            ..Birth::default()
        }
    }

    /// Everything that the agent of `seat` can read now. `api` says whether the API server responds.
    pub(super) fn observed(&self, seat: usize, api: bool) -> Observed {
        let it = &self.seats[seat];
        let volume = it.volume;
        let me = Me {
            seat: Seat(seat as u32),
            name: format!("c-{seat}"),
            peer_url: url(seat),
            volume: format!("v{}", volume.name),
        };
        let mut o = Observed::nothing_yet(me, token(self.clusters + 1));
        let wal = (volume.data > 0).then(|| Identity {
            member: member(volume.data, seat),
            cluster: self.id(volume.data),
        });
        o.disk = Disk {
            wal,
            wal_seen: wal.is_some(),
            claimed: (volume.claim > 0).then(|| self.id(volume.claim)),
            snapshot: (volume.kept > 0 && volume.kept == self.record.cluster).then(|| token(volume.kept)),
            late_entries: volume.late_entries && self.bug != Some(Bug::IgnoresLateEntries),
            ..Disk::default()
        };
        o.launcher = if it.running {
            Launcher::Running
        } else {
            Launcher::AwaitingPlan { corrupt: false }
        };
        o.workload = read(api, Workload::Wants(Wanted(SEATS as u32)));
        o.hint = Some(Workload::Wants(Wanted(SEATS as u32)));
        o.birth = read(api, Some(self.birth(self.record)));
        o.status_cluster = read(api, self.birth(self.record).cluster);
        o.endpoint = read(api, Endpoint::Published);
        o.peers = read(api, self.peers(seat));
        o.list = self.list(seat);
        o.local = self
            .status(seat)
            .map_or_else(silent, |status| Reading::saw(NOW, status));
        if it.running && it.starting {
            o.leaderless_since = Some(NOW);
        }
        if self.is_leaderless(seat) {
            o.leaderless_since = Some(Time(1));
            o.outage = Some(format!("{seat}-{}", it.outage));
        }
        o
    }

    fn service(&self, seat: usize) -> Service {
        let it = &self.seats[seat];
        if it.running && self.serves(seat, it.volume.data) {
            Service::Serving
        } else if it.announced && self.bug != Some(Bug::HidesItsStart) {
            Service::Starting
        } else {
            Service::Stopped
        }
    }

    fn peers(&self, seat: usize) -> BTreeMap<Seat, Peer> {
        let others = (0..SEATS).filter(|other| *other != seat && self.seats[*other].up);
        let peer = |other: usize| {
            let there = self.reach(seat, other);
            let volume = self.seats[other].volume;
            // An abandoned claim counts as data only while the record still names its recovery.
            let in_record = !self.record.formed && volume.claim == self.record.cluster;
            let claims = volume.claim > 0 && (volume.claim != self.record.abandoned || in_record);
            let report = AgentReport {
                has_data: volume.data > 0 || claims,
                cluster: (volume.data > 0 && self.bug != Some(Bug::HidesItsCluster)).then(|| self.id(volume.data)),
                service: self.service(other),
                learner_places: 1,
                ..AgentReport::default()
            };
            let peer = Peer {
                terminating: false,
                etcd: match self.status(other).filter(|_| there) {
                    Some(status) => Reading::saw(NOW, status),
                    None => silent(),
                },
                agent: if there { Reading::saw(NOW, report) } else { silent() },
            };
            (Seat(other as u32), peer)
        };
        others.map(peer).collect()
    }
}

pub(crate) fn read<T>(answers: bool, value: T) -> Reading<T> {
    if answers { Reading::saw(NOW, value) } else { silent() }
}

pub(crate) fn silent<T>() -> Reading<T> {
    let mut reading = Reading::default();
    reading.fail(NOW, Unread::Silent);
    reading
}
