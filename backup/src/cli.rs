//! The command line, for the operator's Jobs and for administrators.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand};
use k8s_openapi::jiff::Timestamp;
use muster_api::catalog::Lineage;
use muster_api::crd::backup::continuous::{INTERVALS, WINDOWS};
use muster_api::protocol::names::{PASSWORD_VARIABLE, search_domain};
use muster_api::values::restore_target::RestoreTarget;
use muster_api::values::version::Version;
use muster_api::values::{duration, time};
use url::Url;

use crate::formats::segment::TimelineId;

/// The file that the kubelet reads when a container has terminated.
pub(crate) const TERMINATION_LOG: &str = "/dev/termination-log";

/// Back up etcd snapshots to an object store or a directory, and restore them.
#[derive(Debug, Parser)]
#[command(name = "muster-backup", version)]
pub(crate) struct Invocation {
    /// Log filter, as tracing directives
    #[arg(long, env = "MUSTER_LOG", default_value = "info,object_store=warn", global = true)]
    pub(crate) log: String,
    /// Log format: text or json
    #[arg(long, env = "MUSTER_LOG_FORMAT", default_value = "text", global = true)]
    pub(crate) log_format: String,
    /// Timeout in seconds for a store or an etcd member that does not respond
    #[arg(long, default_value_t = 120, value_parser = clap::value_parser!(u64).range(1..), global = true)]
    pub(crate) patience: u64,
    #[command(subcommand)]
    pub(crate) command: BackupCommand,
}

/// A task of the program.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    /// Save a snapshot of an etcd cluster to a store
    Save(SaveArguments),
    /// Write every change of an etcd cluster to a store, until stopped
    Archive(ArchiveArguments),
    /// Send a saved snapshot to the agent that bootstraps a new cluster
    Restore(Box<RestoreArguments>),
    /// Print what --latest-of and --until select: the key of a snapshot, or REVISION@TIMELINE
    Resolve(ResolveArguments),
    /// Copy muster-backup to a directory, so that `save --verify` can run in the etcd image
    Install {
        /// Destination directory, which must exist
        #[arg(value_name = "DIR")]
        folder: PathBuf,
    },
    /// Exit with 1 and print the cause unless the archiver at this address is ready; the pod's readiness probe
    Probe {
        /// Address of the archiver's --listen port
        #[arg(value_name = "ADDR:PORT")]
        address: SocketAddr,
    },
    /// Do nothing until stopped, so that the kubectl plugin can run `fetch` or `list` in this pod
    Wait,
    /// Download a saved snapshot to a file, in the format of `etcdctl snapshot save`
    Fetch(FetchArguments),
    /// List the saved snapshots, and the ranges and gaps of continuous backups
    List(ListArguments),
}

/// A store, and the way into it.
#[derive(Debug, Clone, Args)]
pub(crate) struct StoreArguments {
    /// Store URL: s3://BUCKET/PREFIX, gs://BUCKET/PREFIX, az://CONTAINER/PREFIX or file:///PATH
    #[arg(long = "store", value_name = "URL", value_parser = store_url)]
    pub(crate) url: Url,
    /// Directory with one file per store setting, such as a mounted Secret
    ///
    /// Name each file after the provider's environment variable, for example AWS_ACCESS_KEY_ID, AWS_REGION,
    /// AZURE_STORAGE_ACCOUNT_KEY or GOOGLE_SERVICE_ACCOUNT_KEY. Environment variables also work, but the files take
    /// precedence. The file `ca.crt` holds additional CA certificates for the store, and `age-identity` holds the
    /// private keys for encrypted snapshots.
    #[arg(long, value_name = "DIR")]
    pub(crate) settings: Option<PathBuf>,
}

