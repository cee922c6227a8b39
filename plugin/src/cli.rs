//! The command line. Flags that kubectl has are called as there.

use anyhow::Result;
use clap::{Command, CommandFactory as _, Parser, Subcommand};

use crate::commands::{
    backup, complete, defrag, doctor, etcdctl, events, hibernate, members, promote_leader, recover, replace, report,
    restart, restore, snapshot, status, why,
};
use crate::kubernetes::ConnectFlags;
use crate::output::print;

/// The plugin's name, as people type it.
const NAME: &str = "kubectl muster";

const EXAMPLES: &str = "\
Examples:
  kubectl muster status -A               all clusters at a glance
  kubectl muster status db               one cluster: members, database, conditions
  kubectl muster why db                  what it waits for, and what would help
  kubectl muster etcdctl db -- get / --prefix --keys-only
  kubectl muster snapshot db db.snapshot

Exit codes: 0 done, 1 failed, 2 wrong usage; `doctor` and `etcdctl` have their own.";

/// See, ask and look after etcd clusters that Muster runs.
///
/// Everything goes through the API server: no route to the pods is needed.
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
    Etcdctl(etcdctl::EtcdctlArguments),
    PromoteLeader(promote_leader::PromoteLeaderArguments),
    Restart(restart::RestartArguments),
    Replace(replace::ReplaceArguments),
    Recover(recover::RecoverArguments),
    Hibernate(hibernate::HibernateArguments),
    Wake(hibernate::WakeArguments),
    Snapshot(snapshot::SnapshotArguments),
    Restore(restore::HandInArguments),
    Backup(backup::BackupArguments),
    Doctor(doctor::DoctorArguments),
    Report(report::ReportArguments),
    Defrag(defrag::DefragArguments),
    /// Print a completion script for a shell
    #[command(after_help = "\
Examples:
  kubectl muster completion bash > ~/.local/share/bash-completion/completions/kubectl-muster
  kubectl muster completion zsh > ~/.zfunc/_kubectl-muster

It completes `kubectl-muster`. For `kubectl muster`, also put a program called
kubectl_complete-muster into the PATH: docs/reference/kubectl-plugin.md has its two lines.")]
    Completion {
        /// The shell
        shell: clap_complete::Shell,
    },
    /// Print what the last word of a line may be
    #[command(name = "__complete", hide = true, disable_help_flag = true)]
    Complete {
        /// The words of the line
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        words: Vec<String>,
    },
}

/// The definition of the command line.
pub(crate) fn command() -> Command {
    CommandLine::command()
}

/// Carries out the command line, and gives the exit code.
///
/// # Errors
/// The command could not do its work; the error is a sentence for people.
pub(crate) async fn run() -> Result<i32> {
    let CommandLine { place, command } = CommandLine::parse();
    if let PluginCommand::Completion { shell } = command {
        let mut script = vec![];
        clap_complete::generate(shell, &mut self::command(), "kubectl-muster", &mut script);
        print(&String::from_utf8_lossy(&script))?;
        return Ok(0);
    }
    if let PluginCommand::Complete { words } = command {
        print(&complete::complete(&self::command(), &words).await)?;
        return Ok(0);
    }
    let kubernetes = place.connect().await?;
    match command {
        PluginCommand::Status(arguments) => status::run(&kubernetes, &arguments).await?,
        PluginCommand::Why(arguments) => why::run(&kubernetes, &arguments).await?,
        PluginCommand::Events(arguments) => events::run(&kubernetes, &arguments).await?,
        PluginCommand::Members(arguments) => members::run(&kubernetes, &arguments).await?,
        PluginCommand::Etcdctl(arguments) => return etcdctl::run(&kubernetes, &arguments).await,
        PluginCommand::PromoteLeader(arguments) => promote_leader::run(&kubernetes, &arguments).await?,
        PluginCommand::Restart(arguments) => restart::run(&kubernetes, &arguments).await?,
        PluginCommand::Replace(arguments) => replace::run(&kubernetes, &arguments).await?,
        PluginCommand::Recover(arguments) => recover::run(&kubernetes, &arguments).await?,
        PluginCommand::Hibernate(arguments) => hibernate::hibernate(&kubernetes, &arguments).await?,
        PluginCommand::Wake(arguments) => hibernate::wake(&kubernetes, &arguments).await?,
        PluginCommand::Snapshot(arguments) => snapshot::run(&kubernetes, &arguments).await?,
        PluginCommand::Restore(arguments) => restore::run(&kubernetes, &arguments).await?,
        PluginCommand::Backup(arguments) => backup::run(&kubernetes, &arguments).await?,
        PluginCommand::Doctor(arguments) => return doctor::run(&kubernetes, &arguments).await,
        PluginCommand::Report(arguments) => report::run(&kubernetes, &arguments).await?,
        PluginCommand::Defrag(arguments) => defrag::run(&kubernetes, &arguments).await?,
        PluginCommand::Completion { .. } | PluginCommand::Complete { .. } => {}
    }
    Ok(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_sound_and_each_command_has_an_example() {
        let mut command = command();
        command.clone().debug_assert();
        for task in command.get_subcommands_mut().filter(|task| !task.is_hide_set()) {
            let help = task.render_long_help().to_string();
            assert!(help.contains("Example"), "{help}");
        }
    }

    #[test]
    fn released_commands_and_flags_stay() {
        muster_test_compatibility::assert_commands_kept("kubectl-muster", &command());
    }
}
