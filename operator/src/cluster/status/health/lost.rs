//! The messages about a cluster whose volumes have no data, although it has existed.

use muster_api::crd::status::{Quorum, SeatPhase};

use super::HealthInput;
use crate::cluster::plan::own_stores::StartHold;
use crate::cluster::plan::size::SizeStep;

impl HealthInput<'_> {
    /// The message of a seat that has found every volume empty. It is ignored while any member runs or the number of
    /// pods is changing, because the seat may be about to revise its verdict.
    pub(super) fn cluster_lost(&self) -> Option<String> {
        let settled = matches!(
            self.plan.step,
            SizeStep::Keep | SizeStep::AwaitReady | SizeStep::AwaitMembers
        );
        let seat = self.current_seats().find(|seat| seat.phase == SeatPhase::Lost)?;
        if !settled || !self.no_member_runs() {
            return None;
        }
        // The message omits the seat's name, so that it is the same whichever seat reports it.
        let message = format!("Manual intervention is required: {}", seat.why);
        // It ends with a command that starts an empty cluster, unless the spec names a snapshot.
        if self.cluster.spec.snapshot.is_some() {
            return Some(message);
        }
        let last = self.status.last_backup.as_ref().map(|backup| {
            format!(
                " (the last successful one is {}, taken at {})",
                backup.name, backup.taken_at
            )
        });
        Some(format!(
            "To restore a backup{}, first delete the EtcdCluster and recreate it with spec.bootstrap.restore. {message}",
            last.unwrap_or_default()
        ))
    }

    /// The message about a new cluster that would start empty, although its store has an earlier one's data.
    pub(super) fn earlier_data(&self) -> Option<String> {
        match self.start_hold_of_empty_volumes()? {
            StartHold::EarlierData(message) => Some(message.clone()),
            StartHold::Unlisted(_) => None,
        }
    }

    /// The message about a new cluster that would start empty, and whose store cannot be listed.
    pub(super) fn unlisted_store(&self) -> Option<&str> {
        match self.start_hold_of_empty_volumes()? {
            StartHold::Unlisted(message) => Some(message),
            StartHold::EarlierData(_) => None,
        }
    }

    /// What keeps the cluster from starting empty, unless a volume has data. That comes first, whatever the store has.
    fn start_hold_of_empty_volumes(&self) -> Option<&StartHold> {
        let mut seats = self.current_seats();
        let has_data = seats.any(|seat| seat.member_id.is_some() || seat.phase == SeatPhase::Refused);
        if has_data || self.plan.size == 0 {
            None
        } else {
            self.start_hold
        }
    }

    fn no_member_runs(&self) -> bool {
        self.current_seats().all(|seat| seat.quorum == Quorum::Unknown)
    }
}
