//! The command line. Flags shared with kubectl have kubectl's names.

use std::ffi::OsString;

use anyhow::Result;
use clap::error::ErrorKind;
use clap::{Command, CommandFactory as _, Parser, Subcommand};

use crate::commands::{
    backup, backups, complete, defrag, doctor, etcdctl, events, export, hibernate, members, promote_leader, recover,
    replace, report, restart, restore, rollback, snapshot, status, undelete, usage, why,
};
use crate::kubernetes::ConnectFlags;
use crate::output::print;

/// The command that users type.
const NAME: &str = "kubectl muster";

const EXAMPLES: &str = "\
Examples:
  kubectl muster status -A               list all clusters
  kubectl muster status db               show members, database and conditions
  kubectl muster why db                  explain a problem and how to fix it
  kubectl muster usage db                show which prefixes and keys fill the database
  kubectl muster etcdctl db -- get / --prefix --keys-only
  kubectl muster snapshot db db.snapshot

Exit codes: 0 success, 1 failure, 2 usage error. `doctor` and `etcdctl` have their own.";

/// Inspect and operate etcd clusters managed by Muster.
///
/// The plugin needs access to the API server, but not to the pod network.
#[derive(Debug, Parser)]
#[command(name = NAME, bin_name = NAME, version, after_help = EXAMPLES)]
struct CommandLine {
    #[command(flatten)]
    place: ConnectFlags,
    #[command(subcommand)]
    command: PluginCommand,
}

#[derive(Debug, Subcommand)]
enum PluginCommand {
    Status(status::StatusArguments),
    Why(why::WhyArguments),
    Events(events::EventsArguments),
    Members(members::MembersArguments),
    Usage(usage::UsageArguments),
    Etcdctl(etcdctl::EtcdctlArguments),
    PromoteLeader(promote_leader::PromoteLeaderArguments),
    Restart(restart::RestartArguments),
    Replace(replace::ReplaceArguments),
    Recover(recover::RecoverArguments),
    Hibernate(hibernate::HibernateArguments),
    Wake(hibernate::WakeArguments),
    Snapshot(snapshot::SnapshotArguments),
    Restore(restore::RestoreArguments),
    Backup(backup::BackupArguments),
    Backups(backups::BackupsArguments),
    Rollback(rollback::RollbackArguments),
    Undelete(undelete::UndeleteArguments),
    Export(export::ExportArguments),
    Doctor(doctor::DoctorArguments),
    Report(report::ReportArguments),
    Defrag(defrag::DefragArguments),
    /// Print a shell completion script
    #[command(after_help = "\
Examples:
  kubectl muster completion bash > ~/.local/share/bash-completion/completions/kubectl-muster
  kubectl muster completion zsh > ~/.zfunc/_kubectl-muster

The script completes `kubectl-muster`. To complete `kubectl muster` as well, add
kubectl_complete-muster to your PATH: see docs/reference/kubectl-plugin.md.")]
    Completion {
        /// Shell to print the script for
        shell: clap_complete::Shell,
    },
    /// Print the completions for the last word of a command line
    #[command(name = "__complete", hide = true, disable_help_flag = true)]
    Complete {
        /// Words of the command line
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        words: Vec<String>,
    },
}

/// The definition of the command line.
pub(crate) fn command() -> Command {
    CommandLine::command()
}

/// Parses the arguments. If those for etcdctl need a `--`, the error shows the corrected command.
fn parse(arguments: Vec<OsString>) -> Result<CommandLine, clap::Error> {
    let words: Vec<_> = arguments
        .iter()
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    CommandLine::try_parse_from([NAME.into()].into_iter().chain(arguments)).map_err(|error| {
        match (error.kind(), etcdctl::corrected(&words)) {
            (kind @ (ErrorKind::UnknownArgument | ErrorKind::ArgumentConflict), Some(line)) => {
                clap::Error::raw(kind, format!("put -- before the arguments for etcdctl:\n\n  {line}\n"))
            }
            _ => error,
        }
    })
}

