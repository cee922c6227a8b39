//! etcd's alarms. Every member lists all of them among the errors of its Status, even without a quorum.

use muster_api::HexId;

/// Raised when a database has reached its quota.
pub const NOSPACE: &str = "NOSPACE";
/// Raised when the members' data differs.
pub const CORRUPT: &str = "CORRUPT";

/// An alarm and the member that it concerns.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Alarm {
    /// etcd's name for it, such as [`NOSPACE`].
    pub kind: String,
    /// The member's ID, or 0 if etcd cannot identify the member.
    pub member: HexId,
}

impl Alarm {
    /// The alarms among the errors of a Status.
    pub fn among(errors: &[String]) -> impl Iterator<Item = Self> {
        errors.iter().filter_map(|error| Self::parse(error))
    }

    /// Parses text such as `memberID:1 alarm:NOSPACE`. etcd omits an ID of 0.
    fn parse(text: &str) -> Option<Self> {
        let field = |name: &str| text.split_whitespace().find_map(|word| word.strip_prefix(name));
        let member = field("memberID:").and_then(|id| id.parse().ok());
        Some(Self {
            kind: field("alarm:")?.to_owned(),
            member: HexId(member.unwrap_or_default()),
        })
    }
}
