//! The command line. The operator's Jobs use it, and people.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use muster_api::version::Version;
use url::Url;

/// The file that the kubelet reads when a container has ended.
pub(crate) const TERMINATION_LOG: &str = "/dev/termination-log";

/// Streams an etcd snapshot into an object store, and back.
#[derive(Debug, Parser)]
#[command(name = "muster-backup", version)]
pub(crate) struct Invocation {
    /// Log filter, as tracing directives
    #[arg(long, env = "MUSTER_LOG", default_value = "info,object_store=warn", global = true)]
    pub(crate) log: String,
    /// Seconds to wait for a store or a member that says nothing
    #[arg(long, default_value_t = 120, value_parser = clap::value_parser!(u64).range(1..), global = true)]
    pub(crate) patience: u64,
    #[command(subcommand)]
    pub(crate) command: BackupCommand,
}

/// A task of the program.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    /// Save a snapshot of a cluster in a store
    Save(SaveArguments),
    /// Give a saved snapshot to the seat that founds a new cluster from it
    Restore(RestoreArguments),
    /// Print the key of the snapshot that --latest-of stands for
    Resolve(ResolveArguments),
    /// Copy this program and age to a folder, for a container with etcd's image: `save --verify` needs both
    Install {
        /// The folder; it has to exist
        folder: PathBuf,
    },
    /// Write a saved snapshot to a file, as `etcdctl snapshot save` does
    Fetch(FetchArguments),
    /// List the saved snapshots
    List(ListArguments),
}

/// A store, and the way into it.
#[derive(Debug, Clone, Args)]
pub(crate) struct StoreArguments {
    /// The store: s3://BUCKET/FOLDER, gs://BUCKET/FOLDER, az://CONTAINER/FOLDER or file:///FOLDER
    #[arg(long = "store", value_name = "URL")]
    pub(crate) url: Url,
    /// Folder with a file for each setting of the store, as a mounted Secret has them
    ///
    /// The names are those of the environment variables of the store's own tools, for example AWS_ACCESS_KEY_ID, AWS_REGION,
    /// AZURE_STORAGE_ACCOUNT_KEY or GOOGLE_SERVICE_ACCOUNT_KEY. The environment counts too, and the folder wins. The file
    /// `ca.crt` has further authorities that may sign the store's certificate, `age-identity` the secret keys for encrypted
    /// snapshots.
    #[arg(long, value_name = "FOLDER")]
    pub(crate) settings: Option<PathBuf>,
}

/// The certificate for etcd and for agents.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct CertificateArguments {
    /// Folder with tls.crt, tls.key and ca.crt; without it the cluster is asked in plain text
    #[arg(long = "certificates", value_name = "FOLDER", requires = "server_name")]
    pub(crate) folder: Option<PathBuf>,
    /// The name in the servers' certificates
    #[arg(long, value_name = "NAME", requires = "folder")]
    pub(crate) server_name: Option<String>,
}

/// The file for the last words of a run.
#[derive(Debug, Clone, Args)]
pub(crate) struct ResultArguments {
    /// File for the result, which the operator reads
    #[arg(long = "result", value_name = "FILE", default_value = TERMINATION_LOG)]
    pub(crate) file: PathBuf,
}

/// A choice among the saved snapshots.
#[derive(Debug, Clone, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct Choice {
    /// The key of a snapshot, as `list` shows it, or the path of a snapshot that another tool has stored
    #[arg(long)]
    pub(crate) key: Option<String>,
    /// The newest snapshot of this cluster
    #[arg(long, value_name = "NAMESPACE/NAME", value_parser = cluster)]
    pub(crate) latest_of: Option<String>,
}

