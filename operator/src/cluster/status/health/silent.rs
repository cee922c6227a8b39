//! Entries of seats that nobody keeps up to date.

use muster_api::status::SeatStatus;

use super::HealthInput;

impl HealthInput<'_> {
    /// The seats whose entries are old, and since when; none if there are none.
    pub(super) fn silent_seats(&self) -> Option<String> {
        let silent = self.alive().filter_map(|seat| self.silence(seat));
        let silent: Vec<String> = silent.collect();
        (!silent.is_empty()).then(|| format!("{}. status.seats has the news from before.", silent.join(". ")))
    }

    /// The sentence that takes the place of a seat's own, if that is old.
    pub(super) fn silence(&self, seat: &SeatStatus) -> Option<String> {
        let silence = self.pods.iter().find(|pod| pod.name == seat.name)?.silence?;
        Some(format!(
            "{} has not reported since {}: {}",
            seat.name, silence.since, silence.cause
        ))
    }
}
