//! The matrix: which cells are played, and why the others are not.

use muster_api::crd::sick_member::SickMemberPolicy::Report;

use super::fault::{FAULTS, Fault};
use super::step::{STEPS, Step};
use super::story::Story;

/// A cell that is played.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Case {
    pub(crate) step: &'static Step,
    pub(crate) fault: Fault,
}

impl Case {
    pub(crate) fn name(self) -> String {
        format!("{}.{}", self.step.name, self.fault.name())
    }
}

/// The reason for not playing a cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Reason {
    /// The letter in the table.
    pub(crate) letter: char,
    /// The same in a sentence.
    pub(crate) why: &'static str,
}

const NOTHING_SENT: Reason = Reason {
    letter: 'a',
    why: "nothing is sent at this step, so that nothing can be lost",
};
const NO_ETCD_YET: Reason = Reason {
    letter: 'b',
    why: "no etcd runs yet anywhere",
};
const ALONE: Reason = Reason {
    letter: 'c',
    why: "the only member has nobody to hand leadership to",
};
const NO_OLDER_VOLUME: Reason = Reason {
    letter: 'd',
    why: "the birth record attests that the founding seat has no older volume",
};
const NO_POD_AFTER: Reason = Reason {
    letter: 'e',
    why: "the pod ends and its seat is not wanted: no pod comes after it, and to lose it is kill-both",
};
const QUORUM_GONE: Reason = Reason {
    letter: 'f',
    why: "with the seat that is gone, two of three volumes would be lost for good, and with them the quorum: not to be healed by a program",
};
const ALREADY: Reason = Reason {
    letter: 'g',
    why: "the story begins with it: the seat has just got that volume",
};

const MINUTES: Reason = Reason {
    letter: 'h',
    why: "each takes minutes, and what the others strike is struck in the story join",
};

const LAST_COPY: Reason = Reason {
    letter: 'i',
    why: "the seat has the last copy of the data, and nothing is left to go on from",
};

const STOPPED: Reason = Reason {
    letter: 'j',
    why: "the members have stopped for the rollback, or are about to",
};

const NO_PREPARATION: Reason = Reason {
    letter: 'k',
    why: "no etcdutl starts beside a serving etcd at this step",
};

const SAME_DATA: Reason = Reason {
    letter: 'l',
    why: "the volumes hold nothing that a step with this fault does not cover, in this story or in another",
};

const SAME_WRITE: Reason = Reason {
    letter: 'm',
    why: "the write that would hang next also hangs at a step with this fault, in this story or in another",
};

const STEADY_ONLY: Reason = Reason {
    letter: 'n',
    why: "it tests whether a running member is restarted or archived, which needs no story",
};

const NOT_SICK: Reason = Reason {
    letter: 'o',
    why: "it leaves the agent no sick member to restart, and other steps cover it",
};

const FOLLOWER_ONLY: Reason = Reason {
    letter: 'p',
    why: "it needs a follower, or is the same for the leader",
};

const NO_RACE: Reason = Reason {
    letter: 'q',
    why: "no recovery is between its claim and its beginning at this step",
};

/// All reasons, by letter.
pub(crate) const REASONS: [Reason; 17] = [
    NOTHING_SENT,
    NO_ETCD_YET,
    ALONE,
    NO_OLDER_VOLUME,
    NO_POD_AFTER,
    QUORUM_GONE,
    ALREADY,
    MINUTES,
    LAST_COPY,
    STOPPED,
    NO_PREPARATION,
    SAME_DATA,
    SAME_WRITE,
    STEADY_ONLY,
    NOT_SICK,
    FOLLOWER_ONLY,
    NO_RACE,
];

/// The steps before any etcd runs.
const BEFORE_ETCD: [&str; 10] = [
    "found-claim",
    "found-claimed",
    "found-start",
    "restore-claimed",
    "restore-taken",
    "restore-make",
    "recover-begin",
    "recover-begun",
    "recover-kept",
    "recover-make",
];

/// The steps at which the subject has just written something that it or others rely on.
#[rustfmt::skip]
const POWER_LOSS: &[&str] = &[
    "found-claim", "found-claimed", "found-start", "found-wal", "found-form", "found-formed",
    "restore-taken", "restore-start", "restore-form",
    "recover-claimed", "recover-kept", "recover-start", "recover-form",
    "rollback-staged", "rollback-switched", "rollback-held", "rollback-begun", "rollback-archived",
    "rollback-start", "rollback-form",
    "join-added", "join-start", "join-wal", "join-promoted",
    "replace-removed", "return-archived", "target-tombstone", "resume-serve", "rejoin-archived", "movein-start",
];

/// The steps at which several seats have just written, so that a quorum would hide one seat's loss.
#[rustfmt::skip]
const POWER_LOSS_ALL: &[&str] = &[
    "recover-claimed", "recover-begun", "recover-form",
    "rollback-held", "rollback-begin", "rollback-begun", "rollback-archived", "rollback-form",
    "join-added", "join-wal", "join-promoted", "grow-promoted",
    "replace-removed", "hook-removed", "target-tombstone", "tidy-removed", "switch-on-done", "movein-removed",
];

/// One step before each kind of write by the agent, the launcher, `etcdutl` or etcd.
#[rustfmt::skip]
const HANG_DISK: &[&str] = &[
    "found-claimed", "found-wal", "restore-claimed", "restore-make", "recover-claimed",
    "rollback-make", "rollback-switched", "rollback-begun",
    "join-added", "join-wal", "join-promote",
    "hook-hand", "hook-removed", "target-remove", "resume-start", "rejoin-ask",
    "tidy-remove", "promote-ask", "switch-on-ask",
];

