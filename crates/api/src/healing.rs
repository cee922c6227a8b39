//! Settings of healing: the replacement of a member whose node is gone for good.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The type of the condition that reports on healing.
pub const CONDITION: &str = "Healing";

/// Replacement of a member whose node is gone for good.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
    pub after: Option<String>,
    /// Minimum time between two automatic replacements, at least 1m. Default: 1h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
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