/// Runs the command and returns the exit code.
///
/// # Errors
/// The command failed. The error's message is meant for the user.
pub(crate) async fn run() -> Result<i32> {
    let CommandLine { place, command } =
        parse(std::env::args_os().skip(1).collect()).unwrap_or_else(|error| error.exit());
    // Only the commands that await this need a kubeconfig.
    let kubernetes = place.connect();
    match command {
        PluginCommand::Status(arguments) => status::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Why(arguments) => why::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Events(arguments) => events::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Members(arguments) => members::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Etcdctl(arguments) => return etcdctl::run(&kubernetes.await?, &arguments).await,
        PluginCommand::PromoteLeader(arguments) => promote_leader::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Restart(arguments) => restart::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Replace(arguments) => replace::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Recover(arguments) => recover::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Hibernate(arguments) => hibernate::hibernate(&kubernetes.await?, &arguments).await?,
        PluginCommand::Wake(arguments) => hibernate::wake(&kubernetes.await?, &arguments).await?,
        PluginCommand::Snapshot(arguments) => snapshot::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Restore(arguments) => restore::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Backup(arguments) => backup::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Backups(arguments) => backups::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Rollback(arguments) => rollback::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Undelete(arguments) => undelete::run(&kubernetes.await?, arguments).await?,
        PluginCommand::Export(arguments) => export::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Doctor(arguments) => return doctor::run(&kubernetes.await?, &arguments).await,
        PluginCommand::Report(arguments) => report::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Defrag(arguments) => defrag::run(&kubernetes.await?, &arguments).await?,
        PluginCommand::Usage(arguments) => usage::run(&place, arguments).await?,
        PluginCommand::Complete { words } => print(&complete::complete(&self::command(), &words).await)?,
        PluginCommand::Completion { shell } => {
            let mut script = vec![];
            clap_complete::generate(shell, &mut self::command(), "kubectl-muster", &mut script);
            print(&String::from_utf8_lossy(&script))?;
        }
    }
    Ok(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_valid_and_each_command_has_an_example() {
        let mut command = command();
        command.clone().debug_assert();
        for task in command.get_subcommands_mut().filter(|task| !task.is_hide_set()) {
            let help = task.render_long_help().to_string();
            assert!(help.contains("Example"), "{help}");
        }
    }

    /// The arguments for etcdctl, or the usage error.
    fn etcdctl_line(line: &str) -> String {
        match parse(line.split(' ').map(OsString::from).collect()) {
            Ok(CommandLine {
                place,
                command: PluginCommand::Etcdctl(arguments),
            }) => {
                assert!(format!("{place:?}").contains("apps"), "{place:?}");
                arguments.for_etcdctl().collect::<Vec<_>>().join(" ")
            }
            Ok(other) => panic!("{other:?}"),
            Err(error) => format!("{} {error}", error.exit_code()),
        }
    }

    #[test]
    fn etcdctl_needs_no_separator_without_flags() {
        assert_eq!(etcdctl_line("etcdctl db get k -n apps"), "get k");
        assert_eq!(etcdctl_line("etcdctl db -n apps -- put k -- -n"), "put k -- -n");
        assert!(etcdctl_line("etcdctl db").starts_with("2 "));
    }

    #[test]
    fn an_ambiguous_etcdctl_command_is_corrected() {
        for (line, corrected) in [
            ("etcdctl db get k* --prefix -n apps", "db -n apps -- get 'k*' --prefix"),
            (
                "--context=a etcdctl db -w json get k",
                "db --context=a -- -w json get k",
            ),
            ("etcdctl db put k -- -n", "db -- put k -- -n"),
            ("etcdctl db del k -- --prefix", "db -- del k --prefix"),
        ] {
            let error = etcdctl_line(line);
            let expected = format!("\n  kubectl muster etcdctl {corrected}\n");
            assert!(error.starts_with("2 ") && error.ends_with(&expected), "{error}");
        }
        assert!(!etcdctl_line("etcdctl --wrong db -- get k").contains("put --"));
    }

    #[test]
    fn released_commands_and_flags_stay() {
        muster_test_compatibility::assert_commands_kept("kubectl-muster", &command());
    }
}