/// The certificate and the password for etcd and for agents.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct CertificateArguments {
    /// Directory with tls.crt, tls.key and ca.crt; if omitted, connections to the cluster are plaintext
    #[arg(long = "certificates", value_name = "DIR", requires = "server_name")]
    pub(crate) folder: Option<PathBuf>,
    /// Name to verify in the server certificates
    #[arg(long, value_name = "NAME", requires = "folder")]
    pub(crate) server_name: Option<String>,
    /// Log in as root with the password in this file, if etcd or the agent demands it
    #[arg(long, value_name = "FILE", env = PASSWORD_VARIABLE)]
    pub(crate) password_file: Option<PathBuf>,
}

/// The file for the last words of a run.
#[derive(Debug, Clone, Args)]
pub(crate) struct ResultArguments {
    /// File to write the JSON result to, for the operator
    #[arg(long = "result", value_name = "FILE", default_value = TERMINATION_LOG)]
    pub(crate) file: PathBuf,
}

/// A choice among the saved snapshots.
#[derive(Debug, Clone, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct Choice {
    /// Key of a snapshot as shown by `list`, or the path of a snapshot from another tool
    #[arg(long, conflicts_with_all = ["until", "timeline"])]
    pub(crate) key: Option<String>,
    /// Use the newest data of this cluster: the end of its continuous backup, or a later snapshot
    #[arg(long, value_name = "NAMESPACE/NAME", value_parser = cluster)]
    pub(crate) latest_of: Option<String>,
}

/// A point in the continuous backup of the cluster that `--latest-of` names.
#[derive(Debug, Clone, Args)]
pub(crate) struct PointArguments {
    /// Use the continuous backup up to this target: a time with its zone (2027-01-01T03:00:00Z), a revision, or `end` [default: end]
    #[arg(long, value_name = "TARGET")]
    pub(crate) until: Option<RestoreTarget>,
    /// Timeline as shown by `list`; needed only if several contain the target
    #[arg(long, value_name = "ID", requires = "until")]
    pub(crate) timeline: Option<TimelineId>,
    /// Without --timeline, look for the target only in the history of these etcd cluster IDs
    #[arg(long, value_name = "ID,ID,…", requires = "until")]
    pub(crate) lineage: Option<Lineage>,
    /// Prefer a base snapshot, and so users and roles, from before this time [default: the time in --until]
    #[arg(long, value_name = "TIME", requires = "until", value_parser = parse_time)]
    pub(crate) base_before: Option<Timestamp>,
}

fn parse_time(text: &str) -> Result<Timestamp, &'static str> {
    time::parse_lenient(text).ok_or("expected a time with its zone, for example 2027-01-01T03:00:00Z")
}

/// The arguments of `save`.
#[derive(Debug, Clone, Args)]
pub(crate) struct SaveArguments {
    #[command(flatten)]
    pub(crate) store: StoreArguments,
    /// Cluster to back up; used as the key prefix in the store
    #[arg(long, value_name = "NAMESPACE/NAME", value_parser = cluster)]
    pub(crate) cluster: String,
    /// Client URLs of all members; unreachable members are skipped
    #[arg(long, value_name = "URL,URL,…", value_parser = pod_url, value_delimiter = ',', required = true)]
    pub(crate) endpoints: Vec<Url>,
    #[command(flatten)]
    pub(crate) certificates: CertificateArguments,
    /// Encrypt the snapshot with this age public key; can be repeated
    #[arg(long = "recipient", value_name = "AGE1…")]
    pub(crate) recipients: Vec<String>,
    /// Verify the snapshot by starting etcd from it in this directory, and discard it if that fails
    ///
    /// Requires etcd and etcdutl, and free space of up to 3 times the database size.
    #[arg(long, value_name = "DIR")]
    pub(crate) verify: Option<PathBuf>,
    /// Name of the schedule that the snapshot belongs to
    #[arg(long, value_name = "NAME")]
    pub(crate) schedule: Option<String>,
    /// UID of the EtcdCluster; retention never deletes snapshots with a different UID
    #[arg(long, value_name = "UID")]
    pub(crate) instance: Option<String>,
    /// The data to restore that the cluster's manifest names, or `none`; recorded for `restore --pin`
    #[arg(long, env = "MUSTER_PIN", value_name = "TEXT")]
    pub(crate) pin: Option<String>,
    /// Mark the snapshot as doubtful, because the members' data differs and no majority agrees
    #[arg(long)]
    pub(crate) doubtful: bool,
    #[command(flatten)]
    pub(crate) keep: Keep,
    #[command(flatten)]
    pub(crate) result: ResultArguments,
}

