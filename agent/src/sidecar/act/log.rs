//! The log line of each action: a readable message, and the structured fields `action` and `member`.

use muster_membership::{Action, MemberId, Observed, RollbackStep, StartPlan};

/// The description of an action. It is built beforehand, because running the action discards the member list.
#[derive(Debug)]
pub(super) struct ActionLog {
    name: &'static str,
    verb: Verb,
    object: String,
    member: Option<MemberId>,
    /// Bookkeeping is logged at debug level, unless it fails.
    is_bookkeeping: bool,
}

/// A verb, and its past tense.
type Verb = (&'static str, &'static str);

const ARCHIVE: Verb = ("archive", "archived");
const CLAIM: Verb = ("claim", "claimed");
const DELETE: Verb = ("delete", "deleted");
const RECORD: Verb = ("record", "recorded");
const RELEASE: Verb = ("release", "released");
const START: Verb = ("start", "started");
const TELL: Verb = ("tell", "told");

impl ActionLog {
    pub(super) fn of(action: &Action, observed: &Observed) -> Self {
        let member = match action {
            Action::Promote { member } | Action::Remove { member } => Some(*member),
            Action::MoveLeader { to } | Action::ReplaceLeader { to } => Some(*to),
            _ => None,
        };
        let listed = member.and_then(|id| observed.list.seen.as_ref()?.1.members.get(&id));
        let who = listed.map_or("a member".into(), |it| {
            if it.started() { it.name.clone() } else { it.label() }
        });
        let (name, verb, object) = describe(action);
        let object = object.replace("MEMBER", &who).replace("POD", &observed.me.name);
        let is_bookkeeping = match action {
            Action::NoteWal | Action::Tombstone | Action::PruneArchives | Action::PublishMembers => true,
            Action::ReleaseHook { .. } => !observed.hook_waits,
            _ => false,
        };
        Self {
            name,
            verb,
            object,
            member,
            is_bookkeeping,
        }
    }

    pub(super) fn done(&self) {
        let (action, member) = (self.name, self.member.map(tracing::field::display));
        if self.is_bookkeeping {
            tracing::debug!(%action, member, "{} {}", self.verb.1, self.object)
        } else {
            tracing::info!(%action, member, "{} {}", self.verb.1, self.object)
        }
    }

    pub(super) fn failed(&self, error: &str, is_repeated: bool) {
        let (action, member) = (self.name, self.member.map(tracing::field::display));
        if is_repeated {
            tracing::debug!(%action, member, error, "still cannot {} {}", self.verb.0, self.object)
        } else {
            tracing::info!(%action, member, error, "cannot {} {} yet", self.verb.0, self.object)
        }
    }
}

