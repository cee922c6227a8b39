//! Counts consecutive failed starts of etcd.

use muster_membership::{FailedStarts, Time};
use rustix::process::Signal;

use super::Observer;
use crate::etcd::exit_reason;
use crate::sidecar::member::LocalMember;
use crate::socket::protocol::Exit;
use crate::socket::server::LauncherState;

impl Observer {
    /// Counts an etcd exit since the last poll as a failed start, unless etcd had served or the pod is terminating.
    pub(super) fn count_failed_start(&mut self, member: &mut LocalMember, state: &LauncherState) {
        let known = std::mem::replace(&mut self.exits_seen, state.exits);
        let Some(exit) = state.last_exit.as_ref().filter(|_| state.exits != known) else {
            return;
        };
        self.drop_useless_snapshot(member, exit);
        let served = member.observed.local.seen.is_some();
        let meant = member.observed.container_ends || member.observed.hook_waits;
        member.observed.failed_starts = if served || meant {
            None
        } else {
            after(member.observed.failed_starts.take(), exit, self.ctx.now())
        };
    }
}

/// Resets the failed starts once etcd has responded.
pub(super) fn reset_failed_starts(member: &mut LocalMember) {
    if member.observed.local.seen.is_some() {
        member.observed.failed_starts = None;
    }
}

/// Updates the failed starts for another exit. A different error restarts the count.
fn after(before: Option<FailedStarts>, exit: &Exit, now: Time) -> Option<FailedStarts> {
    let error = error_message(exit)?;
    let count = before
        .filter(|before| before.error == error)
        .map_or(0, |before| before.count);
    Some(FailedStarts {
        error,
        count: count.saturating_add(1),
        last: now,
    })
}

/// The error message for an exit; `None` if it was not a failure.
fn error_message(exit: &Exit) -> Option<String> {
    const TERM: i32 = Signal::TERM.as_raw();
    const KILL: i32 = Signal::KILL.as_raw();
    let how = match (exit.code, exit.signal) {
        (Some(0), _) | (_, Some(TERM)) => return None,
        (_, Some(KILL)) => "it was killed, possibly because the container reached its memory limit".to_owned(),
        (_, Some(signal)) => format!("it was terminated by signal {signal}"),
        (Some(code), _) => format!("it exited with code {code}"),
        (None, None) => "it cannot be executed".to_owned(),
    };
    // A process that was killed by a signal did not log the cause.
    let said = exit_reason(exit.first_line.as_deref(), &exit.stderr).filter(|_| exit.signal.is_none());
    Some(said.unwrap_or(how))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exit(code: Option<i32>, signal: Option<i32>, line: &str) -> Exit {
        Exit {
            plan: 1,
            code,
            signal,
            first_line: Some(line.to_owned()),
            stderr: vec![line.to_owned()],
            had_wal: false,
        }
    }

    #[test]
    fn identical_failures_are_counted_and_a_different_one_resets_the_count() {
        let wrong = exit(Some(2), None, "flag provided but not defined: -x");
        let once = after(None, &wrong, Time(1));
        let twice = after(once, &wrong, Time(2)).unwrap();
        assert_eq!((twice.count, twice.last), (2, Time(2)));
        assert!(twice.error.contains("-x"), "{}", twice.error);
        let other = after(Some(twice), &exit(Some(1), None, "no"), Time(3)).unwrap();
        assert_eq!(other.count, 1);
    }

    #[test]
    fn an_intended_exit_is_not_a_failure() {
        for meant in [exit(Some(0), None, "bye"), exit(None, Some(15), "bye")] {
            assert_eq!(after(None, &meant, Time(1)), None);
        }
    }

    #[test]
    fn a_killed_etcd_is_reported_as_killed_and_not_by_its_last_line() {
        let error = error_message(&exit(None, Some(9), "all is well")).unwrap();
        assert!(error.contains("memory limit"), "{error}");
    }
}