/// The arguments of `archive`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ArchiveArguments {
    #[command(flatten)]
    pub(crate) store: StoreArguments,
    /// Cluster to back up; used as the key prefix in the store
    #[arg(long, value_name = "NAMESPACE/NAME", value_parser = cluster)]
    pub(crate) cluster: String,
    /// Client URLs of all members; unreachable members are skipped
    #[arg(long, value_name = "URL,URL,…", value_parser = pod_url, value_delimiter = ',', required = true)]
    pub(crate) endpoints: Vec<Url>,
    #[command(flatten)]
    pub(crate) certificates: CertificateArguments,
    /// Encrypt segments and base snapshots with this age public key; can be repeated
    #[arg(long = "recipient", value_name = "AGE1…")]
    pub(crate) recipients: Vec<String>,
    /// Name of the schedule that the archiver belongs to; each schedule in a store has its own window
    #[arg(long, value_name = "NAME")]
    pub(crate) schedule: Option<String>,
    /// UID of the EtcdCluster; timelines with a different UID are never continued or pruned
    #[arg(long, value_name = "UID")]
    pub(crate) instance: Option<String>,
    /// The data to restore that the cluster's manifest names, or `none`; recorded for `restore --pin`
    #[arg(long, env = "MUSTER_PIN", value_name = "TEXT")]
    pub(crate) pin: Option<String>,
    /// How long a change may wait before it is written to the store, from 1s to 5m
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = interval)]
    pub(crate) interval: Duration,
    /// How far back any revision can be restored; older changes are deleted
    #[arg(long, value_name = "DURATION", default_value = "72h", value_parser = window)]
    pub(crate) window: Duration,
    /// The window of another schedule in this store, in case its archiver has not recorded it; can be repeated
    #[arg(long = "other-window", value_name = "NAME=DURATION", value_parser = other_window)]
    pub(crate) other_windows: Vec<(String, Duration)>,
    /// Serve /readyz, /healthz, /metrics, /catalog and /revision here, without TLS or authentication
    #[arg(long, value_name = "ADDR:PORT")]
    pub(crate) listen: Option<SocketAddr>,
    /// For tests: the time between the markers of an idle cluster
    #[arg(long, hide = true, value_parser = interval)]
    pub(crate) marker_interval: Option<Duration>,
    /// For tests: the time between checks for compactions and for changes of users
    #[arg(long, hide = true, default_value = "1m", value_parser = interval)]
    pub(crate) check_interval: Duration,
    /// For tests: the time between rounds of pruning
    #[arg(long, hide = true, default_value = "10m", value_parser = |text: &str| duration::parse_typed(text).ok_or("expected a duration"))]
    pub(crate) prune_interval: Duration,
}

fn interval(text: &str) -> Result<Duration, &'static str> {
    let interval = duration::parse(text).filter(|it| INTERVALS.contains(it));
    interval.ok_or("expected a duration from 1s to 5m, for example 10s")
}

fn window(text: &str) -> Result<Duration, &'static str> {
    let window = duration::parse(text).filter(|it| WINDOWS.contains(it));
    window.ok_or("expected a duration from 1m to 3650d, for example 72h or 7d")
}

fn other_window(text: &str) -> Result<(String, Duration), &'static str> {
    let (schedule, length) = text
        .split_once('=')
        .ok_or("expected NAME=DURATION, for example nightly=72h")?;
    Ok((schedule.to_owned(), window(length)?))
}

