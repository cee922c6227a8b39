//! The operator's program refuses settings that would otherwise widen what it watches.

use std::process::Command;

/// Runs the operator without access to any cluster, and expects it to name the successor of a setting.
fn assert_refused(arguments: &[&str], variables: &[(&str, &str)]) {
    let output = Command::new(env!("CARGO_BIN_EXE_muster-operator"))
        .args(["run", "--listen=127.0.0.1:0"])
        .args(arguments)
        .env_clear()
        .env("KUBECONFIG", "/dev/null")
        .envs(variables.iter().copied())
        .output()
        .expect("the operator starts");
    let said = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{said}");
    assert!(said.contains("use --namespaces or MUSTER_NAMESPACES"), "{said}");
}

#[test]
fn the_flag_for_one_namespace_is_refused() {
    assert_refused(&["--namespace", "shop"], &[]);
}

#[test]
fn the_variable_for_one_namespace_is_refused() {
    assert_refused(&[], &[("MUSTER_NAMESPACE", "shop")]);
    assert_refused(&["--namespaces", "other"], &[("MUSTER_NAMESPACE", "shop")]);
}
