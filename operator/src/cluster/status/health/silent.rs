//! The warning about seats whose agents cannot update their status entries.

use muster_api::crd::status::SeatStatus;

use super::HealthInput;

impl HealthInput<'_> {
    /// The message that lists the seats with stale entries, and since when they are stale.
    pub(super) fn silent_seats(&self) -> Option<String> {
        let silent = self.current_seats().filter_map(|seat| self.silence(seat));
        let silent: Vec<String> = silent.collect();
        (!silent.is_empty()).then(|| format!("{}. status.seats shows the last known state.", silent.join(". ")))
    }

    /// The message to show instead of the seat's own, if its entry is stale.
    pub(super) fn silence(&self, seat: &SeatStatus) -> Option<String> {
        let silence = self.pods.iter().find(|pod| pod.name == seat.name)?.silence?;
        Some(format!(
            "{} has not reported since {}: {}",
            seat.name, silence.since, silence.cause
        ))
    }
}
