//! The warning about clock skew between nodes and the API server.

use super::HealthInput;

impl HealthInput<'_> {
    /// The message that lists the seats with clock skew and says what to do.
    pub(super) fn wrong_clocks(&self) -> Option<String> {
        let wrong = self.current_seats().filter_map(|seat| {
            let ahead = seat.clock_ahead_seconds?;
            let side = if ahead > 0 { "ahead of" } else { "behind" };
            let minutes = ahead.unsigned_abs().div_ceil(60);
            Some(format!("{} is {minutes} min {side} the API server", seat.name))
        });
        let wrong: Vec<String> = wrong.collect();
        (!wrong.is_empty()).then(|| {
            format!(
                "The node clock of {}. A member with clock skew may reject valid certificates and lose contact with \
                 its peers. Correct whichever clock is wrong.",
                wrong.join(", that of ")
            )
        })
    }
}
