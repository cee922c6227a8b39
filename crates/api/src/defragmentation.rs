//! Settings of the defragmentation of databases.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::window::MaintenanceWindow;

/// Defragmentation of the members' databases.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Defragmentation {
    /// Side that has databases defragmented. With Automatic agents do it when a
    /// database is mostly free space, in clusters of three members or more: one
    /// member at a time, the leader last. With Manual, and with ephemeral storage, it is
    /// left to people, who have kubectl muster defrag. Default: Automatic.
    #[serde(default)]
    pub mode: DefragmentationMode,
    /// Times at which agents may begin to defragment a member. A database that
    /// refuses writes for want of room does not wait for them. Default: any time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window: Option<MaintenanceWindow>,
}

/// Side that has databases defragmented.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DefragmentationMode {
    /// The agents, as soon as it is worth it and the cluster can spare the member for a moment.
    #[default]
    Automatic,
    /// People.
    Manual,
}

impl Defragmentation {
    /// The settings that leave it to people.
    pub const MANUAL: Self = Self {
        mode: DefragmentationMode::Manual,
        window: None,
    };

    /// The text by which agents learn of the settings; none of the usual ones.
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

    /// Reads that text. With one that only a later release knows, it is left to people.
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
