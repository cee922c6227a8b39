//! Says what would return, and where older deletions are. Pure.

use std::fmt::Write as _;

use anyhow::{Result, bail};

use super::revisions::Revisions;
use super::selection::{Origin, Outcome, Scope, Selection};
use crate::kubectl::{Kubectl, quoted};
use crate::text::paragraph;
use crate::view::usage::escape::escape;

/// The number of keys that are shown for each outcome.
const SAMPLES: usize = 5;

const OUTCOMES: [(Outcome, &str); 5] = [
    (
        Outcome::Returns(Origin::History),
        "To return as they were just before their deletion",
    ),
    (
        Outcome::Returns(Origin::Backup),
        "To return as they are in the backup, without any later change",
    ),
    (Outcome::Exists, "Left alone, because they exist"),
    (
        Outcome::DeletedAgain,
        "Left out, because they were written and deleted again after this range",
    ),
    (
        Outcome::Leased,
        "Left out, because they had a lease, so restart their owners",
    ),
];

/// Builds the commands for one cluster and prefix.
#[derive(Debug)]
pub(super) struct Advice {
    kubectl: Kubectl,
    name: String,
    prefix: String,
}

impl Advice {
    pub(super) fn new(kubectl: &Kubectl, name: &str, prefix: &[u8]) -> Self {
        Self {
            kubectl: kubectl.clone(),
            name: name.to_owned(),
            prefix: escape(prefix),
        }
    }

    /// The command with further flags, in backticks. The prefix goes last, because it may look like the end of kubectl's flags.
    fn undelete(&self, flags: &str) -> String {
        let command = self.kubectl.command(&format!("muster undelete {}", self.name));
        // A message's line breaks and spaces must not change the prefix.
        let prefix = quoted(&self.prefix.replace(' ', r"\x20"));
        format!("`{command} --prefix={prefix}{flags}`")
    }

    fn older(&self) -> String {
        format!(
            "Choose a backup from before them with {}, and run {}, or pass a snapshot with --file.",
            self.kubectl.muster(&format!("backups {}", self.name)),
            self.undelete(" --backup BACKUP")
        )
    }

    /// What follows the list of deletions, the `largest` of which has this revision.
    pub(super) fn after_list(&self, largest: Option<i64>, compacted: i64) -> String {
        let found = match largest {
            Some(revision) => format!(
                "\n{}",
                paragraph(
                    "",
                    &format!(
                        "To see what would return of the largest, run {}. For several, write a range as FIRST-LAST.",
                        self.undelete(&format!(" --revisions {revision}"))
                    )
                )
            ),
            None => format!(
                "etcd's history has no deletion of keys with the prefix \"{}\".\n",
                self.prefix
            ),
        };
        let begin = if compacted == 0 {
            "etcd's history begins at revision 1, so it is complete.".to_owned()
        } else {
            let first = compacted + 1;
            format!(
                "etcd's history begins at revision {first}, so earlier deletions are not listed. {}",
                self.older()
            )
        };
        format!("{found}\n{}", paragraph("", &begin))
    }

    /// Refuses a range that begins before the history, because only some of its keys would return.
    fn check(&self, range: Revisions, compacted: i64) -> Result<()> {
        if range.first > compacted {
            return Ok(());
        }
        let first = compacted + 1;
        let mut rest = String::new();
        if range.last >= first {
            let flags = format!(" --revisions {}", Revisions { first, ..range });
            rest = format!(
                " For keys that are newer than that backup, also run {}.",
                self.undelete(&flags)
            );
        }
        bail!(
            "nothing was changed: etcd's history begins at revision {first}, and the earlier deletions are compacted. {}{rest}",
            self.older()
        )
    }
}

/// The keys by outcome, with the first few of each.
///
/// # Errors
/// The selection is empty, or the history has only a part of it.
pub(super) fn text(selection: &Selection, advice: &Advice) -> Result<String> {
    let compacted = selection.history.compacted();
    let is_empty = selection.outcomes().next().is_none();
    let prefix = &advice.prefix;
    let mut may_be_partial = false;
    match &selection.scope {
        Scope::Revisions(range) => {
            advice.check(*range, compacted)?;
            if is_empty {
                let list = advice.undelete("");
                bail!(
                    "no key with the prefix \"{prefix}\" was deleted in --revisions {range}. List the deletions with {list}"
                );
            }
            may_be_partial = compacted > 0 && !selection.follows_deletion;
        }
        Scope::Backup(_) if is_empty => {
            bail!(
                "the backup has no key with the prefix \"{prefix}\". Check the prefix, or choose a backup from before the deletion"
            );
        }
        Scope::Backup(_) => {}
    }
    if let Some((key, _)) = selection.outcomes().find(|(_, outcome)| *outcome == Outcome::Compacted) {
        bail!(
            "nothing was changed: etcd's history lacks the value of {}. {}",
            escape(key),
            advice.older()
        );
    }
    let mut text = String::new();
    for (outcome, heading) in OUTCOMES {
        let keys = || selection.outcomes().filter(move |(_, found)| *found == outcome);
        let count = keys().count();
        if count > 0 {
            let _ = writeln!(text, "{heading}: {count}");
        }
        for (key, _) in keys().take(SAMPLES) {
            let _ = writeln!(text, "  {}", escape(key));
        }
        if count > SAMPLES {
            let _ = writeln!(text, "  and {} more", count - SAMPLES);
        }
    }
    if may_be_partial {
        let warning = format!(
            "These are the earliest deletions in etcd's history, which begins at revision {}. If the deletions began before that, \
             more keys are missing. {}",
            compacted + 1,
            advice.older()
        );
        let _ = write!(text, "\n{}", paragraph("Warning: ", &warning));
    }
    if matches!(selection.scope, Scope::Backup(_)) && selection.other_deletions > 0 {
        let warning = format!(
            "Deletions in etcd's history of keys that the backup lacks: {}. To put those keys back too, start with {}.",
            selection.other_deletions,
            advice.undelete("")
        );
        let _ = write!(text, "\n{}", paragraph("Warning: ", &warning));
    }
    if selection.returning().next().is_none() {
        text.push_str("\nThere is nothing to put back.\n");
    }
    Ok(text)
}
