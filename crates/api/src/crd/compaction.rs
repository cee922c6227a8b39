//! Muster's default auto-compaction, and the setting of early compaction.

use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::protocol::workload::{EARLY_COMPACTION, Replicated};

/// The auto-compaction flags if the spec has none. etcd itself keeps every revision, and refuses writes when they fill its
/// quota. A Kubernetes API server compacts every five minutes, but most other clients never do.
pub const USUAL_COMPACTION: [&str; 2] = ["--auto-compaction-mode=periodic", "--auto-compaction-retention=1h"];

/// Whether [`USUAL_COMPACTION`] applies with these etcd options. Naming only the default mode does not ask to keep every
/// revision.
#[must_use]
pub fn has_default_compaction(options: &[String]) -> bool {
    let differs = |option: &String| option.starts_with("--auto-compaction-") && option != USUAL_COMPACTION[0];
    !options.iter().any(differs)
}

/// Whether nothing but etcd's periodic compaction frees space, in a cluster with these etcd options.
#[must_use]
pub fn compacts_only_periodically(options: &[String], early: EarlyCompaction) -> bool {
    let value = |flag: &str| options.iter().rev().find_map(|option| option.strip_prefix(flag));
    let is_default = has_default_compaction(options);
    let is_periodic = value("--auto-compaction-mode=").is_none_or(|mode| mode == "periodic");
    let has_retention =
        value("--auto-compaction-retention=").is_some_and(|time| time.contains(|digit| ('1'..='9').contains(&digit)));
    is_periodic && (is_default || has_retention) && !early.is_on(is_default)
}

/// Whether such a cluster could fill 90% of its quota after a restart of all members. etcd then waits for a whole retention before it
/// compacts, so the history can double.
#[must_use]
pub fn outgrows_quota_after_restart(bytes_in_use: u64, quota: u64) -> bool {
    bytes_in_use > quota / 100 * 45
}

/// Whether the agents compact before history fills the database.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum EarlyCompaction {
    /// They do, unless etcdOptions configures auto-compaction.
    #[default]
    Auto,
    /// They do.
    Enabled,
    /// They do not.
    Disabled,
}

impl EarlyCompaction {
    /// Whether it is on, in a cluster that has Muster's default auto-compaction or its own.
    #[must_use]
    pub fn is_on(self, has_default_compaction: bool) -> bool {
        self == Self::Enabled || (self == Self::Auto && has_default_compaction)
    }

    /// The value of the annotation [`EARLY_COMPACTION`]; `None` for the default.
    #[must_use]
    pub fn text(self) -> Option<&'static str> {
        match self {
            Self::Auto => None,
            Self::Enabled => Some("Enabled"),
            Self::Disabled => Some("Disabled"),
        }
    }

    /// The setting of a StatefulSet. A value from a later release counts as [`Self::Disabled`].
    pub fn of(set: &impl Replicated) -> Self {
        match set.annotations().get(EARLY_COMPACTION).map(String::as_str) {
            None | Some("Auto") => Self::Auto,
            Some("Enabled") => Self::Enabled,
            Some(_) => Self::Disabled,
        }
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::apps::v1::StatefulSet;

    use super::*;

    #[test]
    fn naming_only_the_default_mode_keeps_the_default_compaction() {
        let applies = |option: &str| has_default_compaction(&[option.to_owned()]);
        assert!(applies("--auto-compaction-mode=periodic"));
        assert!(!applies("--auto-compaction-mode=revision"));
        assert!(!applies("--auto-compaction-retention=0"));
    }

    #[test]
    fn a_restart_postpones_only_a_periodic_compaction_without_an_early_one() {
        use EarlyCompaction::{Auto, Disabled, Enabled};
        for (options, early, expected) in [
            ("", Auto, false),
            ("", Disabled, true),
            ("--auto-compaction-retention=24h", Auto, true),
            ("--auto-compaction-retention=24", Enabled, false),
            ("--auto-compaction-retention=0s", Auto, false),
            (
                "--auto-compaction-mode=revision --auto-compaction-retention=1000",
                Auto,
                false,
            ),
        ] {
            let list: Vec<_> = options.split_whitespace().map(str::to_owned).collect();
            assert_eq!(
                compacts_only_periodically(&list, early),
                expected,
                "{options} {early:?}"
            );
        }
    }

    #[test]
    fn agents_follow_the_setting_and_by_default_only_musters_own_compaction() {
        let is_on = |text: Option<&str>| {
            let mut set = StatefulSet::default();
            let annotation = text.map(|text| (EARLY_COMPACTION.to_owned(), text.to_owned()));
            set.annotations_mut().extend(annotation);
            [true, false].map(|has_default| EarlyCompaction::of(&set).is_on(has_default))
        };
        assert_eq!(is_on(EarlyCompaction::Auto.text()), [true, false]);
        assert_eq!(is_on(EarlyCompaction::Enabled.text()), [true, true]);
        assert_eq!(is_on(EarlyCompaction::Disabled.text()), [false, false]);
        assert_eq!(is_on(Some("Sundays")), [false, false]);
    }
}
