//! Shows what a rollback loses and keeps, before the confirmation prompt.

use k8s_openapi::jiff::Timestamp;
use muster_api::HexId;
use muster_api::crd::backup::BackupSnapshot;
use muster_api::protocol::archiver::RevisionAt;
use muster_api::protocol::rollback::order::Source;
use muster_api::values::restore_target::RestoreTarget;

use crate::text::{age, paragraph};

/// The known facts about the data that a rollback restores.
#[derive(Debug, Default)]
pub(super) struct Goal {
    /// The etcd cluster that wrote it.
    pub(super) id: Option<HexId>,
    pub(super) revision: Option<i64>,
    /// For a target time, a lower bound of its revision, if the archiver cannot read the segment that has it.
    pub(super) at_least: Option<i64>,
    pub(super) time: Option<Timestamp>,
}

impl Goal {
    /// Adds what the archiver has found in the segments about a target time.
    pub(super) fn refine(&mut self, found: Option<RevisionAt>) {
        self.revision = found.filter(|it| it.exact).map(|it| it.revision);
        self.at_least = self.at_least.max(found.map(|it| it.revision));
    }
}

impl From<RestoreTarget> for Goal {
    fn from(target: RestoreTarget) -> Self {
        let mut goal = Self::default();
        match target {
            RestoreTarget::Time(time) => goal.time = Some(time),
            RestoreTarget::Revision(revision) => goal.revision = Some(revision),
            RestoreTarget::End => {}
        }
        goal
    }
}

impl From<&BackupSnapshot> for Goal {
    fn from(snapshot: &BackupSnapshot) -> Self {
        Self {
            id: Some(snapshot.cluster_id),
            revision: Some(snapshot.revision),
            at_least: None,
            time: snapshot.taken_at.parse().ok(),
        }
    }
}

/// A rollback that has passed the plugin's checks.
pub(super) struct Preview<'a> {
    /// `NAMESPACE/NAME`.
    pub(super) cluster: String,
    /// The current cluster ID and revision.
    pub(super) id: HexId,
    pub(super) revision: Option<i64>,
    pub(super) source: &'a Source,
    pub(super) goal: Goal,
    /// The command that returns to the current data, if a continuous backup has it.
    pub(super) undo: Option<&'a str>,
}

impl Preview<'_> {
    pub(super) fn text(&self, now: Timestamp) -> String {
        let describe = |revision: Option<i64>, time: Option<String>, id: Option<HexId>| {
            let revision = revision.map(|revision| format!("revision {revision}"));
            let facts = [revision, time, id.map(|id| format!("cluster ID {id}"))];
            facts.into_iter().flatten().collect::<Vec<_>>().join(", ")
        };
        let then = self
            .goal
            .time
            .map(|time| format!("{time} ({} ago)", age(Some(time), now)));
        let undo = match self.undo {
            Some(command) => format!("The present timeline stays restorable, up to its last segment: {command}."),
            None => "No continuous backup is known to have the present data. To be able to return to it, take a \
                     backup first."
                .to_owned(),
        };
        let kept = "The name, Services, certificates, and the present users and roles. The present data is moved to \
                    archive/ on the volumes.";
        let clients = "Requests fail during the switch. Then the cluster has a new ID and a higher revision, and \
                       watchers must list again. Restart applications that cache data, such as Vault.";
        let lines = [
            (
                "Now:      ",
                describe(self.revision, Some(format!("{now:.0}")), Some(self.id)),
            ),
            ("Target:   ", describe(self.goal.revision, then, self.goal.id)),
            ("Lost:     ", self.lost()),
            ("Kept:     ", kept.to_owned()),
            ("Clients:  ", clients.to_owned()),
            ("Undo:     ", undo),
        ];
        let lines = lines.iter().filter(|(_, text)| !text.is_empty());
        let lines: String = lines.map(|(label, text)| paragraph(label, text)).collect();
        format!("This rolls {} back to {}.\n\n{lines}\n", self.cluster, self.source)
    }

    fn lost(&self) -> String {
        let goal = &self.goal;
        let since = |revision: Option<i64>| Some((self.revision? - revision?).max(0));
        let count = match (goal.id, since(goal.revision), since(goal.at_least)) {
            (Some(id), ..) if id != self.id => {
                return "Every write to the present cluster ID, and the earlier cluster's writes after the target."
                    .to_owned();
            }
            (Some(_), Some(count), _) => format!(" (revisions so far: {count})"),
            (Some(_), None, Some(count)) => format!(" (revisions so far: at most {count})"),
            _ => String::new(),
        };
        format!("Every write after the target{count}, including those made until the switch.")
    }
}

#[cfg(test)]
mod tests {
    use muster_api::catalog::Scope;

    use super::super::reach::find;
    use super::*;
    use crate::archiver::tests::catalog;
    use crate::view::golden::golden;
    use crate::view::tests::NOW;

    #[test]
    fn the_loss_is_counted_only_within_the_present_cluster() {
        let previews = ["350", "2026-01-01T22:00:00Z", "50"].map(|text| {
            let target = text.parse().unwrap();
            let scope = Scope::Timeline(if text == "50" { "old" } else { "new" });
            let (timeline, goal) = find(&catalog(), target, scope).unwrap();
            let preview = Preview {
                cluster: "apps/db".into(),
                id: HexId(7),
                revision: Some(410),
                source: &Source::Point { target, timeline },
                goal,
                undo: (text != "50").then_some("`kubectl muster rollback db --to end --timeline new -n apps`"),
            };
            preview.text(NOW)
        });
        golden("rollback", &previews.concat());
    }

    #[test]
    fn the_revision_of_a_time_is_shown_if_the_archiver_can_read_it() {
        for (exact, words) in [
            (true, "(revisions so far: 31)"),
            (false, "(revisions so far: at most 31)"),
        ] {
            let target = "2026-01-01T22:00:00Z".parse().unwrap();
            let (timeline, mut goal) = find(&catalog(), target, Scope::Timeline("new")).unwrap();
            goal.refine(Some(RevisionAt { revision: 379, exact }));
            let preview = Preview {
                cluster: "apps/db".into(),
                id: HexId(7),
                revision: Some(410),
                source: &Source::Point { target, timeline },
                goal,
                undo: None,
            };
            assert!(preview.lost().contains(words), "{}", preview.lost());
            assert_eq!(preview.text(NOW).contains("revision 379"), exact);
        }
    }
}
