//! A member that is out of the Service for a defragmentation is work in progress, and no trouble.

use muster_api::Reason;

use super::{HealthInput, Phase, Progress};

impl HealthInput<'_> {
    /// `None` unless a defragmentation explains the only unready pod.
    pub(super) fn defragmentation(&self) -> Option<Progress> {
        let [seat] = self.unready()[..] else { return None };
        let pod = self.pods.iter().find(|pod| pod.seat == seat)?;
        let entry = self.current_seats().find(|entry| entry.name == pod.name)?;
        let is_current = pod.silence.is_none() && !pod.terminating && entry.pod_uid.as_ref() == Some(&pod.uid);
        (is_current && entry.reason == Reason::Defragmenting.name()).then(|| Progress {
            phase: Phase::Updating,
            reason: Reason::Defragmenting,
            message: self.waiting_seats(),
        })
    }
}
