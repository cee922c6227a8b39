//! The lines about stopping in turn.
//!
//! ```text
//! grace: 120 | none                        the pod is deleted, and has this many seconds from now
//! absent: 2 unready for 5s | 2 no pod for 5s
//! links: 0 to 1 2                          the seats that the etcd of seat 0 has reached
//! pod 0: …, awaits its turn | claims its turn | busy
//! defragmentation: requested | restarting | running | finished | none
//! renewal: the same                        the restart that loads a renewed CA certificate
//! rollout: awaited | done                  whether Kubernetes has yet to replace this pod
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use muster_membership::{Absence, Deletion, Observed, PlannedRestart, RestartPurpose, RestartStage, Seat, Time};

use super::parse::{number, since};

pub(super) const KEYS: [&str; 6] = ["grace", "absent", "links", "defragmentation", "renewal", "rollout"];

/// Applies one line.
pub(super) fn change(o: &mut Observed, key: &str, value: &str, now: Time) -> Result<(), String> {
    if key == "defragmentation" || key == "renewal" {
        let stage = match value {
            "requested" => Some(RestartStage::Requested),
            "restarting" => Some(RestartStage::Restarting),
            "running" => Some(RestartStage::Running),
            "finished" => Some(RestartStage::Finished),
            "none" => None,
            _ => return Err(format!("`{value}` is no stage of a restart")),
        };
        let purpose = if key == "renewal" {
            RestartPurpose::RenewedCa
        } else {
            RestartPurpose::Defragmentation
        };
        o.restart = stage.map(|stage| PlannedRestart { purpose, stage });
        return Ok(());
    }
    if key == "rollout" {
        o.awaits_rollout = value == "awaited";
        return Ok(());
    }
    if key == "grace" {
        o.links.clear();
        o.deletion = (value != "none")
            .then(|| number(value))
            .transpose()?
            .map(|seconds| Deletion {
                grace_ends: now.after(Duration::from_secs(seconds)),
                absences: BTreeMap::new(),
            });
        return Ok(());
    }
    let deletion = o.deletion.as_mut().ok_or("`grace` comes first");
    let (seat, rest) = value.split_once(' ').ok_or("a seat comes first")?;
    let seat = Seat(number(seat)?);
    if let Some(time) = rest.strip_prefix("unready ") {
        deletion?.absences.insert(seat, Absence::Unready(since(time, now)?));
    } else if let Some(time) = rest.strip_prefix("no pod ") {
        deletion?.absences.insert(seat, Absence::NoPod(since(time, now)?));
    } else {
        let links = rest.split(' ').skip(1).map(|to| number(to).map(Seat));
        o.links.insert(seat, links.collect::<Result<_, _>>()?);
    }
    Ok(())
}
