//! Settings of healing: the replacement of a member whose node is gone for good.
#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::time::Duration;

use kube::KubeSchema;
use kube::core::Rule;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::rules;
use crate::values::duration::{self, DAY, HOUR, MINUTE};

/// Annotation of the StatefulSet: since when seats have been without a node, as `SEAT=TIME` with commas between them.
pub const DOWN_SINCE: &str = "etcd.etcd.io/down-since";

/// Annotation of the StatefulSet: when the last automatic replacement was completed.
pub const HEALED: &str = "etcd.etcd.io/healed";

/// The lowest values of `after` and `interval`, in minutes.
const LEAST_AFTER: u64 = 2;
const LEAST_INTERVAL: u64 = 1;
const LONGEST: u64 = 365 * DAY;

/// Replacement of a member whose node is gone for good.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
pub struct Healing {
    /// With Automatic, the member is removed, its PVC is deleted, and a new member joins
    /// on another node. With Manual, the Healing condition gives the command for that.
    /// Default: Manual.
    #[serde(default)]
    pub mode: HealingMode,
    /// How long the node must be down, at least 2m. A pod that cannot be scheduled
    /// because of its volume waits twice as long. Default: 15m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    #[x_kube(validation = rules::duration_form("spec.healing.after", "15m or 1h30m"))]
    #[x_kube(validation = at_least("after", LEAST_AFTER))]
    pub after: Option<String>,
    /// Minimum time between two automatic replacements, at least 1m. Default: 1h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    #[x_kube(validation = rules::duration_form("spec.healing.interval", "10m or 1h"))]
    #[x_kube(validation = at_least("interval", LEAST_INTERVAL))]
    pub interval: Option<String>,
}

/// Who starts the replacement of a lost member.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum HealingMode {
    /// An administrator.
    #[default]
    Manual,
    /// The operator.
    Automatic,
}

/// The settings with their defaults.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HealingSettings {
    /// Who starts a replacement.
    pub mode: HealingMode,
    /// How long a node must be down.
    pub after: Duration,
    /// The minimum time between two automatic replacements.
    pub interval: Duration,
}

/// A duration in `spec.healing` is malformed or out of range.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("spec.healing.{field} {text:?} must be between {least}m and 365d, for example 15m or 1h")]
pub struct HealingError {
    field: &'static str,
    text: String,
    least: u64,
}

impl Healing {
    /// The settings in effect.
    ///
    /// # Errors
    /// A duration is malformed or out of range.
    pub fn settings(&self) -> Result<HealingSettings, HealingError> {
        let read = |field, text: &Option<String>, default: u64, least: u64| match text {
            None => Ok(Duration::from_secs(default)),
            Some(text) => duration::parse(text)
                .filter(|time| (least * MINUTE..=LONGEST).contains(&time.as_secs()))
                .ok_or_else(|| HealingError {
                    field,
                    text: text.clone(),
                    least,
                }),
        };
        Ok(HealingSettings {
            mode: self.mode,
            after: read("after", &self.after, 15 * MINUTE, LEAST_AFTER)?,
            interval: read("interval", &self.interval, HOUR, LEAST_INTERVAL)?,
        })
    }
}

/// The rule for a lower bound. CEL's durations have no days, so the operator checks those.
fn at_least(field: &str, minutes: u64) -> Rule {
    let of_go = format!("^({})+$", duration::go_part());
    rules::rule(
        format!("!self.matches('{of_go}') || duration(self) >= duration('{minutes}m')"),
        format!("spec.healing.{field} must be at least {minutes}m"),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn settings(healing: Value) -> Result<(u64, u64), String> {
        let settings = serde_json::from_value::<Healing>(healing).unwrap().settings();
        let seconds = settings.map(|settings| (settings.after.as_secs(), settings.interval.as_secs()));
        seconds.map_err(|error| error.to_string())
    }

    #[test]
    fn durations_have_defaults_and_bounds() {
        assert_eq!(settings(json!({})), Ok((900, 3600)));
        assert_eq!(settings(json!({ "after": "2m", "interval": "60s" })), Ok((120, 60)));
        for (field, text) in [
            ("after", "119s"),
            ("after", "366d"),
            ("after", "15"),
            ("interval", "0d"),
        ] {
            let error = settings(json!({ field: text })).unwrap_err();
            assert!(error.starts_with(&format!("spec.healing.{field} {text:?}")), "{error}");
        }
    }
}
