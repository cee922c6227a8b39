//! Tests of which options each release of etcd is given.

use super::*;

fn said(version: &str, upstream: bool, options: &str, present: &str) -> String {
    let list = |text: &str| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
    let version = version.parse().unwrap();
    let checked = check(Target { version, upstream }, &list(options), &list(present));
    checked.map_or_else(|error| error.to_string(), |()| String::new())
}

#[test]
fn what_etcd_starts_with_is_accepted() {
    for (version, options) in [
        (
            "3.6.18",
            "--quota-backend-bytes=0x2_0000_0000 --pre-vote --enable-pprof=T",
        ),
        (
            "3.6.18",
            "--quota-backend-bytes=-1 --log-level=WARNING --metrics=any --v=2",
        ),
        (
            "3.6.18",
            "--auto-compaction-retention=08 --grpc-keepalive-timeout=1m0.5s",
        ),
        ("3.6.18", "--heartbeat-interval=200 --corrupt-check-time=0"),
        ("3.7.5", "--feature-gates=PriorityRequest=true,"),
        ("3.5.21", "--enable-v2=false --v2-deprecation=not-yet"),
    ] {
        assert_eq!(said(version, true, options, ""), "", "{options}");
    }
}

#[test]
fn a_value_of_the_wrong_kind_is_refused_with_what_to_write() {
    for (option, words) in [
        ("--quota-backend-bytes=8Gi", "write --quota-backend-bytes=8589934592"),
        ("--quota-backend-bytes=8GB", "write --quota-backend-bytes=8589934592"),
        ("--quota-backend-bytes=8e9", "write --quota-backend-bytes=8000000000"),
        ("--max-request-bytes=1.5Mi", "write --max-request-bytes=1572864"),
        ("--heartbeat-interval=0.1s", "write --heartbeat-interval=100"),
        (
            "--auto-compaction-retention=7d",
            "write --auto-compaction-retention=168h",
        ),
        ("--grpc-keepalive-timeout=20", "such as 500ms"),
        ("--snapshot-count=10,000", "a whole number"),
        ("--snapshot-count=-1", "a whole number"),
        ("--snapshot-count", "as one entry"),
        ("--pre-vote=yes", "true or false"),
        ("--auto-compaction-mode=Periodic", "periodic or revision"),
        ("--tls-min-version=1.3", "TLS1.2 or TLS1.3"),
        ("--feature-gates=LeaseCheckpoint", "pairs such as"),
        (
            "--feature-gates=PriorityRequest=true",
            "no feature gate PriorityRequest",
        ),
        ("--v2-deprecation=not-yet", "remove the flag"),
        ("--heartbeat-interval=201", "at least 5 times"),
        ("--election-timeout=60000", "at most 50000"),
        ("--memory-mlock --experimental-memory-mlock", "remove one of them"),
    ] {
        let said = said("3.6.18", true, option, "");
        assert!(said.contains(words), "{option}: {said}");
    }
}

#[test]
fn a_flag_is_called_unknown_only_where_that_is_certain() {
    for (version, option, words, of_any_image) in [
        ("3.6.18", "--enable-v2=false", "removed in 3.6", true),
        ("3.6.18", "--experimental-enable-v2v3=/a", "removed in 3.6", true),
        ("3.6.18", "--quota-backend-byte=1", "write --quota-backend-bytes", true),
        ("3.6.18", "--snapshot-cuont=1", "write --snapshot-count", true),
        ("3.6.18", "--no-such-flag=1", "etcd --help", false),
        ("3.5.21", "--log-format=json", "added in 3.6.0", false),
        (
            "3.5.21",
            "--corrupt-check-time=1h",
            "write --experimental-corrupt",
            false,
        ),
        ("3.5.21", "--log-level=warning", "write --log-level=warn", false),
    ] {
        assert!(said(version, true, option, "").contains(words), "{option}");
        assert_eq!(
            said(version, false, option, "").contains(words),
            of_any_image,
            "{option}"
        );
    }
    assert_eq!(said("3.6.99", true, "--no-such-flag=1", ""), "");
}

#[test]
fn options_that_the_pods_have_are_not_checked_again() {
    assert_eq!(said("3.6.18", true, "--of-a-fork --pre-vote", "--of-a-fork"), "");
    assert_ne!(said("3.6.18", true, "--of-a-fork --pre-vote=no", "--of-a-fork"), "");
}
