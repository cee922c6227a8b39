//! `muster-launcher etcdctl`: runs `etcdctl` against the local etcd, whatever was injected into the container.
//!
//! The kubectl plugin runs this. An exec session inherits the container's environment, in which an injected
//! `ETCDCTL_ENDPOINTS` would send a command to another cluster.

use std::ffi::OsString;
use std::os::unix::process::CommandExt as _;
use std::path::Path;

use muster_api::protocol::image::{ETCDCTL, GUIDE};

use crate::pod::environment::{Reader, is_kept};
use crate::pod::{etcd_image, root_password};

/// Replaces this process with `etcdctl`. Returns only the message about a failure to do so.
pub(super) fn exec(etcd: &Path, arguments: impl Iterator<Item = OsString>) -> String {
    let Some(program) = etcd_image::find(etcd, ETCDCTL) else {
        return format!(
            "the etcd image has no etcdctl: set spec.image or the chart's image to an image with it ({GUIDE})"
        );
    };
    let mut command = Reader::Etcdctl.command(&program);
    // The pod template sets these too, but a webhook may have replaced them.
    for (flag, value) in etcd_image::etcdctl_tls_flags().into_iter().flatten() {
        let name = variable(flag);
        if !is_kept(&name) {
            command.env(name, value);
        }
    }
    let arguments: Vec<_> = arguments.collect();
    let is_given = |flag| is_kept(&variable(flag)) || flags(&arguments).any(|given| given == flag);
    if !is_given("user") && !is_given("password") {
        command.envs(root_password::etcdctl_variables());
    }
    // etcdctl exits with a stack trace if a flag and its variable are both set.
    for flag in flags(&arguments) {
        command.env_remove(variable(flag));
    }
    let error = command.args(arguments).exec();
    format!("cannot run {}: {error}", program.display())
}

/// The environment variable that sets a flag.
fn variable(flag: &str) -> String {
    format!("ETCDCTL_{}", flag.to_ascii_uppercase().replace('-', "_"))
}

/// The names of the long flags. What follows `--` is a key or a value.
fn flags(arguments: &[OsString]) -> impl Iterator<Item = &str> {
    let options = arguments.iter().take_while(|argument| *argument != "--");
    options.filter_map(|argument| argument.to_str()?.strip_prefix("--")?.split('=').next())
}
