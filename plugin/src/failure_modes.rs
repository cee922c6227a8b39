//! `docs/troubleshooting/failure-modes.md` as the answer to "what now?". The document itself is compiled in, so that the two cannot differ.
//!
//! A reason leads to a row by the row's bold title. Each reason is in one of the lists below: whoever adds one to the table
//! decides here if a person has anything to read about it.

use muster_api::{Reason, Reason as R};

const DOCUMENT: &str = include_str!("../../docs/troubleshooting/failure-modes.md");

/// A row of the document, as plain text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FailureMode {
    pub(crate) title: String,
    pub(crate) by_itself: String,
    pub(crate) what_to_do: String,
}

/// The reasons that each row is about, by the row's title.
const TITLES: &[(&str, &[Reason])] = &[
    ("The API server refuses an agent's read", &[R::ApiServerRefused]),
    ("The API server is down", &[R::ApiServerSilent]),
    ("An object cannot be read", &[R::ApiServerUnreadable]),
    (
        "etcd asks for users and does not know the agents'",
        &[R::AuthenticationUnsettled],
    ),
    ("A backup fails", &[R::BackupFailed, R::BackupOverdue]),
    (
        "A new cluster waits for its snapshot",
        &[R::RestoreHeldUp, R::BackupAmbiguous],
    ),
    ("A backup is doubtful", &[R::SnapshotDoubtful]),
    (
        "The CA is being rotated",
        &[R::CARotationHeld, R::NewCAPending, R::OldCARetiring],
    ),
    ("A roll-out is held", &[R::RolloutHeld]),
    ("The birth record is damaged", &[R::BirthRecordDamaged]),
    (
        "The birth record is gone",
        &[R::BirthRecordMissing, R::BirthRecordRestored],
    ),
    ("The clock of a node is wrong", &[R::ClockSkew]),
    ("Every volume is gone", &[R::ClusterLost]),
    ("Corrupt data on a minority", &[R::CorruptData, R::CorruptDataSetAside]),
    (
        "A pod does not run",
        &[
            R::CrashLoopBackOff,
            R::CreateContainerError,
            R::EtcdDoesNotStart,
            R::FailedAttachVolume,
            R::FailedCreatePodSandBox,
            R::FailedMount,
            R::ImagePullBackOff,
            R::OOMKilled,
            R::ProvisioningFailed,
            R::Unschedulable,
        ],
    ),
    ("A node is down", &[R::StuckTerminating]),
    ("A volume with data of a removed member", &[R::DataSetAside]),
    ("Volumes do not grow", &[R::VolumeGrowthFailed, R::VolumeGrowthRefused]),
    (
        "A seat joins while etcd goes back to an earlier version",
        &[R::Downgrading],
    ),
    (
        "The disk of a member, or of all, is slow",
        &[R::EtcdNotAnswering, R::LeaderNotAnswering],
    ),
    (
        "A dead learner",
        &[R::EvictingLearner, R::LearnerEvicted, R::LearnerSlotTaken],
    ),
    (
        "The database comes near its quota",
        &[R::DatabaseFull, R::DatabaseNearlyFull],
    ),
    ("A pod cannot be replaced", &[R::EvictionRefused]),
    ("A pod is not created", &[R::FailedCreate]),
    ("Something else has one of the names", &[R::ForeignObject]),
    ("A spec that cannot work", &[R::InvalidSpec, R::RefusedByKubernetes]),
    (
        "One seat lost its volume",
        &[R::MemberReplaced, R::ReplacingMember, R::VolumeLost],
    ),
    ("Members have different data", &[R::MembersDiffer]),
    ("Members share a node", &[R::MembersShareNode]),
    ("Kubernetes publishes no endpoints", &[R::NameNotPublished]),
    (
        "The quorum is lost for a while",
        &[R::NoMemberAnswers, R::NoQuorum, R::QuorumLost],
    ),
    (
        "A member whose pod was scaled away without leaving",
        &[R::QuorumAtRisk, R::RemovingMember],
    ),
    (
        "A StatefulSet scaled down directly, and its pods could not leave",
        &[R::Rescuing],
    ),
    ("A shrink that does not begin", &[R::ShrinkWaiting]),
    (
        "The cluster goes on from one seat's data",
        &[R::Recovering, R::Superseded],
    ),
    ("A StatefulSet scaled down directly", &[R::SizeAdopted]),
    ("An EtcdCluster that the operator cannot decode", &[R::UnreadableObject]),
    ("The lock on the volume cannot be taken", &[R::VolumeLockFailed]),
    ("Two pods of one seat on one volume", &[R::VolumeLocked]),
    ("A volume that cannot be read", &[R::VolumeUnreadable]),
    ("The same, `whenDeleted: Delete`", &[R::WaitingForDeletion]),
    ("A volume of another cluster", &[R::WrongCluster]),
];

