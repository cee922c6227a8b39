//! Keeps a wait for the cluster from being silent or endless.

use std::time::Duration;

use anyhow::{Result, ensure};
use tokio::time::Instant;

use crate::output::tell;
use crate::text::text_or;

/// The interval at which a state that does not change is shown again.
const REMINDER: Duration = Duration::from_secs(60);

/// The limit for a step that a Job carries out, which exceeds a Job's default deadline.
pub(crate) const LONGEST_JOB: Duration = Duration::from_hours(7);
/// The limit for a step that an agent carries out. The longest copies the database.
pub(crate) const LONGEST_STEP: Duration = Duration::from_mins(10);

/// The last state of something that a command waits for.
pub(crate) struct Patience {
    /// How long one state may last.
    limit: Duration,
    /// What to do if it lasts longer.
    advice: String,
    state: String,
    changed_at: Instant,
    shown_at: Instant,
}

impl Patience {
    pub(crate) fn new(limit: Duration, advice: String) -> Self {
        let now = Instant::now();
        Self {
            limit,
            advice,
            state: String::new(),
            changed_at: now,
            shown_at: now,
        }
    }

    /// Shows a new state at once, and a lasting one every minute. An empty state means that nothing is reported yet.
    ///
    /// # Errors
    /// The state has not changed within the limit.
    pub(crate) fn note(&mut self, state: &str) -> Result<()> {
        if let Some(line) = self.line(state, Instant::now())? {
            tell(&line);
        }
        Ok(())
    }

    fn line(&mut self, state: &str, now: Instant) -> Result<Option<String>> {
        let shown = text_or(state, "nothing is reported yet");
        if state != self.state {
            state.clone_into(&mut self.state);
            (self.changed_at, self.shown_at) = (now, now);
            return Ok(Some(shown.to_owned()));
        }
        let lasted = now - self.changed_at;
        let minutes = lasted.as_secs() / 60;
        ensure!(
            lasted < self.limit,
            "nothing has changed for {minutes} min: {}. {}",
            shown.trim_end_matches('.'),
            self.advice
        );
        if now - self.shown_at < REMINDER {
            return Ok(None);
        }
        self.shown_at = now;
        Ok(Some(format!("Still waiting after {minutes} min: {shown}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lasting_state_is_repeated_and_ends_the_wait_and_a_new_one_prolongs_it() {
        let mut patience = Patience::new(Duration::from_secs(180), "Run why".into());
        let start = patience.changed_at;
        let mut at = |seconds, state| patience.line(state, start + Duration::from_secs(seconds));
        assert_eq!(at(1, "").unwrap(), None);
        assert_eq!(
            at(60, "").unwrap().unwrap(),
            "Still waiting after 1 min: nothing is reported yet"
        );
        assert_eq!(at(170, "copying").unwrap().unwrap(), "copying");
        assert_eq!(at(200, "copying").unwrap(), None);
        let error = at(350, "copying").unwrap_err();
        assert_eq!(error.to_string(), "nothing has changed for 3 min: copying. Run why");
    }
}
