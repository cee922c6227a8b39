//! The rules for taking, releasing and taking over the bootstrap claim.

use muster_membership::*;

use super::{Seen, ensure, fresh};

impl Seen<'_> {
    /// Invariant 1.
    pub(super) fn claim(&self) -> Result<(), String> {
        let birth = fresh(&self.o.birth).and_then(|b| b.as_ref()).ok_or("no record")?;
        let abandoned = birth.abandoned.is_some() && birth.cluster == birth.abandoned;
        ensure(
            birth.phase == BirthPhase::Unclaimed || abandoned,
            "the record is claimed",
        )?;
        let disk = &self.o.disk;
        ensure(disk.wal.is_none() && !disk.wal_seen, "the volume has, or had, data")?;
        // Abandoning a successor also abandons its predecessors.
        let gone =
            |known: ClusterId| Some(known) == birth.abandoned || (abandoned && birth.predecessors.contains(&known));
        let other = |identity: Identity| !gone(identity.cluster);
        ensure(!disk.join.is_some_and(other), "the volume is bound to a member")?;
        ensure(!disk.tombstone.is_some_and(other), "the volume was a member")?;
        ensure(self.waits_for_plan() && self.o.me.seat == Seat(0), "not the founder")?;
        let wanted = self
            .wanted()
            .filter(|n| *n > 0)
            .ok_or("the seat is not wanted for certain")?;
        let known = fresh(&self.o.status_cluster).ok_or("the status is not known")?;
        ensure(known.is_none_or(gone), "the status knows a cluster")?;
        let peers = fresh(&self.o.peers).ok_or("the pods are not known")?;
        for peer in peers.values() {
            ensure(fresh(&peer.etcd).is_none(), "a peer answers as a member")?;
            ensure(fresh(&peer.agent).is_none_or(|r| !r.has_data), "a peer has data")?;
        }
        let silent = (1..wanted).find(|s| peers.get(&Seat(*s)).and_then(|p| fresh(&p.agent)).is_none());
        let attested = birth.no_older_volumes && birth.abandoned.is_none();
        ensure(attested || silent.is_none(), "a seat has not reported that it is empty")
    }

    /// Only this seat's claim is taken over, and only if no volume may bootstrap with it.
    pub(super) fn take_over(&self, token: &str) -> Result<(), String> {
        let birth = fresh(&self.o.birth).and_then(|b| b.as_ref()).ok_or("no record")?;
        let (known, seat, volume) = birth.founder.as_ref().ok_or("nobody has claimed")?;
        ensure(birth.phase == BirthPhase::Claimed && known == token, "another claim")?;
        ensure(
            volume.is_none() || *volume == self.o.disk.former_name,
            "a volume has it",
        )?;
        ensure(*seat == self.o.me.seat && self.wants_me(), "not the founder")?;
        ensure(fresh(&self.o.endpoint).is_some(), "the pod may be ending")?;
        self.never_had_data()
    }

    /// A claim is released only if no cluster was or is being bootstrapped with it.
    pub(super) fn return_claim(&self, named: &str) -> Result<(), String> {
        let birth = fresh(&self.o.birth).and_then(|b| b.as_ref()).ok_or("no record")?;
        let (_, seat, volume) = birth.founder.as_ref().ok_or("nobody has claimed")?;
        ensure(birth.phase == BirthPhase::Claimed, "the cluster may have served")?;
        ensure(
            *seat == self.o.me.seat && volume.as_deref() == Some(named),
            "not its claim",
        )?;
        let mine = named == self.o.me.volume || self.o.disk.former_name.as_deref() == Some(named);
        ensure(mine && self.o.hook_waits, "another volume's, or the pod stays")?;
        self.never_had_data()
    }

    pub(super) fn never_had_data(&self) -> Result<(), String> {
        let disk = &self.o.disk;
        ensure(self.waits_for_plan(), "etcd may run")?;
        let bound = disk.wal.or(disk.join).is_some() || disk.wal_seen || disk.unreadable.is_some();
        ensure(!bound, "the volume has, or had, data")
    }
}
