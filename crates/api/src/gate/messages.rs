//! Says why an act waits, which PVCs are being deleted, and how to continue.

use super::{Act, Cause, Copies, Hold, Life};

/// The fewest voters that can replace one of themselves.
const SPARE_ONE: usize = 3;

/// The step after which a seat's copy is no longer needed.
enum Remedy {
    /// Replace the volume of this seat, whose PVC is being deleted and which the others can spare.
    Move(u32),
    ScaleUp,
    /// No member serves.
    Repair,
    Wait,
}

impl Copies {
    /// The cause of a hold, as a clause.
    #[must_use]
    pub fn cause(&self, hold: &Hold) -> String {
        let pods = self.pods(&hold.seats);
        match hold.cause {
            Cause::LastCopy => format!("{pods} may have the last copy of the data"),
            Cause::Quorum { left, needed } => {
                format!("without {pods}, only {left} of the {needed} members that a quorum needs would serve the data")
            }
            Cause::Fragile => format!("the remaining members would depend on {pods}, whose storage is being deleted"),
            Cause::StillMember => format!("{pods} may still be a member"),
            Cause::Superseded => format!("a rollback or a recovery is in progress, and may need the data of {pods}"),
            Cause::Ephemeral => "the storage is ephemeral, so the data would be lost with the pods".to_owned(),
        }
    }

    /// Whether the hold probably ends without a user, because members are only joining or restarting.
    #[must_use]
    pub fn ends_by_itself(&self, hold: &Hold) -> bool {
        hold.cause != Cause::Ephemeral && matches!(self.remedy(&hold.seats), Remedy::Wait)
    }

    /// How to continue safely or on purpose. `kubectl` makes a command of its arguments. If the safe way is a command,
    /// the message ends with it.
    #[must_use]
    pub fn advice(&self, hold: &Hold, kubectl: &dyn Fn(&str) -> String) -> String {
        if hold.cause == Cause::Ephemeral {
            let command = self.scale(self.replicas as usize, kubectl);
            return format!("To discard the data, delete the EtcdCluster. To keep it, set the size back: {command}.");
        }
        self.advice_for(&hold.seats, kubectl)
    }

    /// The message about members' PVCs that are being deleted, other than the one with the UID `ordered`.
    #[must_use]
    pub fn deletions(&self, ordered: Option<&str>, kubectl: &dyn Fn(&str) -> String) -> Option<String> {
        let mut seats = self.losing_pvcs();
        seats.retain(|seat| {
            let it = &self.seats[seat];
            let is_ordered = it.pvc.as_ref().is_some_and(|pvc| Some(&*pvc.uid) == ordered);
            !is_ordered && (*seat < self.replicas || it.may_vote)
        });
        let pvcs: Vec<String> = seats.iter().map(|seat| self.names.claim(*seat)).collect();
        let state = match pvcs.as_slice() {
            [] => return None,
            [pvc] => format!("PVC {pvc} is being deleted, which cannot be undone."),
            _ => format!("PVCs {} are being deleted, which cannot be undone.", pvcs.join(", ")),
        };
        seats.retain(|seat| self.runs(*seat));
        if seats.is_empty() {
            return Some(format!("{state} No running pod keeps the data."));
        }
        let (pods, advice) = (self.pods(&seats), self.advice_for(&seats, kubectl));
        Some(format!(
            "{state} The data of {pods} is lost when its pod terminates, as in a drain. {advice}"
        ))
    }

    fn advice_for(&self, seats: &[u32], kubectl: &dyn Fn(&str) -> String) -> String {
        let safe = match self.remedy(seats) {
            Remedy::Move(seat) => {
                let (pod, command) = (
                    self.names.pod(seat),
                    kubectl(&format!("delete pod {}", self.names.pod(seat))),
                );
                return format!("The other members have the data, so move {pod} to a new volume: {command}.");
            }
            Remedy::ScaleUp => {
                let command = self.scale(SPARE_ONE, kubectl);
                format!("To keep it, scale up first, and back down once the pod is replaced: {command}.")
            }
            Remedy::Repair => {
                "To keep it, get the members to serve again: see docs/troubleshooting/disaster-recovery.md.".to_owned()
            }
            Remedy::Wait => "To keep it, wait until the other members are ready voters.".to_owned(),
        };
        let what = if seats
            .iter()
            .any(|seat| self.seats.get(seat).is_some_and(|it| it.life == Life::Lasting))
        {
            "the PVC and the pod"
        } else {
            "the pod"
        };
        format!("To discard that data, delete {what} yourself. {safe}")
    }

    fn scale(&self, size: usize, kubectl: &dyn Fn(&str) -> String) -> String {
        kubectl(&format!(
            "scale etcdcluster.etcd.etcd.io {} --replicas={size}",
            self.names
        ))
    }

    fn remedy(&self, seats: &[u32]) -> Remedy {
        let losing = self.losing_pvcs();
        let can_move =
            |seat: &&u32| losing.contains(seat) && self.runs(**seat) && self.permit(Act::EndPod(**seat)).is_ok();
        // The pod of a member that does not serve goes first: the others may not be able to spare two.
        let movable = seats.iter().filter(can_move).min_by_key(|seat| self.seats[seat].serves);
        match movable {
            _ if self.superseded => Remedy::Wait,
            Some(seat) => Remedy::Move(*seat),
            None if !self.seats.values().any(|it| it.serves) => Remedy::Repair,
            None if self.replicas as usize + self.external < SPARE_ONE => Remedy::ScaleUp,
            None => Remedy::Wait,
        }
    }

    /// Whether a pod that is not terminating keeps the seat's data.
    fn runs(&self, seat: u32) -> bool {
        let it = &self.seats[&seat];
        it.life == Life::WithPod && it.pod.as_ref().is_some_and(|pod| !pod.terminating)
    }

    fn pods(&self, seats: &[u32]) -> String {
        let names: Vec<String> = seats.iter().map(|seat| self.names.pod(*seat)).collect();
        names.join(" and ")
    }
}
