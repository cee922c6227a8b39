//! Builds kubectl commands that a user can paste: they address the same namespace and context as the plugin.

/// The flags that select the namespace and, if the user passed them, the context and the kubeconfig.
#[derive(Debug, Clone)]
pub(crate) struct Kubectl {
    flags: String,
}

impl Kubectl {
    pub(crate) fn new(namespace: &str) -> Self {
        Self {
            flags: format!("-n {}", quoted(namespace)),
        }
    }

    /// Adds a flag to every command, if it has a value.
    pub(crate) fn with(mut self, flag: &str, value: Option<&str>) -> Self {
        if let Some(value) = value {
            self.flags = format!("{} {flag} {}", self.flags, quoted(value));
        }
        self
    }

    /// Returns `kubectl ARGUMENTS` with the flags, which go before a `--` or a pipe.
    pub(crate) fn command(&self, arguments: &str) -> String {
        let ends = [" -- ", " | "].into_iter().filter_map(|end| arguments.find(end));
        let (own, rest) = arguments.split_at(ends.min().unwrap_or(arguments.len()));
        format!("kubectl {own} {}{rest}", self.flags)
    }

    /// Returns a command of this plugin in backticks, for use in a sentence.
    pub(crate) fn muster(&self, arguments: &str) -> String {
        format!("`{}`", self.command(&format!("muster {arguments}")))
    }
}

/// Quotes a word for a POSIX shell, if necessary.
pub(crate) fn quoted(word: &str) -> String {
    let is_safe = |letter: char| letter.is_ascii_alphanumeric() || "-_./:=@,+%".contains(letter);
    if !word.is_empty() && word.chars().all(is_safe) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_addresses_the_same_namespace_and_context() {
        let kubectl = Kubectl::new("apps").with("--context", Some("it's prod"));
        assert_eq!(
            kubectl.with("--kubeconfig", None).command("get pods"),
            r"kubectl get pods -n apps --context 'it'\''s prod'"
        );
    }

    #[test]
    fn flags_go_before_the_arguments_of_another_program() {
        let kubectl = Kubectl::new("apps");
        assert_eq!(
            kubectl.muster("etcdctl db -- alarm list | head"),
            "`kubectl muster etcdctl db -n apps -- alarm list | head`"
        );
        assert_eq!(kubectl.command("logs db-0 | head"), "kubectl logs db-0 -n apps | head");
    }
}
