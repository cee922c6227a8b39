//! Decisions while etcd is not running and the launcher waits for a start plan. The volume's content selects the
//! module:
//!
//! | Volume | Module |
//! |---|---|
//! | A WAL | [`resume`], after [`origin`] if the volume has no recorded owner |
//! | Another cluster's data | [`adoption`] |
//! | No WAL | [`bootstrap`], which leads to [`join`] if the cluster exists, or to [`migration`] |

pub(crate) mod adoption;
mod bootstrap;
pub(crate) mod bootstrap_claim;
mod copies;
pub(crate) mod failed_starts;
mod founder;
mod join;
pub(crate) mod join_order;
mod migration;
mod origin;
mod own_store;
pub(crate) mod resume;

use muster_reasons::Reason;

use crate::timing::REST_INTERVAL;
use crate::types::{Draft, Memory, Observed, Phase, Time};

/// Decides while the launcher waits for a start plan.
pub(crate) fn awaiting_plan(observed: &Observed, corrupt: bool, memory: &mut Memory, now: Time) -> Draft {
    match observed.disk.wal {
        Some(wal) if observed.disk.foreign => adoption::foreign_data(observed, wal, now),
        Some(wal) => resume::resume(observed, wal, corrupt, memory, now),
        // The hook was released and the container is about to stop, so a learner added now would be orphaned.
        None if observed.container_ends => Draft::wait(
            Phase::Waiting,
            Reason::PodEnding,
            "the pod is terminating: the seat will join after it restarts",
            REST_INTERVAL,
        ),
        None => bootstrap::without_data(observed, memory, now),
    }
}
