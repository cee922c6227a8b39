//! The warning about an etcd image that lacks a program.

use muster_api::Reason;
use muster_api::protocol::image::{ETCDCTL, ETCDUTL, GUIDE};

use super::HealthInput;
use crate::k8s::conditions::{Finding, IMAGE_INCOMPLETE};

/// The programs, the more important one first, and what fails without each.
const NEEDED: [(&str, Reason, &str); 2] = [
    (
        ETCDUTL,
        Reason::EtcdutlMissing,
        "the cluster cannot be recovered after a loss of quorum, and restores and backups with verify fail",
    ),
    (ETCDCTL, Reason::EtcdctlMissing, "most kubectl muster commands fail"),
];

impl HealthInput<'_> {
    /// The `ImageIncomplete` condition, if an agent reports a missing program.
    pub(super) fn incomplete_image(&self) -> Option<Finding> {
        let missing = NEEDED.iter().filter_map(|(program, reason, effect)| {
            let seats = self.current_seats().filter(|seat| seat.lacks(program));
            let pods = seats.map(|seat| seat.name.as_str()).collect::<Vec<_>>().join(", ");
            (!pods.is_empty()).then(|| {
                (
                    *reason,
                    format!("The etcd image of {pods} has no {program}, so {effect}."),
                )
            })
        });
        let (reasons, sentences): (Vec<Reason>, Vec<String>) = missing.unzip();
        let reason = *reasons.first()?;
        let message = format!(
            "{} Set spec.image to an image with etcdutl and etcdctl, or remove it to use the default ({GUIDE}).",
            sentences.join(" ")
        );
        Some(Finding::new(IMAGE_INCOMPLETE, true, reason, message))
    }
}
