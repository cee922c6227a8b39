//! Logging to standard error.

use clap::ValueEnum;
use tracing_subscriber::EnvFilter;

/// Installs the global log subscriber. `directives` has the syntax of [`EnvFilter`], and falls back to `info` if
/// invalid.
pub fn install(format: LogStyle, directives: &str) {
    let filter = EnvFilter::try_new(directives).unwrap_or_else(|_| EnvFilter::new("info"));
    let builder = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        .with_target(false);
    match format {
        LogStyle::Text => builder.with_ansi(false).init(),
        LogStyle::Json => builder.json().flatten_event(true).init(),
    }
}

/// Format of log lines.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum LogStyle {
    /// Human-readable text.
    #[default]
    Text,
    /// One JSON object per line.
    Json,
}
