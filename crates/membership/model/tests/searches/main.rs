//! Searches of each model, within bounds that fit a test run.

mod healing;
mod model;
mod other_data;
mod recovery;
mod rollback;
mod turns;
