//! The warning about clock skew between nodes and the API server.

use super::HealthInput;

impl HealthInput<'_> {
    /// The message that lists the seats with clock skew and says what to do.
    pub(super) fn wrong_clocks(&self) -> Option<String> {
        let wrong = self.current_seats().filter_map(|seat| {
            let ahead = seat.clock_ahead_seconds?;
            let side = if ahead > 0 { "ahead of" } else { "behind" };
            let minutes = ahead.unsigned_abs().div_ceil(60);
            Some(format!("{} is {minutes} min {side} the API server's", seat.name))
        });
        let wrong: Vec<String> = wrong.collect();
        (!wrong.is_empty()).then(|| {
            format!(
                "The clock of the node of {}. One of the two is wrong: set it right. A member with a wrong clock may refuse valid certificates, and then reaches no other.",
                wrong.join(", that of ")
            )
        })
    }
}
