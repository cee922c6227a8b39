//! Muster's metrics as users see them: a real Prometheus scrapes the pods with the PodMonitors of `deploy/monitoring/`, evaluates the
//! alerts, and answers the queries of the dashboards.
//!
//! ```text
//!   PodMonitors ── scrape ─────┐
//!   pods ──────── discovery ───┴─▶ prometheus ──▶ answers ──▶ picture   docs/dashboard.svg
//!   dashboards ── dashboard ────────────────────────┘
//! ```

pub(crate) mod answers;
pub(crate) mod dashboard;
pub(crate) mod discovery;
mod picture;
pub(crate) mod prometheus;
mod scale;
pub(crate) mod scrape;
