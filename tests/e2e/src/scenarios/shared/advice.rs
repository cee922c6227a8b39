//! Runs the commands that a message offers, as an administrator would paste them into a shell.

use anyhow::{Context as _, Result, ensure};
use tokio::process::Command;

use super::plugin::Plugin;

/// The commands of a message: those in backticks, and the one that ends it.
fn commands(message: &str) -> Vec<&str> {
    let parts: Vec<&str> = message.split('`').collect();
    let quoted = parts.iter().skip(1).step_by(2).copied();
    let last = parts.last().and_then(|text| Some(&text[text.rfind("kubectl ")?..]));
    let all = quoted.chain(last.map(|command| command.trim_end_matches('.')));
    all.filter(|command| command.starts_with("kubectl ")).collect()
}

impl Plugin<'_> {
    /// Runs the first command of a text that changes something, which is the one that users paste. Returns that command.
    pub(crate) async fn follow_first(&self, text: &str) -> Result<String> {
        let only_reads = |command: &str| [" get ", " why ", " status "].iter().any(|verb| command.contains(verb));
        let first = text.lines().flat_map(commands).find(|command| !only_reads(command));
        let first = first.with_context(|| format!("no command is offered: {text}"))?;
        self.follow(&format!("`{first}`"), "kubectl").await?;
        Ok(first.to_owned())
    }

    /// Runs each offered command that contains `word`, and confirms those of the plugin.
    pub(crate) async fn follow(&self, message: &str, word: &str) -> Result<()> {
        let mut commands = commands(message);
        commands.retain(|command| command.contains(word));
        ensure!(!commands.is_empty(), "no command has {word:?}: {message}");
        for command in commands {
            let mut line = command.to_owned();
            // Without the flag, the namespace is that of the administrator's context.
            if !line.contains(&self.cx.namespace) {
                line = format!("{line} -n {}", self.cx.namespace);
            }
            if line.starts_with("kubectl muster ") {
                line.push_str(" --yes");
            }
            self.cx.step(&line);
            let mut shell = Command::new("sh");
            let output = shell.args(["-c", &line]).env("PATH", &self.path).output().await;
            let output = output.context("cannot start sh")?;
            let said = String::from_utf8_lossy(&output.stderr);
            ensure!(output.status.success(), "{line}: {said}");
        }
        Ok(())
    }
}
