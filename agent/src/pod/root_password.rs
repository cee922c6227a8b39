//! Root's password, as the kubelet mounts it from a Secret.

use std::ops::RangeInclusive;
use std::path::Path;

pub(crate) use muster_api::protocol::names::PASSWORD_VARIABLE as VARIABLE;
use muster_api::values::password::read_password;

/// The lengths that etcd can hash with bcrypt.
pub(crate) const LENGTHS: RangeInclusive<usize> = 1..=72;
/// etcdctl allows a login 2 s by default, which bcrypt exceeds in a pod with little CPU.
const LOGIN_TIMEOUT: &str = "5s";

/// The variables with which `etcdctl` logs in as root, if the pod has a password. A flag would show it in the process list.
pub(crate) fn etcdctl_variables() -> Vec<(&'static str, String)> {
    let password = std::env::var_os(VARIABLE).map(|file| read_password(Path::new(&file)));
    // With an empty one, etcdctl would prompt.
    let password = password.filter(|it| !it.is_empty());
    password.map_or_else(Vec::new, |it| {
        vec![
            ("ETCDCTL_USER", "root".into()),
            ("ETCDCTL_PASSWORD", it),
            ("ETCDCTL_DIAL_TIMEOUT", LOGIN_TIMEOUT.into()),
        ]
    })
}
