//! The order to roll a cluster back in place, and its progress. See docs/guides/rollback.md.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::id::HexId;
use crate::values::restore_target::RestoreTarget;
use crate::values::time;

/// Annotation of an EtcdCluster: an [`Order`]. It is not in the birth record, because etcd pods can write that.
pub const ROLLBACK: &str = "etcd.etcd.io/rollback";

/// The field manager with which the operator publishes [`RollbackStatus`].
pub const ROLLBACK_MANAGER: &str = "muster-rollback";

/// An order whose time is further than this from the operator's clock is not started.
pub const TIME_TO_START: Duration = Duration::from_secs(600);

/// The longest valid order, in bytes.
const LONGEST: usize = 1024;

const EXAMPLE: &str = "cluster=5f1c0e7a9b3d2468,to=88312,ordered=2027-01-01T09:00:00Z";

/// The order to replace a cluster's data with an earlier state of it.
///
/// It is written `cluster=ID,to=TARGET[,timeline=ID],ordered=TIME` or `cluster=ID,backup=NAME,ordered=TIME`, with an
/// optional `secret=NAME`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    /// The etcd cluster to replace. Its successor has another ID, so an order takes effect at most once.
    pub cluster: HexId,
    /// The data to continue with.
    pub source: Source,
    /// A Secret that replaces the store's, for example one that also has the age identity.
    pub secret: Option<String>,
    /// When the order was given.
    pub ordered: Timestamp,
}

/// The data that a rollback restores.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    /// A point in the cluster's continuous backup.
    Point {
        /// The last change to keep.
        target: RestoreTarget,
        /// The timeline, if the target alone does not determine it.
        timeline: Option<String>,
    },
    /// The snapshot of the EtcdBackup with this name.
    Backup(String),
}

/// A text that is not an [`Order`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("The annotation {ROLLBACK} is not valid: {0}. A valid one is {EXAMPLE}.")]
pub struct InvalidOrder(String);

impl fmt::Display for Source {
    /// Describes the source, for use in a message.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Point { target, timeline } => {
                f.write_str(&target.describe())?;
                timeline.iter().try_for_each(|id| write!(f, " in timeline {id}"))
            }
            Self::Backup(name) => write!(f, "EtcdBackup {name}"),
        }
    }
}

impl fmt::Display for Order {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cluster={}", self.cluster)?;
        match &self.source {
            Source::Point { target, timeline } => {
                write!(f, ",to={target}")?;
                timeline.iter().try_for_each(|id| write!(f, ",timeline={id}"))?;
            }
            Source::Backup(name) => write!(f, ",backup={name}")?,
        }
        self.secret.iter().try_for_each(|name| write!(f, ",secret={name}"))?;
        write!(f, ",ordered={}", time::format(self.ordered))
    }
}

impl FromStr for Order {
    type Err = InvalidOrder;

    /// Accepts the keys in any order.
    fn from_str(text: &str) -> Result<Self, InvalidOrder> {
        read(text).map_err(InvalidOrder)
    }
}

fn read(text: &str) -> Result<Order, String> {
    const KEYS: [&str; 6] = ["cluster", "to", "timeline", "backup", "secret", "ordered"];
    if text.len() > LONGEST {
        return Err(format!("it is longer than {LONGEST} bytes"));
    }
    let [cluster, to, timeline, backup, secret, ordered] = crate::protocol::orders::values(text, KEYS)?;
    let source = match (to, timeline, backup) {
        (Some(to), _, None) => Source::Point {
            target: to.parse().map_err(|error| format!("to: {error}"))?,
            timeline: timeline.map(|id| name("timeline", id)).transpose()?,
        },
        (None, None, Some(backup)) => Source::Backup(name("backup", backup)?),
        (None, Some(_), Some(_)) => return Err("timeline cannot be combined with backup".to_owned()),
        _ => return Err("it must have exactly one of to and backup".to_owned()),
    };
    let cluster = cluster.ok_or("cluster is missing; set it to status.clusterID")?;
    Ok(Order {
        cluster: cluster.parse().map_err(|error| format!("cluster: {error}"))?,
        source,
        secret: secret.map(|secret| name("secret", secret)).transpose()?,
        ordered: ordered
            .and_then(time::parse)
            .ok_or("ordered must be the present time, with its zone")?,
    })
}

