//! The variables of etcd's container that etcd, `etcdutl` and `etcdctl` do not inherit.

use std::path::Path;
use std::process::Command;

use muster_api::protocol::environment::{KEEP, is_etcd_flag, is_proxy, is_tool_flag};

/// A program that is started in etcd's container.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reader {
    /// etcd or `etcdutl`. Neither reads the variables of `etcdctl`.
    Etcd,
    /// `etcdctl` in the preStop hook, whose flags would conflict even with the spec's variables.
    Hook,
    /// `etcdctl` with a user's arguments.
    Etcdctl,
}

impl Reader {
    /// A command that runs `program` without the variables that it must not get.
    pub(crate) fn command(self, program: &Path) -> Command {
        let mut command = Command::new(program);
        for name in self.unwanted() {
            command.env_remove(name);
        }
        command
    }

    /// The names of this process's variables that the program must not get, in order.
    fn unwanted(self) -> Vec<String> {
        let keep = std::env::var(KEEP).unwrap_or_default();
        let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
        let mut names: Vec<String> = names.filter(|name| self.drops(name, &keep)).collect();
        names.sort();
        names
    }

    fn drops(self, name: &str, keep: &str) -> bool {
        let injected = !is_listed(name, keep);
        let misread_flag = match self {
            Self::Etcd => false,
            Self::Hook => is_tool_flag(name),
            Self::Etcdctl => is_tool_flag(name) && injected,
        };
        is_etcd_flag(name) || misread_flag || (is_proxy(name) && injected)
    }
}

/// Whether the spec sets this variable.
pub(crate) fn is_kept(name: &str) -> bool {
    std::env::var(KEEP).is_ok_and(|keep| is_listed(name, &keep))
}

fn is_listed(name: &str, keep: &str) -> bool {
    keep.split(',').any(|kept| kept.trim() == name)
}

/// Logs what etcd does not get. Only the names: the URL of a proxy may contain a password.
pub(crate) fn log_dropped() {
    let names = Reader::Etcd.unwanted();
    if !names.is_empty() {
        tracing::warn!(
            "not passing these environment variables to etcd: {}; set flags in etcdOptions, and a proxy in \
             spec.podTemplate or the chart's extraEnvVars",
            names.join(", ")
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn injected_settings_are_dropped_and_those_of_the_spec_stay() {
        let keep = "HTTPS_PROXY, ETCDCTL_USER,ETCD_FORCE_NEW_CLUSTER";
        for (name, expected) in [
            ("ETCD_CONFIG_FILE", [true; 3]),
            ("ETCD_FORCE_NEW_CLUSTER", [true; 3]),
            ("HTTP_PROXY", [true; 3]),
            ("https_proxy", [true; 3]),
            ("all_proxy", [true; 3]),
            ("ETCDCTL_ENDPOINTS", [false, true, true]),
            ("ETCDCTL_USER", [false, true, false]),
            ("HTTPS_PROXY", [false; 3]),
            ("NO_PROXY", [false; 3]),
            ("GOMAXPROCS", [false; 3]),
            ("GOMEMLIMIT", [false; 3]),
            ("TZ", [false; 3]),
        ] {
            let dropped = [Reader::Etcd, Reader::Hook, Reader::Etcdctl].map(|reader| reader.drops(name, keep));
            assert_eq!(dropped, expected, "{name}");
        }
    }
}
