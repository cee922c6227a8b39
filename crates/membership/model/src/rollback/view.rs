//! Builds one agent's observations from the state of the rollback model. Most deliberate bugs falsify them.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use muster_membership::{
    Birth, BirthPhase, ClusterId, Disk, EtcdStatus, Identity, Launcher, Me, Member, MemberId, MemberList, Observed,
    Peer, Preparation, Prepared, Reading, Rollback, RollbackNotes, RollbackProgress, RollbackRequest, RollbackState,
    Seat, Time, Wanted, Workload, founding_cluster_id,
};

use super::{Bug, FOUNDER, INDEX_LIMIT, Made, SEATS, World};
use crate::recovery::view::{member, read, silent, token, url};
use crate::time::NOW;

fn id(cluster: u8) -> ClusterId {
    // Hashing would be most of the search's work.
    static IDS: LazyLock<Vec<ClusterId>> = LazyLock::new(|| {
        (0..16)
            .map(|cluster| founding_cluster_id(&url(FOUNDER), &token(cluster)))
            .collect()
    });
    IDS[usize::from(cluster)]
}

pub(super) fn seat_of(member: MemberId) -> u64 {
    member.0 % 16
}

fn members(cluster: u8, seats: u8) -> BTreeSet<MemberId> {
    let seats = (0..SEATS).filter(|seat| seats >> seat & 1 == 1);
    seats.map(|seat| member(cluster, seat)).collect()
}

/// The members of `cluster`; seats without a vote are learners.
fn list(cluster: u8, voters: u8) -> MemberList {
    let listed = |seat: usize| {
        let listed = Member {
            seat: Some(Seat(seat as u32)),
            name: format!("c-{seat}"),
            peer_urls: vec![url(seat)],
            learner: voters >> seat & 1 == 0,
        };
        (member(cluster, seat), listed)
    };
    MemberList {
        cluster: id(cluster),
        members: (0..SEATS).map(listed).collect(),
    }
}

impl World {
    fn identity(&self, seat: usize) -> Option<Identity> {
        let cluster = self.seats[seat].volume.data;
        (cluster > 0).then(|| Identity {
            member: member(cluster, seat),
            cluster: id(cluster),
        })
    }

    fn status(&self, seat: usize) -> Reading<EtcdStatus> {
        let volume = self.seats[seat].volume;
        let Some(identity) = self.identity(seat).filter(|_| self.seats[seat].running) else {
            return silent();
        };
        let status = EtcdStatus {
            identity,
            leader: self.leader(seat, volume.data).map(|leader| member(volume.data, leader)),
            learner: volume.config.voters >> seat & 1 == 0,
            applied: volume.config.index.into(),
        };
        Reading::saw(NOW, status)
    }

    fn rollback(&self) -> Rollback {
        Rollback {
            request: self.record.request.map(|(request, cluster)| RollbackRequest {
                id: request.to_string(),
                cluster: id(cluster),
                seat: Seat(FOUNDER as u32),
                expired: false,
            }),
            progress: self.record.progress.map(|progress| {
                let assumed = if self.bug == Some(Bug::BeginsAlone) { u8::MAX } else { 0 };
                RollbackProgress {
                    id: progress.request.to_string(),
                    cluster: id(progress.cluster),
                    successor: (progress.successor > 0).then(|| id(progress.successor)),
                    state: progress.state,
                    voters: members(progress.cluster, progress.config.voters),
                    stopped: members(progress.cluster, progress.stopped | assumed),
                    index_limit: Some(INDEX_LIMIT),
                }
            }),
        }
    }

    fn birth(&self, outdated: bool) -> Birth {
        let record = &self.record;
        let founder = |name| (token(record.cluster), Seat(FOUNDER as u32), Some(format!("v{name}")));
        Birth {
            phase: record.claimed_by.map_or(BirthPhase::Formed, |_| BirthPhase::Claimed),
            no_older_volumes: true,
            founder: record.claimed_by.map(founder),
            cluster: Some(id(record.cluster)),
            abandoned: (record.abandoned > 0).then(|| id(record.abandoned)),
            of_here: true,
            snapshot: record.claimed_by.map(|_| "the past".to_owned()),
            predecessors: record.predecessors.iter().copied().map(id).collect(),
            begun: record.claimed_by.is_some(),
            rollback: if outdated { Rollback::default() } else { self.rollback() },
            ..Birth::default()
        }
    }

    fn disk(&self, seat: usize) -> Disk {
        let it = &self.seats[seat];
        let (volume, wal) = (it.volume, self.identity(seat));
        let switch = self.record.progress.filter(|progress| {
            progress.state == RollbackState::Switching && progress.cluster == volume.data && volume.held && !it.running
        });
        let staged = match (self.bug, self.record.request) {
            (Some(Bug::TakesAnyStagedSnapshot), Some((request, _))) if volume.staged > 0 => request,
            _ => volume.staged,
        };
        let checks = self.bug != Some(Bug::TrustsTheVoters);
        let preparation = match volume.made {
            Made::Nothing => Preparation::NotStarted,
            Made::Failed => Preparation::Failed(String::new()),
            Made::Partly(_) if self.bug != Some(Bug::TakesHalfPreparedData) => Preparation::Running,
            Made::Partly(cluster) | Made::Ready(cluster) => Preparation::Ready(Prepared {
                token: token(cluster),
                index_limit: INDEX_LIMIT,
            }),
        };
        let notes = RollbackNotes {
            preparation,
            last_index: 0,
            held: volume.held,
            staging: (staged > 0).then(|| staged.to_string()),
            staged: staged > 0,
            reconfigured: switch.map(|progress| checks && volume.config.index > progress.config.index),
        };
        let unreadable = it.outdated && volume.held && self.bug != Some(Bug::OldAgentReadsAHeldVolume);
        Disk {
            wal,
            wal_seen: wal.is_some(),
            claimed: (volume.founds > 0).then(|| id(volume.founds)),
            snapshot: (volume.founds > 0 && wal.is_none()).then(|| token(volume.founds)),
            unreadable: unreadable.then(String::new),
            rollback: if it.outdated { RollbackNotes::default() } else { notes },
            ..Disk::default()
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
        let mut o = Observed::nothing_yet(me, token(self.clusters().end));
        let wants = Workload::Wants(Wanted(SEATS as u32));
        (o.workload, o.hint) = (read(api, wants), Some(wants));
        o.birth = read(api, Some(self.birth(it.outdated)));
        o.disk = self.disk(seat);
        let peer = |other: usize| {
            let etcd = if self.reach(seat, other) {
                self.status(other)
            } else {
                silent()
            };
            (
                Seat(other as u32),
                Peer {
                    etcd,
                    ..Peer::default()
                },
            )
        };
        o.peers = read(api, (0..SEATS).filter(|other| *other != seat).map(peer).collect());
        let serving = self.clusters().find(|cluster| self.leader(seat, *cluster).is_some());
        o.list = serving.map_or_else(silent, |cluster| {
            Reading::saw(NOW, list(cluster, self.config(cluster).voters))
        });
        o.local = self.status(seat);
        o.launcher = Launcher::AwaitingPlan { corrupt: false };
        if it.running {
            o.launcher = Launcher::Running;
            o.local_list = Some(list(volume.data, volume.config.voters));
            o.local_list_index = Some(volume.config.index.into());
            o.leaderless_since = self.leader(seat, volume.data).is_none().then_some(Time(1));
        }
        o
    }
}
