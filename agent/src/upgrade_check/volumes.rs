//! Compares the PVCs with a new PVC template. Pure.

use std::str::FromStr;

use muster_api::quantity;
use muster_api::reasons::cure::VolumeChanges;
use serde_json::Value;

/// The spec of a PVC, or of a template for PVCs.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct PvcSpec(pub(super) Value);

impl FromStr for PvcSpec {
    type Err = serde_json::Error;

    fn from_str(json: &str) -> Result<Self, Self::Err> {
        serde_json::from_str(json).map(Self)
    }
}

impl PvcSpec {
    fn size(&self) -> String {
        match &self.0["resources"]["requests"]["storage"] {
            Value::String(text) => text.clone(),
            other => other.to_string(),
        }
    }

    fn bytes(&self) -> Option<f64> {
        quantity(&self.size())
    }

    /// Whether only a new PVC can follow the template from `old` to `new`. A difference that the change does not ask for is kept.
    fn is_unfit(&self, old: &Self, new: &Self) -> bool {
        let differs = |field: &str| {
            let is_changed = old.0[field] != new.0[field];
            // The API server fills in the default class, whose name the check does not know.
            let is_wrong = if new.0[field].is_null() {
                self.0[field] == old.0[field]
            } else {
                self.0[field] != new.0[field]
            };
            is_changed && is_wrong
        };
        let must_shrink = new.bytes() < old.bytes() && new.bytes() < self.bytes();
        must_shrink || ["storageClassName", "accessModes", "selector"].into_iter().any(differs)
    }
}

/// What these bound PVCs need when the template goes from `old` to `new`.
pub(super) fn changes<'a>(
    pvcs: impl Iterator<Item = (&'a u32, &'a PvcSpec)>,
    old: &PvcSpec,
    new: &PvcSpec,
) -> VolumeChanges {
    let mut changes = VolumeChanges {
        size: new.size(),
        ..VolumeChanges::default()
    };
    for (seat, pvc) in pvcs {
        if pvc.is_unfit(old, new) {
            // A rollout starts at the highest seat too, so a correction can pass if that seat gets no volume.
            changes.unfit.insert(0, *seat);
        } else if pvc.bytes() < new.bytes() {
            changes.too_small.push(*seat);
        }
    }
    changes
}
