//! Commands of `muster-agent`, one for each role in the agent's container.

use clap::{Parser, Subcommand};

use crate::password_test::PasswordTest;
use crate::pod::config::Config;
use crate::process::logs::LogFormat;
use crate::sidecar::install;
use crate::upgrade_check::UpgradeCheck;

/// The sidecar that runs in every etcd pod of a Muster cluster.
#[derive(Debug, Parser)]
#[command(version)]
pub struct Options {
    /// Log filter, as tracing directives.
    #[arg(long, env = "MUSTER_LOG", default_value = "info", global = true)]
    pub(crate) log: String,
    /// Log format.
    #[arg(long, env = "MUSTER_LOG_FORMAT", value_enum, default_value = "text", global = true)]
    pub(crate) log_format: LogFormat,
    /// The subcommand to run.
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// The roles of the executable.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run the agent, and restart it if it exits.
    Serve,
    /// Run the agent as a child process of `serve`.
    #[command(hide = true)]
    ServeWorker(Box<Config>),
    /// Copy the launcher from this executable's directory to where the etcd container can run it.
    Install {
        /// Destination path.
        #[arg(default_value = install::TARGET)]
        target: std::path::PathBuf,
    },
    /// Exit with 1 unless the cluster can take a Helm upgrade or rollback. The etcd chart runs this as a hook.
    CheckUpgrade(Box<UpgradeCheck>),
    /// Exit with 1 unless etcd refuses a client without the root password. The etcd chart runs this as a test.
    CheckPassword(PasswordTest),
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn released_commands_and_flags_stay() {
        muster_test_compatibility::assert_commands_kept("muster-agent", &super::Options::command());
    }
}