/// A value that becomes part of a URL's path or of a Job's arguments.
fn name(key: &str, value: &str) -> Result<String, String> {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '.' | '_');
    if value.starts_with(|first: char| first.is_ascii_alphanumeric()) && value.chars().all(is_plain) {
        Ok(value.to_owned())
    } else {
        Err(format!("{key}: {value:?} is not a valid name"))
    }
}

/// The text of a cluster's order, if it has the annotation. A text that is too long is truncated, and remains invalid.
#[must_use]
pub fn ordered(cluster: &ObjectMeta) -> Option<&str> {
    let text = cluster.annotations.as_ref()?.get(ROLLBACK)?;
    Some(
        text.char_indices()
            .nth(LONGEST + 1)
            .map_or(text, |(end, _)| &text[..end]),
    )
}

/// Progress of a rollback.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RollbackStatus {
    /// The order, as in the annotation etcd.etcd.io/rollback.
    pub order: String,
    /// Preparing, Switching, Completed, Failed or Cancelled.
    #[schemars(with = "String")]
    pub phase: RollbackPhase,
    /// Human-readable message that explains the phase.
    #[serde(default)]
    pub message: String,
}

/// Phase of a rollback.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RollbackPhase {
    /// The data is being fetched and verified. The present cluster serves on, and the order can be cancelled.
    Preparing,
    /// The members are moving to the restored data.
    Switching,
    /// The cluster serves the restored data under a new ID. Other members may still be joining.
    Completed,
    /// The order was refused or could not be carried out, and the data is unchanged. It is never retried.
    Failed,
    /// The annotation was removed or changed before the switch, and the data is unchanged.
    Cancelled,
    /// A phase from a later release.
    #[serde(other)]
    Unknown,
}

impl RollbackPhase {
    /// Whether the rollback has begun and not ended.
    #[must_use]
    pub fn is_under_way(self) -> bool {
        matches!(self, Self::Preparing | Self::Switching)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_is_read_as_it_is_written() {
        for source in [
            "to=88312",
            "to=2027-01-01T03:00:00Z",
            "to=end,timeline=a-1",
            "backup=123,secret=identity",
        ] {
            let text = EXAMPLE.replace("to=88312", source);
            assert_eq!(text.parse::<Order>().unwrap().to_string(), text);
        }
        let by_hand = "ordered=2027-01-01T10:00:00+01:00, to=88312, cluster=5F1C0E7A9B3D2468";
        assert_eq!(by_hand.parse::<Order>().unwrap().to_string(), EXAMPLE);
    }

    #[test]
    fn a_malformed_order_is_refused_with_the_key_at_fault() {
        for (from, to, cause) in [
            (EXAMPLE, "", "\"\" is not one of the keys"),
            ("cluster=5f1c0e7a9b3d2468,", "", "cluster is missing"),
            ("5f1c0e7a9b3d2468", "", "cluster must have exactly one value"),
            ("5f1c0e7a9b3d2468", "etcd", "cluster: \"etcd\" is not an etcd ID"),
            ("88312", "2027-01-01T03:00:00", "has no time zone"),
            ("88312", "1,to=2", "to must have exactly one value"),
            ("88312", "1,backup=b", "exactly one of to and backup"),
            ("88312", "1,force=true", "\"force\" is not one of the keys"),
            ("88312", "1,timeline=$(HOME)", "timeline: "),
            ("to=88312", "backup=../b", "backup: "),
            ("to=88312", "backup=b,timeline=a", "timeline cannot be combined"),
            ("00Z", "00", "ordered must be the present time"),
        ] {
            let error = EXAMPLE.replace(from, to).parse::<Order>().unwrap_err().to_string();
            assert!(error.contains(cause), "{error}");
        }
    }
}
