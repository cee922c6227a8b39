//! Generates observations of the other seats.

use std::collections::BTreeMap;

use muster_membership::{AgentReport, EtcdStatus, LEARNER_PLACES, MemberId, Peer, Reading, Seat, Service};

use super::Choices;

impl Choices<'_> {
    /// A Status. Most members follow the same leader and have caught up.
    pub(super) fn status(&mut self, seat: u32, leader: MemberId) -> EtcdStatus {
        let leader = match self.up_to(16) {
            15 => None,
            14 => Some(self.member()),
            _ => Some(leader),
        };
        EtcdStatus {
            identity: self.identity_of(seat),
            leader,
            learner: self.rarely(5),
            applied: if self.rarely(8) {
                10
            } else {
                9_000 + 3 * u64::from(self.byte())
            },
        }
    }

    pub(super) fn report(&mut self) -> AgentReport {
        AgentReport {
            cluster: None,
            revision: 0,
            service: Service::Stopped,
            own_token_key: false,
            unverified: false,
            outvoted: false,
            offers_own_data: false,
            has_data: !self.young && self.rarely(3),
            snapshot_bytes: self.up_to(3).into(),
            join_attempts: self.up_to(9).into(),
            cut_off: self.rarely(6),
            foreign_revision: Some(0),
            uptime_seconds: Some(self.up_to(4).into()),
            slow_disk: self.rarely(4),
            stop: self.stop(),
            busy: self.rarely(6),
            learner_places: if self.rarely(2) { LEARNER_PLACES } else { 1 },
            beyond_3_5: !self.rarely(4),
            downgrades: self.rarely(8),
        }
    }

    fn peer(&mut self, seat: u32, leader: MemberId) -> Peer {
        Peer {
            terminating: self.rarely(10),
            etcd: if self.young || self.rarely(4) {
                Reading::default()
            } else {
                self.reading(|c| c.status(seat, leader))
            },
            agent: self.reading(Self::report),
        }
    }

    pub(super) fn peers(&mut self, mine: u32, leader: MemberId) -> BTreeMap<Seat, Peer> {
        let mut peers = BTreeMap::new();
        for seat in (0..5).filter(|seat| *seat != mine) {
            if !self.rarely(5) {
                peers.insert(Seat(seat), self.peer(seat, leader));
            }
        }
        peers
    }
}