/// The snapshots of the schedule that stay. Without any of these numbers, all do.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Args)]
pub(crate) struct Keep {
    /// Keep the schedule's N most recent snapshots; snapshots that no --keep flag selects are deleted
    #[arg(long = "keep-last", value_name = "N", requires = "schedule")]
    pub(crate) last: Option<usize>,
    /// Keep the latest snapshot of each of the last N hours that have one
    #[arg(long = "keep-hourly", value_name = "N", requires = "schedule")]
    pub(crate) hourly: Option<usize>,
    /// Keep the latest snapshot of each of the last N days (UTC) that have one
    #[arg(long = "keep-daily", value_name = "N", requires = "schedule")]
    pub(crate) daily: Option<usize>,
    /// Keep the latest snapshot of each of the last N weeks (starting on Monday) that have one
    #[arg(long = "keep-weekly", value_name = "N", requires = "schedule")]
    pub(crate) weekly: Option<usize>,
    /// Keep the latest snapshot of each of the last N months that have one
    #[arg(long = "keep-monthly", value_name = "N", requires = "schedule")]
    pub(crate) monthly: Option<usize>,
}

/// The check for a source that is left over from an earlier restore. Jobs get these in the environment, because they may run an
/// older image, which would reject the flags.
#[derive(Debug, Clone, Args)]
pub(crate) struct PinArguments {
    /// Stop if a restored cluster has saved snapshots with this --pin under --own-name
    #[arg(long, env = "MUSTER_PIN", value_name = "TEXT")]
    pub(crate) pin: Option<String>,
    /// Name under which the new cluster is backed up
    #[arg(long, env = "MUSTER_OWN_NAME", value_name = "NAMESPACE/NAME", value_parser = cluster, requires = "pin")]
    pub(crate) own_name: Option<String>,
    /// Store to which the new cluster is backed up [default: --store]
    #[arg(long, env = "MUSTER_OWN_STORE", value_name = "URL", value_parser = store_url, requires = "own_name")]
    pub(crate) own_store: Option<Url>,
    /// Get those snapshots from a `restore --list-only` that can read their store
    #[arg(long, env = "MUSTER_OWN_LISTED", requires = "own_name", conflicts_with = "own_store")]
    pub(crate) own_listed: bool,
    /// Restore in spite of --pin: always with `any`, or as long as this is the newest of those snapshots
    #[arg(long, env = "MUSTER_INSTEAD_OF", value_name = "KEY", requires = "own_name")]
    pub(crate) instead_of: Option<String>,
}

/// The arguments of `restore`.
#[derive(Debug, Clone, Args)]
pub(crate) struct RestoreArguments {
    #[command(flatten)]
    pub(crate) store: StoreArguments,
    #[command(flatten)]
    pub(crate) choice: Choice,
    #[command(flatten)]
    pub(crate) point: PointArguments,
    #[command(flatten)]
    pub(crate) pinned: PinArguments,
    /// Keep the users, roles and authentication setting of the running cluster with these client URLs
    #[arg(long, value_name = "URL,URL,…", value_parser = pod_url, value_delimiter = ',')]
    pub(crate) users_from: Vec<Url>,
    /// Directory for the unencrypted base snapshot and revisions of --latest-of and --users-from [default: $TMPDIR or /tmp]
    #[arg(long, value_name = "DIR")]
    pub(crate) scratch: Option<PathBuf>,
    /// Accept a snapshot from another tool even if its hash is missing or wrong, as in a copy of member/snap/db
    #[arg(long, conflicts_with = "latest_of")]
    pub(crate) skip_hash_check: bool,
    /// Restore nothing, but list the snapshots of --latest-of for a `restore --own-listed`
    #[arg(long, requires = "latest_of", requires = "unless_voter")]
    pub(crate) list_only: bool,
    /// Upload URL of the first member's agent, for example `http://db-0.db-peer.NAMESPACE.svc:2386/snapshot`
    #[arg(long, value_name = "URL", value_parser = pod_url)]
    pub(crate) to: Url,
    /// Exit with 0 and restore nothing if the agent with this status URL reports that it is a voter
    #[arg(long, value_name = "URL", value_parser = pod_url)]
    pub(crate) unless_voter: Option<Url>,
    /// etcd version of the new cluster; a snapshot from a newer minor version is rejected
    #[arg(long, value_name = "VERSION")]
    pub(crate) etcd_version: Option<Version>,
    #[command(flatten)]
    pub(crate) certificates: CertificateArguments,
    #[command(flatten)]
    pub(crate) result: ResultArguments,
}

