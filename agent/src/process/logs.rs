//! Logging to stderr, in one format for all programs in a pod.

use std::io;
use std::process::ExitCode;

use clap::ValueEnum;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{fmt, registry};

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum LogFormat {
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}

/// Installs the global subscriber. `filter` is a level or a list of directives, such as `info,muster_agent=debug`. An
/// empty or invalid filter means `info`.
pub(crate) fn install(filter: &str, format: LogFormat) {
    let lines = fmt::layer().with_ansi(false).with_target(false).with_writer(io::stderr);
    let registry = registry().with(levels(filter));
    match format {
        LogFormat::Text => registry.with(lines).init(),
        LogFormat::Json => registry.with(lines.json().flatten_event(true)).init(),
    }
}

/// Logs the error with which a program exits, so that its last line has the format of the others.
pub(crate) fn exit_code(result: anyhow::Result<ExitCode>) -> ExitCode {
    result.unwrap_or_else(|error| {
        tracing::error!("{error:#}");
        ExitCode::FAILURE
    })
}

fn levels(filter: &str) -> Targets {
    let read = Some(filter).filter(|filter| !filter.is_empty());
    read.and_then(|filter| filter.parse().ok())
        .unwrap_or_else(|| Targets::new().with_default(LevelFilter::INFO))
}

#[cfg(test)]
mod tests {
    use tracing::Level;

    use super::*;

    #[test]
    fn a_filter_sets_levels_per_module_and_defaults_to_info() {
        let debug =
            |filter| ["muster_agent::launcher", "kube"].map(|at| levels(filter).would_enable(at, &Level::DEBUG));
        assert_eq!(debug("info,muster_agent=debug"), [true, false]);
        assert_eq!(debug("debug"), [true, true]);
        for nothing in ["", "muster_agent=loud", "info"] {
            assert_eq!(debug(nothing), [false, false], "{nothing}");
            assert!(levels(nothing).would_enable("kube", &Level::INFO), "{nothing}");
        }
    }
}
