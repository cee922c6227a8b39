//! The rules for restarts of the local etcd.

use muster_membership::*;

use super::{Seen, ensure};
use crate::properties::arbitrary::NOW;

impl Seen<'_> {
    /// Invariants 3 and 7: etcd has never served, and no agent can be promoting it.
    pub(super) fn restart_learner(&self) -> Result<(), String> {
        let o = self.o;
        let start = o.first_start.ok_or("it is not a new learner")?;
        ensure(start.stalled && start.at.0 + 3_000 > NOW.0, "not stalled, or too old")?;
        ensure(o.local.seen.is_none(), "it has responded")?;
        ensure(o.launcher == Launcher::Running, "it does not run")?;
        ensure(o.disk.wal.is_some() && !o.container_ends, "it would not resume")
    }

    pub(super) fn restart_without_clients(&self) -> Result<(), String> {
        ensure(
            self.o.defragmentation == Some(Defragmentation::Requested),
            "it was not requested",
        )
    }
}