/// The arguments of `resolve`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ResolveArguments {
    #[command(flatten)]
    pub(crate) store: StoreArguments,
    /// Cluster whose data to find
    #[arg(long, value_name = "NAMESPACE/NAME", value_parser = cluster)]
    pub(crate) latest_of: String,
    #[command(flatten)]
    pub(crate) point: PointArguments,
    #[command(flatten)]
    pub(crate) result: ResultArguments,
}

/// The arguments of `fetch`.
#[derive(Debug, Clone, Args)]
pub(crate) struct FetchArguments {
    #[command(flatten)]
    pub(crate) store: StoreArguments,
    #[command(flatten)]
    pub(crate) choice: Choice,
    #[command(flatten)]
    pub(crate) point: PointArguments,
    /// Directory for the unencrypted base snapshot and revisions of --latest-of [default: that of the output file]
    #[arg(long, value_name = "DIR", conflicts_with = "key")]
    pub(crate) scratch: Option<PathBuf>,
    /// Accept a snapshot from another tool even if its hash is missing or wrong, as in a copy of member/snap/db
    #[arg(long, conflicts_with = "latest_of")]
    pub(crate) skip_hash_check: bool,
    /// Read the age identity from standard input, up to its end or a NUL byte, in place of the one in --settings
    #[arg(long)]
    pub(crate) identity_from_stdin: bool,
    /// Output file, which must not exist yet, or - for standard output
    pub(crate) file: PathBuf,
}

/// The arguments of `list`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    pub(crate) store: StoreArguments,
    /// List only the snapshots of this cluster
    #[arg(value_name = "NAMESPACE/NAME", value_parser = cluster)]
    pub(crate) cluster: Option<String>,
    /// Output format; json requires NAMESPACE/NAME
    #[arg(long, value_enum, default_value = "table", requires_if("json", "cluster"))]
    pub(crate) output: ListOutput,
    /// Print nothing, but write the newest snapshots of NAMESPACE/NAME to this file, for the operator
    #[arg(long, value_name = "FILE", requires = "cluster", conflicts_with = "output")]
    pub(crate) result: Option<PathBuf>,
}

/// The forms in which `list` prints.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum ListOutput {
    Table,
    Json,
}

fn pod_url(text: &str) -> Result<Url, url::ParseError> {
    with_cluster_domain(text, &std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default())
}

/// Completes a host that ends in `NAMESPACE.svc` with the cluster domain. The resolver would first append `NAMESPACE.svc.DOMAIN`, and
/// gives up if the result is longer than DNS allows.
fn with_cluster_domain(text: &str, resolv_conf: &str) -> Result<Url, url::ParseError> {
    let mut url = Url::parse(text)?;
    let host = url.host_str().unwrap_or_default();
    let namespace = host.strip_suffix(".svc").and_then(|rest| rest.rsplit('.').next());
    if let Some(domain) = namespace.and_then(|namespace| search_domain(resolv_conf, namespace)) {
        url.set_host(Some(&format!("{host}.{domain}.")))?;
    }
    Ok(url)
}

fn store_url(text: &str) -> Result<Url, String> {
    let explain =
        |error| format!("{error}; expected a URL such as s3://BUCKET/PREFIX, or file:///PATH for a directory");
    text.parse().map_err(explain)
}