/// The name, verb and object of an action. `POD` stands for this pod, and `MEMBER` for the member that the action names.
#[rustfmt::skip]
fn describe(action: &Action) -> (&'static str, Verb, &'static str) {
    match action {
        Action::ClaimBirth { .. } => ("ClaimBirth", CLAIM, "the birth record, which names this cluster's ID"),
        Action::ReturnClaim { .. } => ("ReturnClaim", RELEASE, "the bootstrap claim"),
        Action::ClaimRecovery { .. } => ("ClaimRecovery", CLAIM, "the birth record for a recovery from this pod's data"),
        Action::WithdrawRecovery => ("WithdrawRecovery", RELEASE, "the recovery claim"),
        Action::BeginRecovery => ("BeginRecovery", RECORD, "that the recovery has begun"),
        Action::EndForSuccessor => ("EndForSuccessor", TELL, "etcd to stop, because a new cluster replaces this one"),
        Action::KeepDatabase => ("KeepDatabase", ARCHIVE, "the data, keeping its database for the recovery"),
        Action::AdoptVolume => ("AdoptVolume", RECORD, "on the volume that its data is a copy"),
        Action::MarkFormed => ("MarkFormed", RECORD, "in the birth record that the cluster has formed"),
        Action::RepublishBirth { .. } => ("RepublishBirth", ("repair", "repaired"), "the birth record"),
        Action::ChangePeerUrl { .. } => ("ChangePeerUrl", ("change", "changed"), "the peer URL of POD"),
        Action::PublishMembers => ("PublishMembers", ("publish", "published"), "the member list"),
        Action::Start(StartPlan::New { .. }) => ("Start", START, "etcd as the first member of a new cluster"),
        Action::Start(StartPlan::Existing { .. }) => ("Start", START, "etcd, which copies the data from the leader"),
        Action::Start(StartPlan::Resume) => ("Start", START, "etcd from the data on its volume"),
        Action::AddLearner => ("AddLearner", ("add", "added"), "POD to the cluster as a learner"),
        Action::RestartLearner => ("RestartLearner", ("restart", "restarted"), "the learner"),
        Action::Promote { .. } => ("Promote", ("promote", "promoted"), "MEMBER to a voter"),
        Action::RestartWithoutClients => ("RestartWithoutClients", TELL, "etcd to restart without clients"),
        Action::StopToRejoin => ("StopToRejoin", TELL, "etcd to stop, because its data differs from the majority's"),
        Action::End => ("End", TELL, "etcd to finish its requests and stop"),
        Action::Remove { .. } => ("Remove", ("remove", "removed"), "MEMBER from the cluster"),
        Action::MoveLeader { .. } | Action::ReplaceLeader { .. } => ("MoveLeader", ("transfer", "transferred"), "leadership to MEMBER"),
        Action::Tombstone => ("Tombstone", RECORD, "the removal on the volume"),
        Action::NoteWal => ("NoteWal", RECORD, "on the volume that etcd has a WAL"),
        Action::Archive(_) => ("Archive", ARCHIVE, "the volume's old data"),
        Action::PruneArchives => ("PruneArchives", DELETE, "the archives that are not needed"),
        Action::ReleaseHook { .. } => ("ReleaseHook", RELEASE, "the preStop hook, so the pod may terminate"),
        Action::Rollback(step) => {
            let (verb, object) = match step {
                RollbackStep::Prepare { .. } => (START, "to prepare the rollback's data"),
                RollbackStep::Switch { .. } => (TELL, "all members to stop for the rollback"),
                RollbackStep::Hold => (RECORD, "on the volume that etcd must stay stopped"),
                RollbackStep::Report { .. } => (RECORD, "in the birth record that POD has stopped"),
                RollbackStep::Begin { .. } => (CLAIM, "the birth record for the rolled-back cluster"),
                RollbackStep::Replace => (("replace", "replaced"), "the data with the rollback's"),
                RollbackStep::Fail { .. } => (RECORD, "that the rollback has failed"),
                RollbackStep::Release => (RECORD, "on the volume that etcd may start again"),
                RollbackStep::Discard => (DELETE, "the rollback's files"),
            };
            ("Rollback", verb, object)
        }
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::{ClusterId, Me, Member, MemberList, Reading, Seat, Time};

    use super::*;

    const ID: MemberId = MemberId(0x5940_fac1_7158_d60e);

    fn logged(action: &Action) -> ActionLog {
        let (seat, name) = (Seat(4), "demo-4".to_owned());
        let member = Member {
            seat: Some(seat),
            name: name.clone(),
            peer_urls: vec![],
            learner: true,
        };
        let list = MemberList {
            cluster: ClusterId(1),
            members: [(ID, member)].into(),
        };
        let me = Me {
            seat,
            name,
            peer_url: String::new(),
            volume: String::new(),
        };
        let observed = Observed {
            list: Reading::saw(Time(0), list),
            ..Observed::nothing_yet(me, String::new())
        };
        ActionLog::of(action, &observed)
    }

    #[test]
    fn a_join_reads_as_in_the_readme_without_its_bookkeeping() {
        for action in [Action::AddLearner, Action::Promote { member: ID }] {
            let log = logged(&action);
            let member = log.member.map(|id| format!(" member={id}")).unwrap_or_default();
            let line = format!("INFO {} {} action={}{member}\n", log.verb.1, log.object, log.name);
            assert!(
                !log.is_bookkeeping && include_str!("../../../../README.md").contains(&line),
                "{line}"
            );
        }
        assert!(
            [Action::NoteWal, Action::PublishMembers]
                .iter()
                .all(|it| logged(it).is_bookkeeping)
        );
    }
}