/// The reason for not playing a cell; none if it is played.
pub(crate) fn reason(step: &Step, fault: Fault) -> Option<Reason> {
    let held = step.seam.moment().is_some();
    match (step.story, fault) {
        (_, Fault::FailEtcdutl) if step.name != "rollback-make" => Some(NO_PREPARATION),
        (_, Fault::QuorumReturns) if !matches!(step.name, "recover-claimed" | "recover-begin") => Some(NO_RACE),
        (_, Fault::Lose) if !held => Some(NOTHING_SENT),
        (Story::Steady(leader, _), Fault::CutLink | Fault::ZeroPages | Fault::Nothing)
            if leader == step.story.subject() =>
        {
            Some(FOLLOWER_ONLY)
        }
        (Story::Steady(..), _) if fault.sickens() => None,
        (Story::Steady(_, Report), _) => Some(NOT_SICK),
        (Story::Steady(..), _) => (!fault.needs_disks() && !fault.is_steady_only()).then_some(NOT_SICK),
        _ if fault.is_steady_only() => Some(STEADY_ONLY),
        (Story::Found | Story::Restore | Story::Recover, Fault::PauseEtcd) if BEFORE_ETCD.contains(&step.name) => {
            Some(NO_ETCD_YET)
        }
        (Story::Found | Story::Restore | Story::Recover, Fault::LeaderChange) => Some(ALONE),
        (Story::Rollback, Fault::LeaderChange) => Some(STOPPED),
        (Story::Rollback, Fault::PauseEtcd) if step.name != "rollback-switch" => Some(STOPPED),
        (Story::Recover, Fault::Wipe | Fault::StaleVolume) => Some(LAST_COPY),
        (Story::Found | Story::Restore | Story::MoveIn, Fault::StaleVolume) => Some(NO_OLDER_VOLUME),
        (Story::Hook | Story::Assist, Fault::Wipe | Fault::StaleVolume | Fault::StaleDns) => Some(NO_POD_AFTER),
        (Story::Tidy | Story::Heal, Fault::Wipe | Fault::StaleVolume) => Some(QUORUM_GONE),
        (Story::Rejoin, Fault::StaleVolume) => Some(ALREADY),
        (Story::Large, Fault::KillAgent | Fault::KillEtcd | Fault::KillBoth) => None,
        (Story::Large, _) => Some(MINUTES),
        (_, Fault::PowerLoss) if !POWER_LOSS.contains(&step.name) => Some(SAME_DATA),
        (_, Fault::PowerLossAll) if !POWER_LOSS_ALL.contains(&step.name) => Some(SAME_DATA),
        (_, Fault::HangDisk) if !HANG_DISK.contains(&step.name) => Some(SAME_WRITE),
        _ => None,
    }
}

/// All cases, in the table's order.
pub(crate) fn cases() -> impl Iterator<Item = Case> {
    STEPS.iter().flat_map(|step| {
        let played = FAULTS.into_iter().filter(|fault| reason(step, *fault).is_none());
        played.map(|fault| Case { step, fault })
    })
}

/// The case of this name.
pub(crate) fn find(name: &str) -> Option<Case> {
    cases().find(|case| case.name() == name)
}

/// The cases that are quick enough for every change: each fault that is not steady only, and each story but four,
/// which take minutes.
pub(crate) const QUICK: &[&str] = &[
    "steady-follower.hang-disk",
    "steady-leader.pause-etcd",
    "join-promoted.power-loss-all",
    "found-formed.power-loss",
    "found-claimed.kill-agent",
    "found-claimed.wipe",
    "found-wal.kill-both",
    "join-added.lose",
    "join-added.kill-agent",
    "movein-add.leader-change",
    "join-members.kill-etcd",
    "join-wal.wipe",
    "join-promote.pause-etcd",
    "replace-removed.lose",
    "hook-handed.kill-agent",
    "assist-campaign.kill-agent",
    "crash-elect.kill-agent",
    "hook-removed.cut-api",
    "target-removed.stale-volume",
    "turn-awaited.kill-agent",
    "resume-ask.cut-peers",
    "resume-start.stale-dns",
    "rejoin-archived.kill-both",
    "tidy-remove.leader-change",
    "promote-ask.kill-agent",
    "republish-ask.lose",
    "switch-open-done.kill-both",
    "join-add.slow",
    "grow-start.no-dns",
    "restore-make.kill-both",
    "recover-claimed.kill-agent",
    "recover-claimed.quorum-returns",
    "rollback-begin.kill-both",
    "rollback-make.fail-etcdutl",
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_are_unique_and_found() {
        let names: BTreeSet<_> = cases().map(Case::name).collect();
        assert_eq!(names.len(), cases().count());
        assert!(names.iter().all(|name| find(name).is_some()));
    }

    #[test]
    fn the_steps_of_disk_faults_exist() {
        for name in [POWER_LOSS, POWER_LOSS_ALL, HANG_DISK].concat() {
            assert!(STEPS.iter().any(|step| step.name == name), "{name}");
        }
    }

    #[test]
    fn the_quick_cases_exist_and_cover_every_fault_and_story() {
        let quick: Vec<_> = QUICK
            .iter()
            .map(|name| find(name).unwrap_or_else(|| panic!("{name}")))
            .collect();
        let faults: BTreeSet<_> = quick.iter().map(|case| case.fault).collect();
        let stories: BTreeSet<_> = quick.iter().map(|case| case.step.name.split('-').next()).collect();
        assert!(
            FAULTS
                .iter()
                .all(|fault| faults.contains(fault) || fault.is_steady_only())
        );
        assert_eq!(stories.len(), 20);
    }
}