/// Reads the name of a cluster, which becomes two folders in the store.
fn cluster(text: &str) -> Result<String, String> {
    let is_name = |part: &str| {
        let may = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || "-.".contains(letter);
        part.starts_with(|first: char| first.is_ascii_alphanumeric()) && part.chars().all(may)
    };
    match text.split_once('/') {
        Some((namespace, name)) if is_name(namespace) && is_name(name) => Ok(text.to_owned()),
        _ => Err("expected NAMESPACE/NAME".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    fn parse(line: &str) -> Result<Invocation, clap::Error> {
        Invocation::try_parse_from(line.split(' '))
    }

    #[test]
    fn the_command_line_of_a_job_is_understood() {
        Invocation::command().debug_assert();
        let save = "muster-backup save --store s3://b/f --settings /s --cluster prod/db --endpoints https://a:2379,https://b:2379 \
                    --certificates /c --server-name db.prod.svc --recipient age1a --recipient age1b --schedule nightly \
                    --keep-last 3 --keep-daily 7 --result /r";
        let BackupCommand::Save(save) = parse(save).unwrap().command else {
            panic!("not a save");
        };
        assert_eq!((save.endpoints.len(), save.recipients.len()), (2, 2));
        assert_eq!(
            (save.keep.last, save.keep.hourly, save.keep.daily),
            (Some(3), None, Some(7))
        );
        let restore = "muster-backup restore --store gs://b --latest-of prod/db --to http://db-0:2386/snapshot --etcd-version 3.6.16";
        assert!(parse(restore).is_ok());
    }

    #[test]
    fn a_path_as_the_store_is_refused_with_the_form_for_a_directory() {
        let error = parse("muster-backup list --store /backups").unwrap_err();
        assert!(error.to_string().contains("file:///PATH"), "{error}");
    }

    #[test]
    fn only_a_host_in_the_own_namespace_gets_the_cluster_domain() {
        let resolv_conf = "search prod.svc.my.domain svc.my.domain my.domain\n";
        let completed = |text| with_cluster_domain(text, resolv_conf).unwrap().to_string();
        assert_eq!(
            completed("https://db-0.db-peer.prod.svc:2386/snapshot"),
            "https://db-0.db-peer.prod.svc.my.domain.:2386/snapshot"
        );
        for url in ["http://db.test.svc:2379/", "http://db.prod:2379/", "http://[::1]:2379/"] {
            assert_eq!(completed(url), url);
        }
    }

    #[test]
    fn invalid_arguments_are_refused() {
        for line in [
            "muster-backup archive --store s3://b --cluster prod/db --endpoints http://a:2379 --interval 0s",
            "muster-backup archive --store s3://b --cluster prod/db --endpoints http://a:2379 --window 72",
            "muster-backup list --store /folder",
            "muster-backup list --store s3://b db",
            "muster-backup list --store s3://b --output json",
            "muster-backup list --store s3://b ../db",
            "muster-backup fetch --store s3://b file",
            "muster-backup fetch --store s3://b --until end file",
            "muster-backup fetch --store s3://b --key a --until end file",
            "muster-backup fetch --store s3://b --latest-of prod/db --until 2027-01-01T03:00:00 file",
            "muster-backup fetch --store s3://b --latest-of prod/db --until end --timeline 7 file",
            "muster-backup fetch --store s3://b --key a --scratch /s file",
            "muster-backup fetch --store s3://b --key a --latest-of prod/db file",
            "muster-backup save --store s3://b --cluster prod/db --endpoints http://a:2379 --keep-last 3",
            "muster-backup save --store s3://b --cluster prod/db --endpoints http://a:2379 --certificates /c",
        ] {
            assert!(parse(line).is_err(), "{line}");
        }
    }

    #[test]
    fn released_commands_and_flags_stay() {
        muster_test_compatibility::assert_commands_kept("muster-backup", &Invocation::command());
    }
}
