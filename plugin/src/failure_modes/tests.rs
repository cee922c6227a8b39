//! Checks the parser, and the page against the table of reasons.

use muster_api::Reason as R;

use super::*;

/// The reasons that need no failure mode: nothing is wrong, or the message and the reason's meaning are enough.
const WITHOUT_MODE: &[Reason] = &[
    R::AgentsOutdated,
    R::ArchiveSuspended,
    R::ArchiveWindowLarge,
    R::ArchiverStarting,
    R::Archiving,
    R::AsExpected,
    R::AwaitingMembers,
    R::AwaitingNewVolume,
    R::AwaitingTurn,
    R::BackedUp,
    R::BackupInterrupted,
    R::BackupMissing,
    R::BackupUnreadable,
    R::CARotated,
    R::CatchingUp,
    R::CertificatesExpiring,
    R::CertificatesLost,
    R::ChangingPeerUrl,
    R::ClusterNotRunning,
    R::Creating,
    R::Defragmenting,
    R::EtcdStarting,
    R::EvenSize,
    R::Formed,
    R::Founding,
    R::Growing,
    R::HealingCompleted,
    R::HealingWithdrawn,
    R::Hibernated,
    R::Hibernating,
    R::InvalidBackup,
    R::Joining,
    R::KnownDefects,
    R::Leaving,
    R::Left,
    R::LimitTooLow,
    R::LostMemberRemoved,
    R::MemberRemoved,
    R::NameTaken,
    R::MembersNotReady,
    R::MembersReady,
    R::MovingLeader,
    R::NotRestored,
    R::OlderDataPossible,
    R::Paused,
    R::PlainText,
    R::PodEnding,
    R::PodReplaced,
    R::PodTemplateRestored,
    R::Promoted,
    R::Promoting,
    R::PublishingMembers,
    R::QuorumBack,
    R::QuorumPresent,
    R::Refused,
    R::RefusedByEtcd,
    R::ReplacementOrdered,
    R::Restored,
    R::Restoring,
    R::Resumed,
    R::Resuming,
    R::RollbackStaging,
    R::RolledBack,
    R::SeatNotWanted,
    R::SeatRefused,
    R::SeatsSilent,
    R::SecondCluster,
    R::Serving,
    R::ShrinkCompleted,
    R::ShrinkStarted,
    R::Shrinking,
    R::SnapshotFailed,
    R::SnapshotNotTaken,
    R::Steady,
    R::StoreFull,
    R::StoreRefused,
    R::StoreSilent,
    R::Unknown,
    R::Updating,
    R::UpgradeRefused,
    R::UpgradedWithoutBackup,
    R::UserPending,
    R::UserReady,
    R::UserUnrestricted,
    R::VersionMismatch,
    R::VolumesGrowing,
    R::VolumesOutdated,
    R::WaitingForEtcdContainer,
    R::WaitingForFounder,
    R::WaitingForSnapshot,
    R::WaitingForVolume,
    R::Waking,
    R::WritingBirthRecord,
];

#[test]
fn each_reason_has_one_failure_mode_or_needs_none() {
    let modes = parse(DOCUMENT);
    let documented: Vec<_> = modes.iter().flat_map(|mode| &mode.reasons).collect();
    let unknown: Vec<_> = documented.iter().filter(|name| reason(name).is_none()).collect();
    assert!(unknown.is_empty(), "{PAGE} has unknown reasons: {unknown:?}");
    let count = |reason: &Reason| {
        let modes = documented.iter().filter(|name| **name == reason.name()).count();
        modes + usize::from(WITHOUT_MODE.contains(reason))
    };
    let counted = Reason::ALL.iter().map(|reason| (reason, count(reason)));
    let wrong: Vec<_> = counted.filter(|(_, count)| *count != 1).collect();
    assert!(
        wrong.is_empty(),
        "each reason must appear once, in {PAGE} or in WITHOUT_MODE: {wrong:?}"
    );
}

#[test]
fn each_failure_mode_is_complete_and_has_its_own_link() {
    let modes = parse(DOCUMENT);
    for mode in &modes {
        assert!(!mode.response.is_empty() && !mode.action.is_empty(), "{mode:?}");
        let same = modes.iter().filter(|other| other.link() == mode.link());
        assert_eq!(same.count(), 1, "{}", mode.link());
    }
}

#[test]
fn the_advice_for_corrupt_data_is_the_command_that_checks_the_quorum() {
    // Replacing the volumes of two corrupt members out of three would lose the cluster.
    let corrupt = about(Reason::CorruptData).unwrap();
    assert!(
        corrupt.action.contains("muster replace") && !corrupt.action.contains("delete pvc"),
        "{corrupt:?}"
    );
}

#[test]
fn items_continue_on_indented_lines_and_end_with_the_list() {
    let page = "## Volumes\n\n### A member's disk is full (`NOSPACE`)\n\n- **Reasons:** `DatabaseFull`,\n  `StoreFull`\n\
        - **Symptoms:** Writes fail with\n  `NOSPACE`.\n- **Automatic response:** None.\n- **What to do:** Free\n  space.\n\n\
        More text.\n  Indented.\n- **What to do:** Ignored.\n\n### Next\n\n- **What to do:** Wait.\n";
    let [full, next] = &parse(page)[..] else {
        panic!("{:?}", parse(page));
    };
    assert_eq!(full.reasons, ["DatabaseFull", "StoreFull"]);
    assert_eq!((&*full.response, &*full.action), ("None.", "Free space."));
    assert_eq!(full.link(), format!("{PAGE}#a-members-disk-is-full-nospace"));
    assert_eq!((next.reasons.len(), &*next.action), (0, "Wait."));
}
