//! Settings of the defragmentation of databases.

use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::window::MaintenanceWindow;
use crate::protocol::workload::{DEFRAGMENTATION, Replicated};

/// Whether a member of this many lets its clients go before it is defragmented. etcd copies about 100 MB a second, and blocks them
/// meanwhile. A full database refuses their writes anyway.
#[must_use]
pub fn moves_clients_first(members: usize, bytes_in_use: u64, is_full: bool) -> bool {
    members >= 3 && bytes_in_use > 128 << 20 && !is_full
}

/// Defragmentation of the members' databases.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Defragmentation {
    /// How defragmentation is triggered. With Automatic, the agents defragment a
    /// database that is mostly free space, one member at a time and the leader last.
    /// With 1 or 2 members, they do so only when etcd rejects writes. With Manual, or
    /// with ephemeral storage, run kubectl muster defrag yourself. Default: Automatic.
    #[serde(default)]
    pub mode: DefragmentationMode,
    /// Maintenance window in which the agents may start to defragment a member. A
    /// database that rejects writes because it has reached its quota does not wait for
    /// the window. Default: any time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window: Option<MaintenanceWindow>,
}

/// How defragmentation is triggered.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DefragmentationMode {
    /// By the agents, when it frees enough space and the cluster can spare the member
    /// briefly.
    #[default]
    Automatic,
    /// By an administrator.
    Manual,
}

impl Defragmentation {
    /// The settings under which agents never defragment.
    pub const MANUAL: Self = Self {
        mode: DefragmentationMode::Manual,
        window: None,
    };

    /// The value of the annotation [`DEFRAGMENTATION`]; `None` for the default settings.
    #[must_use]
    pub fn text(&self) -> Option<String> {
        match (self.mode, &self.window) {
            (DefragmentationMode::Manual, _) => Some("Manual".to_owned()),
            (DefragmentationMode::Automatic, Some(window)) => {
                Some(format!("Window {} {}", window.duration, window.schedule))
            }
            (DefragmentationMode::Automatic, None) => None,
        }
    }

    /// The settings in the annotation [`DEFRAGMENTATION`] of a StatefulSet.
    pub fn of(set: &impl Replicated) -> Self {
        Self::of_text(set.annotations().get(DEFRAGMENTATION).map(String::as_str))
    }

    /// Parses [`Self::text`]. A value from a later release counts as [`Self::MANUAL`].
    #[must_use]
    pub fn of_text(text: Option<&str>) -> Self {
        let Some(text) = text else { return Self::default() };
        let Some((duration, schedule)) = text.strip_prefix("Window ").and_then(|rest| rest.split_once(' ')) else {
            return Self::MANUAL;
        };
        Self {
            mode: DefragmentationMode::Automatic,
            window: Some(MaintenanceWindow {
                schedule: schedule.to_owned(),
                duration: duration.to_owned(),
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn agents_read_the_settings_that_the_operator_has_written() {
        let window = json!({ "schedule": "0 2 * * SAT", "duration": "4h" });
        for settings in [json!({}), json!({ "mode": "Manual" }), json!({ "window": window })] {
            let settings: Defragmentation = serde_json::from_value(settings).unwrap();
            assert_eq!(Defragmentation::of_text(settings.text().as_deref()), settings);
        }
        assert_eq!(Defragmentation::of_text(Some("Sundays")), Defragmentation::MANUAL);
    }
}