/// The arguments of `save`.
#[derive(Debug, Clone, Args)]
pub(crate) struct SaveArguments {
    #[command(flatten)]
    pub(crate) store: StoreArguments,
    /// The cluster, for the names in the store
    #[arg(long, value_name = "NAMESPACE/NAME", value_parser = cluster)]
    pub(crate) cluster: String,
    /// Client URLs of all members; some may not exist or not answer
    #[arg(long, value_name = "URL,URL,…", value_delimiter = ',', required = true)]
    pub(crate) endpoints: Vec<Url>,
    #[command(flatten)]
    pub(crate) certificates: CertificateArguments,
    /// Encrypt the snapshot with age for this public key; may be repeated
    #[arg(long = "recipient", value_name = "AGE1…")]
    pub(crate) recipients: Vec<String>,
    /// Start etcd with the snapshot in this folder, and keep it only if that works
    ///
    /// The programs etcd and etcdutl do it. The folder takes up to three times the size of the database.
    #[arg(long, value_name = "FOLDER")]
    pub(crate) verify: Option<PathBuf>,
    /// The schedule that the snapshot belongs to
    #[arg(long, value_name = "NAME")]
    pub(crate) schedule: Option<String>,
    /// The UID of the EtcdCluster; retention deletes no snapshot of another one
    #[arg(long, value_name = "UID")]
    pub(crate) instance: Option<String>,
    /// Mark the snapshot as doubtful, because the members' data differs and no majority agrees
    #[arg(long)]
    pub(crate) doubtful: bool,
    #[command(flatten)]
    pub(crate) keep: Keep,
    #[command(flatten)]
    pub(crate) result: ResultArguments,
}

/// The snapshots of the schedule that stay. Without any of these numbers, all do.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Args)]
pub(crate) struct Keep {
    /// Keep this many of the schedule's newest snapshots, and delete those that no --keep flag keeps
    #[arg(long = "keep-last", value_name = "N", requires = "schedule")]
    pub(crate) last: Option<usize>,
    /// Keep the newest snapshot of each hour, for the last N hours that have one
    #[arg(long = "keep-hourly", value_name = "N", requires = "schedule")]
    pub(crate) hourly: Option<usize>,
    /// The same for days (UTC)
    #[arg(long = "keep-daily", value_name = "N", requires = "schedule")]
    pub(crate) daily: Option<usize>,
    /// The same for weeks, which begin on Monday
    #[arg(long = "keep-weekly", value_name = "N", requires = "schedule")]
    pub(crate) weekly: Option<usize>,
    /// The same for months
    #[arg(long = "keep-monthly", value_name = "N", requires = "schedule")]
    pub(crate) monthly: Option<usize>,
}

/// The arguments of `restore`.
#[derive(Debug, Clone, Args)]
pub(crate) struct RestoreArguments {
    #[command(flatten)]
    pub(crate) store: StoreArguments,
    #[command(flatten)]
    pub(crate) choice: Choice,
    /// Accept a snapshot of another tool whose hash is missing or wrong, such as a copy of member/snap/db
    #[arg(long, conflicts_with = "latest_of")]
    pub(crate) skip_hash_check: bool,
    /// URL of the founding seat that takes the snapshot, for example `http://db-0.db-peer.NAMESPACE.svc:2386/snapshot`
    #[arg(long, value_name = "URL")]
    pub(crate) to: Url,
    /// Version of etcd that is to start with the data: a snapshot of a later minor version is not brought to it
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
    /// The cluster whose newest snapshot is meant
    #[arg(long, value_name = "NAMESPACE/NAME", value_parser = cluster)]
    pub(crate) latest_of: String,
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
    /// Accept a snapshot of another tool whose hash is missing or wrong, such as a copy of member/snap/db
    #[arg(long, conflicts_with = "latest_of")]
    pub(crate) skip_hash_check: bool,
    /// The file to write; there must be none of this name
    pub(crate) file: PathBuf,
}

/// The arguments of `list`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    pub(crate) store: StoreArguments,
    /// Only those of this cluster
    #[arg(value_name = "NAMESPACE/NAME", value_parser = cluster)]
    pub(crate) cluster: Option<String>,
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
    fn what_cannot_be_meant_is_refused() {
        for line in [
            "muster-backup list --store /folder",
            "muster-backup list --store s3://b db",
            "muster-backup list --store s3://b ../db",
            "muster-backup fetch --store s3://b file",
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