/// The reasons where nothing is wrong, or whose own meaning says all.
#[cfg(test)]
const WITHOUT_ROW: &[Reason] = &[
    R::AgentsOutdated,
    R::AsExpected,
    R::AwaitingMembers,
    R::AwaitingTurn,
    R::BackedUp,
    R::BackupInterrupted,
    R::BackupMissing,
    R::BackupTooNew,
    R::BackupUnreadable,
    R::CARotated,
    R::CatchingUp,
    R::CertificateUnusable,
    R::CertificatesExpiring,
    R::CertificatesLost,
    R::ChangingPeerUrl,
    R::ClusterNotRunning,
    R::Creating,
    R::EtcdStarting,
    R::EvenSize,
    R::Formed,
    R::Founding,
    R::Growing,
    R::Hibernated,
    R::Hibernating,
    R::InvalidBackup,
    R::Joining,
    R::KnownDefects,
    R::Leaving,
    R::Left,
    R::LimitTooLow,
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
    R::Restored,
    R::Restoring,
    R::Resumed,
    R::Resuming,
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
    R::UpgradedWithoutBackup,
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

/// The title of the row about a reason.
fn title(reason: Reason) -> Option<&'static str> {
    let (title, _) = TITLES.iter().find(|(_, reasons)| reasons.contains(&reason))?;
    Some(title)
}

/// The reason of this name. A word of another release is none.
pub(crate) fn reason(name: &str) -> Option<Reason> {
    Reason::ALL.iter().copied().find(|reason| reason.name() == name)
}

/// The row about a reason, with the place to look where there is a list of them.
pub(crate) fn about(reason: Reason) -> Option<FailureMode> {
    let mut found = row(title(reason)?)?;
    if let Some(place) = place_to_look(reason) {
        found.what_to_do = format!("Correct what the sentence names. Where to look: {place}");
    }
    Some(found)
}

/// The cells of the document's tables.
fn rows() -> impl Iterator<Item = Vec<&'static str>> {
    let lines = DOCUMENT
        .lines()
        .filter_map(|line| line.strip_prefix("| ")?.strip_suffix(" |"));
    lines.map(|line| line.split(" | ").collect())
}

fn row(title: &str) -> Option<FailureMode> {
    let begins = format!("**{title}**");
    let cells = rows().find(|cells| cells[0].starts_with(&begins))?;
    let [_, _, by_itself, what_to_do] = cells[..] else {
        return None;
    };
    Some(FailureMode {
        title: plain(title),
        by_itself: plain(by_itself),
        what_to_do: plain(what_to_do),
    })
}

/// The second cell of the table of reasons for which pods do not run.
fn place_to_look(reason: Reason) -> Option<String> {
    let name = format!("`{reason}`");
    let cells = rows().find(|cells| cells.len() == 2 && cells[0].split(", ").any(|cell| cell == name))?;
    Some(plain(cells[1]))
}

/// Text without the marks of Markdown: a link becomes its words, and one into the document names it.
fn plain(text: &str) -> String {
    let mut shown = String::new();
    let mut rest = text;
    while let Some((before, link)) = rest.split_once('[') {
        let Some((words, after)) = link.split_once("](") else {
            break;
        };
        let (target, after) = after.split_once(')').unwrap_or((after, ""));
        shown.push_str(before);
        match target.split_once('#') {
            Some(("", _)) => shown.push_str("docs/troubleshooting/failure-modes.md"),
            Some((file, _)) if words != "below" => shown.push_str(&format!("{words} (docs/{file})")),
            _ => shown.push_str(words),
        }
        rest = after;
    }
    shown.push_str(rest);
    shown.replace("**", "").replace('`', "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_reason_is_in_one_list() {
        let mut listed: Vec<_> = TITLES
            .iter()
            .flat_map(|(_, reasons)| *reasons)
            .chain(WITHOUT_ROW)
            .collect();
        listed.sort();
        assert_eq!(listed, Reason::ALL.iter().collect::<Vec<_>>());
    }

    #[test]
    fn each_title_is_that_of_one_row() {
        for (title, _) in TITLES {
            let begins = format!("**{title}**");
            let found = rows().filter(|cells| cells[0].starts_with(&begins)).count();
            assert!(row(title).is_some() && found == 1, "{title}: {found} rows");
        }
    }

    #[test]
    fn what_to_do_is_in_the_words_of_the_document() {
        let lost = about(Reason::ReplacingMember).unwrap();
        assert_eq!(lost.title, "One seat lost its volume");
        assert!(
            lost.what_to_do
                .starts_with("Nothing. If the pod is Pending because its claim"),
            "{lost:?}"
        );
        let pulled = about(Reason::ImagePullBackOff).unwrap();
        assert!(
            pulled.what_to_do.contains("Where to look: spec.image, spec.repository"),
            "{pulled:?}"
        );
        let corrupt = about(Reason::CorruptData).unwrap();
        assert!(
            corrupt.what_to_do.contains("only while the other members are a quorum"),
            "who follows it with two corrupt members loses the cluster: {corrupt:?}"
        );
        assert_eq!(about(Reason::Serving), None);
    }

    #[test]
    fn links_become_words() {
        assert_eq!(
            plain("first: see [below](#every-volume)."),
            "first: see docs/troubleshooting/failure-modes.md."
        );
        assert_eq!(
            plain("read [what must fit](operations.md#a)"),
            "read what must fit (docs/operations.md)"
        );
        assert_eq!(plain("an `a[0]` stays"), "an a[0] stays");
    }
}
