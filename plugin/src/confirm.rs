//! Asks for confirmation before a command that discards data, unless the user passed `--yes`.

use std::io::{BufRead, IsTerminal as _, Write, stderr, stdin};

use anyhow::{Context as _, Result, ensure};

/// Asks whether to carry out the plan that the command has just printed. The answer can take any time, so the caller
/// must repeat its safety checks afterwards.
///
/// # Errors
/// There is no terminal, or the answer is not yes.
pub(crate) async fn confirm() -> Result<()> {
    let terminal = stdin().is_terminal() && stderr().is_terminal();
    // On another thread, so that Ctrl-C still interrupts the command.
    tokio::task::spawn_blocking(move || ask(terminal, stdin().lock(), stderr())).await?
}

fn ask(terminal: bool, mut input: impl BufRead, mut prompt: impl Write) -> Result<()> {
    ensure!(
        terminal,
        "nothing was changed: there is no terminal to ask for confirmation. Pass --yes to proceed"
    );
    write!(prompt, "Proceed? [y/N] ").context("cannot ask for confirmation")?;
    let mut answer = String::new();
    input.read_line(&mut answer).context("cannot read the answer")?;
    ensure!(
        matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"),
        "cancelled: nothing was changed"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_yes_confirms() {
        for (answer, confirmed) in [
            ("y\n", true),
            (" Yes\n", true),
            ("n\n", false),
            ("yesterday\n", false),
            ("\n", false),
            ("", false),
        ] {
            let mut prompt = vec![];
            assert_eq!(
                ask(true, answer.as_bytes(), &mut prompt).is_ok(),
                confirmed,
                "{answer:?}"
            );
            assert_eq!(prompt, b"Proceed? [y/N] ");
        }
    }

    #[test]
    fn without_a_terminal_the_command_fails_and_names_the_flag() {
        let mut prompt = vec![];
        let error = ask(false, &b"yes\n"[..], &mut prompt).unwrap_err().to_string();
        assert!(error.contains("Pass --yes") && prompt.is_empty(), "{error}");
    }
}
