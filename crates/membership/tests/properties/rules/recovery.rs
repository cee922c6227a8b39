//! The rules for a recovery: never while there is a quorum, and never without an administrator's request.

use muster_membership::*;

use super::{Seen, ensure, fresh};
use crate::properties::arbitrary::NOW;

fn abandoned(birth: &Birth) -> bool {
    birth.abandoned.is_some() && birth.cluster == birth.abandoned
}

impl Seen<'_> {
    fn birth(&self) -> Result<&Birth, String> {
        let record = fresh(&self.o.birth).and_then(|birth| birth.as_ref());
        record.ok_or_else(|| "no record".to_owned())
    }

    fn data(&self) -> Result<ClusterId, String> {
        self.o
            .disk
            .wal
            .map(|wal| wal.cluster)
            .ok_or_else(|| "no data".to_owned())
    }

    fn has_leader(&self) -> bool {
        fresh(&self.o.local).is_some_and(|status| status.leader.is_some())
    }

    /// The successor of this seat's cluster, and whether this volume is its founder.
    fn successor(&self) -> Result<(ClusterId, bool), String> {
        let (birth, data) = (self.birth()?, self.data()?);
        ensure(birth.predecessors.contains(&data), "nobody has ordered it")?;
        let successor = birth.cluster.filter(|id| *id != data && Some(*id) != birth.abandoned);
        Ok((successor.ok_or("there is no successor")?, self.is_founder(birth)))
    }

    fn is_founder(&self, birth: &Birth) -> bool {
        let me = (self.o.me.seat, Some(&self.o.me.volume));
        let founder = birth.founder.as_ref().map(|(_, seat, volume)| (*seat, volume.as_ref()));
        birth.phase == BirthPhase::Claimed && founder == Some(me)
    }

    /// Whether the local etcd has had no leader for long enough that its database is final.
    fn is_leaderless(&self) -> bool {
        let since = self.o.leaderless_since;
        !self.has_leader() && since.is_some_and(|since| since.0 + 10_000 <= NOW.0)
    }

    fn can_finish(&self) -> Result<(), String> {
        ensure(!self.o.lacks_etcdutl, "the image has no etcdutl")
    }

    pub(super) fn claim_recovery(&self) -> Result<(), String> {
        self.can_finish()?;
        let (birth, data) = (self.birth()?, self.data()?);
        if self.o.disk.foreign {
            return self.adopt(birth);
        }
        ensure(
            self.o.launcher == Launcher::Running,
            "etcd has to bring its database up to date",
        )?;
        ensure(
            self.is_leaderless() && !self.o.container_ends,
            "it may be an election, or the pod ends",
        )?;
        let adopts = birth.adopts && birth.phase == BirthPhase::Unclaimed;
        if adopts && self.wants_me() && self.no_lower_seat_has_data().is_ok() {
            return Ok(());
        }
        let ordered = birth
            .recover
            .as_ref()
            .is_some_and(|outage| Some(outage) == self.o.outage.as_ref());
        ensure(ordered, "the order is none, or of another outage")?;
        let abandoned = birth.predecessors.last() == Some(&data) && abandoned(birth);
        ensure(
            birth.cluster == Some(data) || abandoned,
            "the record is another cluster's",
        )
    }

    /// A seat adopts its volume only if no lower seat has data. All generated revisions are equal.
    fn adopt(&self, birth: &Birth) -> Result<(), String> {
        let abandoned = abandoned(birth);
        ensure(
            birth.phase == BirthPhase::Unclaimed || abandoned,
            "the record is claimed",
        )?;
        ensure(
            self.waits_for_plan() && self.wants_me(),
            "etcd runs, or the seat is not wanted",
        )?;
        self.no_lower_seat_has_data()
    }

    fn no_lower_seat_has_data(&self) -> Result<(), String> {
        let peers = fresh(&self.o.peers).ok_or("the pods are not known")?;
        let empty = |seat: &u32| {
            let report = peers.get(&Seat(*seat)).and_then(|peer| fresh(&peer.agent));
            report.is_some_and(|report| !report.has_data)
        };
        ensure(
            (0..self.o.me.seat.0).all(|seat| empty(&seat)),
            "a lower seat may have data",
        )
    }

    /// A quorum cancels a recovery. It is seen by the agent of a running member, or by the founder before it
    /// bootstraps.
    pub(super) fn withdraw_recovery(&self) -> Result<(), String> {
        let birth = self.birth()?;
        if self.waits_for_plan() {
            let before = birth.predecessors.last();
            let serves = fresh(&self.o.list).is_some_and(|list| Some(&list.cluster) == before);
            return ensure(serves && self.is_founder(birth), "there is no quorum, or not its claim");
        }
        ensure(self.has_leader(), "there is no quorum")?;
        ensure(!self.o.disk_hangs, "its leader may be long gone")?;
        let claimed = self.o.disk.claimed.is_some_and(|claimed| Ok(claimed) != self.data());
        let after = self.data().is_ok_and(|data| birth.predecessors.last() == Some(&data));
        let open = birth.phase == BirthPhase::Claimed && !birth.begun;
        ensure(
            claimed || (after && (open || abandoned(birth))),
            "nothing is to be withdrawn",
        )
    }

    /// This is the last moment at which the predecessor may come back.
    pub(super) fn begin_recovery(&self) -> Result<(), String> {
        if self.o.disk.wal.is_some() {
            return self.may_replace_its_cluster();
        }
        self.can_finish()?;
        let birth = self.birth()?;
        let before = birth.predecessors.last().ok_or("nothing went before")?;
        let serves = fresh(&self.o.list).is_some_and(|list| list.cluster == *before);
        ensure(
            self.waits_for_plan() && self.is_founder(birth) && !serves,
            "there is a quorum, or it is not its claim",
        )
    }

    pub(super) fn end_for_successor(&self) -> Result<(), String> {
        let (successor, mine) = self.successor()?;
        let answers = self.statuses().any(|status| status.identity.cluster == successor);
        let formed = self.birth()?.phase == BirthPhase::Formed;
        ensure(
            (mine && self.is_leaderless() && !self.o.lacks_etcdutl) || (formed && answers),
            "nobody goes on in its place",
        )
    }

    pub(super) fn keep_database(&self) -> Result<(), String> {
        ensure(self.birth()?.begun, "the claim can still be withdrawn")?;
        self.may_replace_its_cluster()
    }

    fn may_replace_its_cluster(&self) -> Result<(), String> {
        self.can_finish()?;
        let (_, mine) = self.successor()?;
        ensure(mine && self.waits_for_plan(), "not the founder, or etcd runs")?;
        let quorum = fresh(&self.o.list).is_some_and(|list| Ok(list.cluster) == self.data());
        // An adopted volume is a copy, whose original cluster may still serve.
        ensure(
            !(quorum || self.o.disk.late_entries) || self.o.disk.foreign,
            "there is a quorum",
        )
    }

    pub(super) fn superseded(&self, data: ClusterId) -> Result<(), String> {
        let successor = if self.o.disk.foreign {
            self.birth()?.cluster.ok_or("the record names no cluster")?
        } else {
            self.successor()?.0
        };
        let listed = fresh(&self.o.list).is_some_and(|list| list.cluster == successor);
        let answers = self.statuses().any(|status| status.identity.cluster == successor);
        let another = self.o.disk.foreign || successor != data;
        ensure((listed || answers) && another, "the successor does not serve")?;
        ensure(self.wants_me(), "nobody needs the place")
    }
}
