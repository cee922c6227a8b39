//! The environment variables that change what etcd and its tools do. Admission webhooks, service links and images set
//! them without regard to etcd, so these programs get them only if the spec asks for it.

/// The etcd container's variable that lists, separated by commas, the variables which the spec sets on purpose.
pub const KEEP: &str = "MUSTER_KEEP_ENV";

/// Whether etcd takes the variable as a flag (`pkg/flags/flag.go`). It exits if the flag is set too, and ignores all
/// flags if `ETCD_CONFIG_FILE` is set.
#[must_use]
pub fn is_etcd_flag(name: &str) -> bool {
    name.starts_with("ETCD_")
}

/// Whether the variable is meant for etcdctl, which reads it in the same way, or for etcdutl.
#[must_use]
pub fn is_tool_flag(name: &str) -> bool {
    name.starts_with("ETCDCTL_") || name.starts_with("ETCDUTL_")
}

/// Whether the variable names a proxy, which etcd's peer transport and gRPC would use for connections to members.
#[must_use]
pub fn is_proxy(name: &str) -> bool {
    let proxies = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"];
    proxies.iter().any(|proxy| name.eq_ignore_ascii_case(proxy))
}

/// Whether the variable is dropped unless [`KEEP`] lists it. etcd's own flags are always dropped.
#[must_use]
pub fn can_be_kept(name: &str) -> bool {
    is_tool_flag(name) || is_proxy(name)
}
