//! The lines about a member with other data.
//!
//! ```text
//! differs: from a1 a2 | from a1 a2, proven | without a majority | no      `proven` by a comparison that began now
//! differs: from a1 a2, and from b2                                        b2 has joined since that majority was found
//! repair: allowed | forbidden | no space
//! pod 0: …, outvoted | unverified
//! ```

use std::collections::BTreeSet;

use muster_membership::{Difference, MemberId, Observed, Repair, Time};

use super::parse::id;

/// Applies one line.
pub(super) fn change(o: &mut Observed, key: &str, value: &str, now: Time) -> Result<(), String> {
    if key == "repair" {
        o.repair = match value {
            "allowed" => Repair::Allowed,
            "forbidden" => Repair::Forbidden,
            "no space" => Repair::NoSpace,
            _ => return Err(format!("a repair cannot be `{value}`")),
        };
        return Ok(());
    }
    let (value, newer) = value.split_once(", and from ").unwrap_or((value, ""));
    let ids = |members: &str| -> Result<BTreeSet<_>, String> {
        members
            .split_whitespace()
            .map(|member| id(member).map(MemberId))
            .collect()
    };
    let members = value
        .trim_end_matches(", proven")
        .strip_prefix("from ")
        .unwrap_or_default();
    let majority = ids(members)?;
    let difference = Difference {
        identity: o.disk.wal.ok_or("`volume` comes first")?,
        revision: 150,
        from: &majority | &ids(newer)?,
        majority,
        proven_at: value.ends_with(", proven").then_some(now),
    };
    o.difference = (value != "no").then_some(difference);
    Ok(())
}
