//! Extracts from etcd's stderr why it exited, as a clause for a status message.

use muster_api::reasons::cure::Setting;
use serde::Deserialize;

use crate::wording::name_of;
use crate::wording::one_line::one_line;

/// A line of etcd's log.
#[derive(Deserialize)]
struct LogLine {
    level: String,
    #[serde(default)]
    msg: String,
    #[serde(default)]
    error: String,
}

/// The levels at which etcd logs why it exits, the most reliable first. It logs an invalid option value as a warning
/// (etcd `etcdmain/etcd.go`, 3.5 and 3.6).
const LEVELS: [&str; 4] = ["fatal", "panic", "error", "warn"];

/// Returns the cause, given the first line and the last lines on stderr. `None` if they do not show it.
pub(crate) fn exit_reason(first: Option<&str>, last: &[String]) -> Option<String> {
    let options = name_of(Setting::EtcdOptions);
    // For an invalid flag, etcd prints the error first and then its full usage text.
    if let Some(first) = first.filter(|line| is_flag_error(line)) {
        return Some(clause(&format!("{first} (see {options})")));
    }
    let lines: Vec<LogLine> = last.iter().filter_map(|line| serde_json::from_str(line).ok()).collect();
    let of_level = |level: &&str| {
        lines
            .iter()
            .rev()
            .find(|line| line.level == *level && line.explains_exit())
    };
    if let Some(line) = LEVELS.iter().find_map(of_level) {
        let message = if line.error.is_empty() { &line.msg } else { &line.error };
        return Some(match line.msg.as_str() {
            "failed to verify flags" => clause(&format!("{message} (see {options})")),
            _ => clause(message),
        });
    }
    // There is no structured log, so this may not be etcd. Use the first line of a panic, or else the last line.
    let panic = last
        .iter()
        .find(|line| line.starts_with("panic: ") || line.starts_with("fatal error: "));
    let plain = last
        .iter()
        .rev()
        .find(|line| !line.trim().is_empty() && !line.starts_with('{'));
    panic.or(plain).map(|line| clause(line))
}

/// Whether etcd's last lines on stderr report a full disk.
pub(crate) fn is_disk_full(stderr: &[String]) -> bool {
    stderr.iter().any(|line| line.contains("no space left on device"))
}

impl LogLine {
    /// Whether the line can explain an exit. A warning without an error is only advice.
    fn explains_exit(&self) -> bool {
        !self.error.is_empty() || (self.level != "warn" && !self.msg.is_empty())
    }
}

fn is_flag_error(line: &str) -> bool {
    line.starts_with("flag provided but not defined")
        || line.starts_with("invalid value ")
        || line.starts_with("invalid boolean ")
}

/// Formats a message as one line without a trailing period.
fn clause(message: &str) -> String {
    one_line(message).trim_end_matches('.').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wording::one_line::LONGEST;

    fn reason_in(lines: &[&str]) -> Option<String> {
        let lines: Vec<String> = lines.iter().map(|line| (*line).to_owned()).collect();
        exit_reason(
            lines.first().map(String::as_str),
            &lines[lines.len().saturating_sub(3)..],
        )
    }

    /// The output is from etcd 3.5.21 and 3.6.16.
    #[test]
    fn a_wrong_flag_is_the_first_line_and_not_the_usage() {
        let usage = [
            "flag provided but not defined: -no-such-flag",
            "Usage:",
            "",
            "  etcd [flags]",
            "    Start an etcd server.",
        ];
        assert_eq!(
            reason_in(&usage).unwrap(),
            "flag provided but not defined: -no-such-flag (see spec.etcdOptions)"
        );
        let value = [
            r#"invalid value "abc" for flag -heartbeat-interval: parse error"#,
            "Usage:",
            "",
            "",
        ];
        assert!(
            reason_in(&value)
                .unwrap()
                .starts_with(r#"invalid value "abc" for flag -heartbeat-interval"#)
        );
    }

    #[test]
    fn a_warning_explains_an_exit_only_if_it_has_an_error() {
        let log = [
            r#"{"level":"warn","caller":"embed/config.go:689","msg":"Running http and grpc server on single port."}"#,
            r#"{"level":"info","caller":"etcdmain/etcd.go:73","msg":"Running: ","args":["etcd"]}"#,
            r#"{"level":"warn","caller":"etcdmain/etcd.go:75","msg":"failed to verify flags","error":"unknown auto-compaction-mode \"foo\""}"#,
        ];
        assert_eq!(
            reason_in(&log).unwrap(),
            r#"unknown auto-compaction-mode "foo" (see spec.etcdOptions)"#
        );
        assert_eq!(reason_in(&log[..2]), None);
    }

    #[test]
    fn the_fatal_line_counts_and_not_a_warning_after_it() {
        let log = [
            r#"{"level":"fatal","msg":"discovery failed","error":"listen tcp 0.0.0.0:2380: bind: address already in use","stacktrace":"x"}"#,
            r#"{"level":"warn","msg":"prober detected unhealthy status","error":"EOF"}"#,
        ];
        assert_eq!(
            reason_in(&log).unwrap(),
            "listen tcp 0.0.0.0:2380: bind: address already in use"
        );
    }

    #[test]
    fn plain_output_yields_its_last_line_and_a_panic_its_first() {
        assert_eq!(
            reason_in(&["starting", "exec format error.", ""]).unwrap(),
            "exec format error"
        );
        assert_eq!(
            reason_in(&["panic: assertion failed", "goroutine 1 [running]:", "main.main()"]).unwrap(),
            "panic: assertion failed"
        );
        assert_eq!(reason_in(&[]), None);
        assert_eq!(reason_in(&[&"x".repeat(1000)]).unwrap().chars().count(), LONGEST + 1);
    }
}
