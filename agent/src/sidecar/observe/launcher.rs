//! Reads the launcher: the state of etcd's container, and how etcd last exited.

use muster_api::protocol::image::ETCDUTL;
use muster_membership::{Launcher, Reading};

use super::Observer;
use crate::etcd::corruption::reports_corruption;
use crate::etcd::is_disk_full;
use crate::sidecar::member::LocalMember;
use crate::socket::protocol::{Exit, Lock};
use crate::socket::server::{LauncherPhase, LauncherState};
use crate::wording::one_line::one_line;

impl Observer {
    /// Records the launcher's state, and whether etcd's container is terminating, which it is once a preStop hook has
    /// called during this launcher process. When etcd exits, everything that was read from it is discarded.
    pub(super) fn observe_launcher(&mut self, member: &mut LocalMember) {
        let state = self.ctx.launcher.state();
        let next = launcher(&state, |exit| self.is_corruption_exit(member, exit));
        let before = std::mem::replace(&mut member.observed.launcher, next);
        member.observed.lacks_etcdutl = state.missing.iter().any(|name| name == ETCDUTL);
        self.count_failed_start(member, &state);
        // A restarted agent does not remember that it had begun to leave.
        member.memory.ended_to_leave |= state.ended;
        let had_lock = matches!(before, Launcher::Running | Launcher::AwaitingPlan { .. });
        if !had_lock && matches!(member.observed.launcher, Launcher::AwaitingPlan { .. }) {
            // Another pod may have held the volume and changed its identity file.
            member.volume = None;
            self.observe_volume(member);
            if member.observed.disk.rollback.held {
                // Only a birth record that is read after the hold can release the volume.
                member.observed.birth = Reading::default();
            }
        }
        if before == Launcher::Running && member.observed.launcher != Launcher::Running {
            // Readings from the exited etcd do not apply to the next process.
            member.observed.local = Reading::default();
            (member.observed.local_list, member.observed.local_list_index) = (None, None);
            member.confirmed = None;
            member.observed.leaderless_since = None;
            member.observed.outage = None;
            self.ctx.requests.cancel_status(&self.ctx.local_url());
            member.invalidate_list();
        }
        let run = state.launch_id;
        if member.observed.hook_waits {
            self.hook_called_in = run;
        }
        let asked = run.is_some() && self.hook_called_in == run;
        member.observed.container_ends = member.observed.hook_waits || asked || self.pod_terminating;
    }

    /// Whether etcd reported corrupt data that it had opened before with the same image and options.
    fn is_corruption_exit(&self, member: &LocalMember, exit: &Exit) -> bool {
        let known = exit.stderr.iter().any(|line| reports_corruption(line));
        let good = member.volume.as_ref().and_then(|v| v.identity().last_good.clone());
        known && !is_disk_full(&exit.stderr) && exit.signal.is_none() && good == Some(self.ctx.settings())
    }
}

/// Converts the launcher's state for the core. `corrupt` decides whether an exit was due to corruption.
fn launcher(state: &LauncherState, corrupt: impl Fn(&Exit) -> bool) -> Launcher {
    match (state.connected, &state.phase, &state.lock) {
        (false, ..) | (true, LauncherPhase::Unknown, _) => Launcher::Absent,
        (true, LauncherPhase::Idle, Some(Lock::Taken)) => Launcher::Blocked,
        (true, LauncherPhase::Idle, Some(Lock::Failed { why })) => Launcher::LockFails { why: one_line(why) },
        (true, LauncherPhase::Idle, Some(Lock::Held) | None) => Launcher::Absent,
        (true, LauncherPhase::AwaitingPlan, _) => Launcher::AwaitingPlan {
            corrupt: state.last_exit.as_ref().is_some_and(corrupt),
        },
        (true, LauncherPhase::Starting { .. } | LauncherPhase::Running { .. }, _) => Launcher::Running,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_that_fails_is_not_a_lock_that_another_pod_has() {
        let idle = |lock| LauncherState {
            connected: true,
            phase: LauncherPhase::Idle,
            lock,
            ..LauncherState::default()
        };
        let failed = Lock::Failed {
            why: "cannot open /var/lib/etcd/lock:\nRead-only file system".into(),
        };
        let why = "cannot open /var/lib/etcd/lock: Read-only file system".to_owned();
        for (lock, expected) in [
            (None, Launcher::Absent),
            (Some(Lock::Held), Launcher::Absent),
            (Some(Lock::Taken), Launcher::Blocked),
            (Some(failed), Launcher::LockFails { why }),
        ] {
            assert_eq!(launcher(&idle(lock), |_| false), expected);
        }
    }
}
