//! The level and the format of a cluster's logs.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Format of the logs of Muster's programs in the cluster's pods, Jobs and archiver. etcd always logs JSON. Changing this
/// replaces the pods. Default: Text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum LogFormat {
    /// Lines for people.
    Text,
    /// One JSON object for each line.
    #[serde(rename = "JSON")]
    Json,
}

/// Log level of the agent. Each level includes the ones before it. Default: Info.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum LogLevel {
    /// Errors that need an administrator.
    Error,
    /// Also logs warnings.
    Warn,
    /// Also logs each change.
    Info,
    /// Also logs each step.
    Debug,
    /// Also logs each request.
    Trace,
}

impl LogLevel {
    /// The level, as the agent's variable `MUSTER_LOG` takes it.
    #[must_use]
    pub fn filter(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warn => "warn",
            Self::Info => "info",
            Self::Debug => "debug",
            Self::Trace => "trace",
        }
    }
}
