//! Tests of `muster-launcher etcdctl`, with a script as etcdctl.

#[cfg(test)]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt as _;
    use std::path::Path;
    use std::process::{Command, Output};

    /// Runs etcdctl with the programs of `folder`, in an environment with these variables.
    fn run(folder: &Path, variables: &[(&str, &str)], arguments: &str) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_muster-launcher"));
        command.env_clear().env("MUSTER_ETCD_BINARY", folder.join("etcd"));
        command.envs(variables.iter().copied());
        command.arg("etcdctl").args(arguments.split(' ')).output().unwrap()
    }

    /// Installs an etcdctl that prints this text, as a shell expands it, and exits with 5.
    fn install(folder: &Path, text: &str) {
        let program = folder.join("etcdctl");
        fs::write(&program, format!("#!/bin/sh\necho \"{text}\"; exit 5\n")).unwrap();
        fs::set_permissions(&program, Permissions::from_mode(0o755)).unwrap();
    }

    #[test]
    fn etcdctl_gets_the_settings_of_the_pod_and_of_the_spec_but_no_injected_ones() {
        let folder = tempfile::tempdir().unwrap();
        let missing = run(folder.path(), &[], "get key");
        assert_eq!(missing.status.code(), Some(127));
        assert!(String::from_utf8_lossy(&missing.stderr).contains("spec.image"));

        let text = "$*|$ETCDCTL_ENDPOINTS|$ETCDCTL_CERT|$ETCDCTL_USER|$HTTPS_PROXY";
        install(folder.path(), text);
        let seen = |more: &[(&str, &str)]| {
            let set = ["ETCDCTL_ENDPOINTS", "ETCDCTL_CERT", "ETCDCTL_USER", "HTTPS_PROXY"].map(|name| (name, "x"));
            let output = run(folder.path(), &[&set, more].concat(), "get key");
            assert_eq!(output.status.code(), Some(5));
            String::from_utf8(output.stdout).unwrap()
        };
        assert_eq!(seen(&[]), "get key||||\n");
        let tls = [("MUSTER_TLS_NAME", "db"), ("MUSTER_TLS_DIR", "/tls")];
        assert_eq!(seen(&tls), "get key|https://localhost:2379|/tls/agent/tls.crt||\n");
        let kept = [tls[0], ("MUSTER_KEEP_ENV", "ETCDCTL_CERT,ETCDCTL_USER")];
        assert_eq!(seen(&kept), "get key|https://localhost:2379|x|x|\n");
    }

    #[test]
    fn a_flag_replaces_its_variable() {
        let folder = tempfile::tempdir().unwrap();
        install(folder.path(), "$ETCDCTL_ENDPOINTS|$ETCDCTL_DIAL_TIMEOUT");
        let variables = [
            ("MUSTER_TLS_NAME", "db"),
            ("MUSTER_TLS_DIR", "/tls"),
            ("MUSTER_KEEP_ENV", "ETCDCTL_DIAL_TIMEOUT"),
            ("ETCDCTL_DIAL_TIMEOUT", "9s"),
        ];
        for (arguments, seen) in [
            ("--endpoints=db-1.db:2379 get key", "|9s\n"),
            ("get key --endpoints db-1.db:2379 --dial-timeout 1s", "|\n"),
            ("put key -- --endpoints", "https://localhost:2379|9s\n"),
        ] {
            let output = run(folder.path(), &variables, arguments);
            assert_eq!(String::from_utf8_lossy(&output.stdout), seen, "{arguments}");
        }
    }
}
