//! Builds etcd's flags from the pod's settings and the core's plan. The defaults that depend on etcd's version are in
//! `launcher/defaults.rs`.
//!
//! | flag | value |
//! |---|---|
//! | `--name` | the pod's name, which is also the seat's |
//! | `--data-dir` | `data` on the volume |
//! | `--listen-peer-urls`, `--listen-client-urls`, `--listen-metrics-urls` | every address of the pod, on the standard ports |
//! | `--listen-client-http-urls` | the same at the HTTP port, if the spec has one |
//! | `--advertise-client-urls` | the seat's DNS name, as in its peer URL |
//! | `--initial-advertise-peer-urls` | the seat's peer URL |
//! | `--cert-file` and the like | the pod's certificates, where the cluster uses TLS |
//! | `--client-cert-auth`, `--trusted-ca-file`, `--client-cert-file`, `--auth-token` | with TLS; see [`crate::sidecar::flags::client_auth`] |
//! | `--auto-compaction-mode`, `--auto-compaction-retention` | 1 h, unless extra options override it, or in a migration |
//! | extra options | from the EtcdCluster's spec |
//! | `--initial-cluster` | from the plan: this seat alone, or the members that this one joins |
//! | `--initial-cluster-state` | from the plan: `new` once in the life of a cluster, else `existing` |
//! | `--initial-cluster-token` | the plan's token, for a new cluster |
//!
//! The last three matter only while there is no data: etcd ignores them when it resumes (etcd
//! `server/etcdserver/bootstrap.go`). `new` is never passed for a resume, so that a volume that has lost its WAL cannot
//! bootstrap a second cluster.

pub(super) mod client_auth;

use std::path::{Path, PathBuf};

use muster_api::crd::compaction::{USUAL_COMPACTION, has_default_compaction};
use muster_api::protocol::names::{CLIENT_PORT, Certificate, METRICS_PORT};
use muster_membership::StartPlan;

use crate::net::address::host_of;
use crate::pod::certificates::Certificates;
use crate::socket::protocol::RestoreOrder;

/// The part of the flags that is the same for every start of a seat.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SeatFlags<'a> {
    /// The pod's name.
    pub(crate) name: &'a str,
    /// etcd's data directory.
    pub(crate) data_dir: &'a Path,
    /// The seat's peer URL.
    pub(crate) peer_url: &'a str,
    /// The port for etcd's HTTP API, if that is not the client port.
    pub(crate) http_port: Option<u16>,
    /// Whether the pod's primary address is IPv6. On a dual-stack kernel, etcd listens on both families with either
    /// wildcard.
    pub(crate) ipv6: bool,
    /// The cluster's certificates.
    pub(crate) certificates: &'a Certificates,
    /// The common name that peer certificates must have; `None` while there are external members.
    pub(crate) common_name: Option<&'a str>,
    /// Whether the old members of a migration remain.
    pub(crate) migrating: bool,
    /// Extra flags from the EtcdCluster's spec.
    pub(crate) options: &'a [String],
}

/// Returns etcd's arguments for `plan`.
pub(crate) fn start_flags(seat: SeatFlags<'_>, plan: &StartPlan) -> Vec<String> {
    let SeatFlags { name, .. } = seat;
    let peer_url = registered_url(seat, plan);
    let any = if seat.ipv6 { "[::]" } else { "0.0.0.0" };
    let host = host_of(peer_url).unwrap_or_default();
    let data_dir = seat.data_dir.display();
    let transport = seat.certificates.transport();
    let listeners = transport.listeners().iter();
    let for_peers = listeners.map(|listener| format!("{}://{any}:{}", listener.scheme(), listener.port()));
    let (for_clients, for_http) = client_listeners(seat, any);
    let scheme = transport.client_schemes()[0];
    let mut flags = vec![
        format!("--name={name}"),
        format!("--data-dir={data_dir}"),
        format!("--listen-peer-urls={}", for_peers.collect::<Vec<_>>().join(",")),
        format!("--listen-client-urls={for_clients}"),
        format!("--listen-metrics-urls=http://{any}:{METRICS_PORT}"),
        format!("--advertise-client-urls={scheme}://{host}:{CLIENT_PORT}"),
        format!("--initial-advertise-peer-urls={peer_url}"),
    ];
    flags.extend(for_http.map(|urls| format!("--listen-client-http-urls={urls}")));
    if seat.certificates.are_used() {
        flags.extend(tls_flags(seat));
    }
    // The leader compacts for all members, and the old cluster may keep its history on purpose.
    if !seat.migrating && has_default_compaction(seat.options) {
        flags.extend(USUAL_COMPACTION.map(str::to_owned));
    }
    flags.extend_from_slice(seat.options);
    let members: Vec<_> = match plan {
        StartPlan::Existing { initial_cluster, .. } => initial_cluster
            .iter()
            .map(|(name, url)| format!("{name}={url}"))
            .collect(),
        StartPlan::New { .. } | StartPlan::Resume => vec![format!("{name}={peer_url}")],
    };
    flags.push(format!("--initial-cluster={}", members.join(",")));
    match plan {
        StartPlan::New { token, .. } => flags.extend([
            "--initial-cluster-state=new".into(),
            format!("--initial-cluster-token={token}"),
        ]),
        StartPlan::Existing { .. } | StartPlan::Resume => flags.push("--initial-cluster-state=existing".into()),
    }
    flags
}

/// The client listen URLs, and the HTTP-only URLs if any. With the latter, the former serve only gRPC.
///
/// A gRPC-only port cannot serve both plain text and TLS (`onlyGRPC` in etcd's `embed/serve.go`). A pod that accepts
/// both therefore serves everything on both ports.
fn client_listeners(seat: SeatFlags<'_>, any: &str) -> (String, Option<String>) {
    let schemes = seat.certificates.transport().client_schemes();
    let urls = |port: u16| {
        let urls: Vec<_> = schemes
            .iter()
            .map(|scheme| format!("{scheme}://{any}:{port}"))
            .collect();
        urls.join(",")
    };
    match seat.http_port {
        Some(port) if schemes.len() > 1 => (format!("{},{}", urls(CLIENT_PORT), urls(port)), None),
        port => (urls(CLIENT_PORT), port.map(urls)),
    }
}

/// Returns the order for `etcdutl` to restore a snapshot to a data directory. The member and cluster IDs are those
/// that etcd would derive from the same URL and token. `bump` is added to the revision.
pub(crate) fn restore_order(
    name: &str,
    peer_url: &str,
    token: &str,
    snapshot: &Path,
    made: PathBuf,
    bump: u64,
) -> RestoreOrder {
    // An uploaded snapshot has a trailing hash for `etcdutl` to verify. A member's database file has none, and
    // neither has a snapshot in which the agent has set root's password.
    let hashed = snapshot.metadata().is_ok_and(|file| file.len() % 512 != 0);
    let mut args = vec![
        "snapshot".into(),
        "restore".into(),
        format!("--skip-hash-check={}", !hashed),
        snapshot.display().to_string(),
        format!("--data-dir={}", made.display()),
        format!("--name={name}"),
        format!("--initial-cluster={name}={peer_url}"),
        format!("--initial-cluster-token={token}"),
        format!("--initial-advertise-peer-urls={peer_url}"),
    ];
    if bump > 0 {
        args.extend([format!("--bump-revision={bump}"), "--mark-compacted".into()]);
    }
    RestoreOrder { args, made }
}

/// The flags that serve TLS, and require certificates from peers. The peer client certificate differs from the peer server
/// certificate: etcd resolves every host name in a client certificate (`checkCertSAN` in etcd's `listener_tls.go`), and
/// DNS servers would cache the negative responses for future seats.
fn tls_flags(seat: SeatFlags<'_>) -> Vec<String> {
    let file = |flag: &str, certificate, file| {
        let path = seat.certificates.path(certificate, file);
        format!("--{flag}={}", path.display())
    };
    let mut flags = vec![
        file("cert-file", Certificate::Server, "tls.crt"),
        file("key-file", Certificate::Server, "tls.key"),
        file("peer-cert-file", Certificate::Peer, "tls.crt"),
        file("peer-key-file", Certificate::Peer, "tls.key"),
        file("peer-trusted-ca-file", Certificate::Peer, "ca.crt"),
        file("peer-client-cert-file", Certificate::Agent, "tls.crt"),
        file("peer-client-key-file", Certificate::Agent, "tls.key"),
        "--peer-client-cert-auth".into(),
    ];
    flags.extend(seat.common_name.map(|name| format!("--peer-cert-allowed-cn={name}")));
    flags
}

/// The seat's peer URL in the member list. etcd refuses to join with any other, and the seat's own URL may have changed
/// since it was added.
fn registered_url<'a>(seat: SeatFlags<'a>, plan: &'a StartPlan) -> &'a str {
    let members = match plan {
        StartPlan::Existing { initial_cluster, .. } => initial_cluster.as_slice(),
        StartPlan::New { .. } | StartPlan::Resume => &[],
    };
    let own = members.iter().find(|(name, _)| name == seat.name);
    own.map_or(seat.peer_url, |(_, url)| url)
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use super::*;

    const PEER_URL: &str = "http://db-1.db-peer.prod.svc.cluster.local:2380";

    static PLAIN: LazyLock<Certificates> = LazyLock::new(Certificates::default);

    fn seat() -> SeatFlags<'static> {
        SeatFlags {
            certificates: &PLAIN,
            common_name: Some("member"),
            name: "db-1",
            data_dir: Path::new("/var/lib/etcd/data"),
            peer_url: PEER_URL,
            http_port: None,
            ipv6: false,
            migrating: false,
            options: &[],
        }
    }

    /// The flags that every start has.
    const COMMON: [&str; 9] = [
        "--name=db-1",
        "--data-dir=/var/lib/etcd/data",
        "--listen-peer-urls=http://0.0.0.0:2380",
        "--listen-client-urls=http://0.0.0.0:2379",
        "--listen-metrics-urls=http://0.0.0.0:2381",
        "--advertise-client-urls=http://db-1.db-peer.prod.svc.cluster.local:2379",
        "--initial-advertise-peer-urls=http://db-1.db-peer.prod.svc.cluster.local:2380",
        "--auto-compaction-mode=periodic",
        "--auto-compaction-retention=1h",
    ];

    fn assert_flags(seat: SeatFlags<'_>, plan: &StartPlan, rest: &[&str]) {
        let expected: Vec<_> = COMMON.iter().chain(rest).copied().collect();
        assert_eq!(start_flags(seat, plan), expected);
    }

    #[test]
    fn a_new_cluster_has_this_seat_alone_and_the_token() {
        let plan = StartPlan::New {
            token: "db-42".into(),
            from_snapshot: false,
        };
        assert_flags(
            seat(),
            &plan,
            &[
                "--initial-cluster=db-1=http://db-1.db-peer.prod.svc.cluster.local:2380",
                "--initial-cluster-state=new",
                "--initial-cluster-token=db-42",
            ],
        );
    }

    #[test]
    fn a_joining_member_names_all_members_in_the_lists_order_byte_for_byte() {
        let plan = StartPlan::Existing {
            initial_cluster: vec![
                ("db-0".into(), "http://DB-0.db-peer:2380".into()),
                ("db-1".into(), PEER_URL.into()),
            ],
            learner_places: 1,
        };
        assert_flags(
            seat(),
            &plan,
            &[
                "--initial-cluster=db-0=http://DB-0.db-peer:2380,db-1=http://db-1.db-peer.prod.svc.cluster.local:2380",
                "--initial-cluster-state=existing",
            ],
        );
    }

    #[test]
    fn a_resume_never_uses_cluster_state_new() {
        assert_flags(
            seat(),
            &StartPlan::Resume,
            &[
                "--initial-cluster=db-1=http://db-1.db-peer.prod.svc.cluster.local:2380",
                "--initial-cluster-state=existing",
            ],
        );
    }

    #[test]
    fn a_member_with_tls_requires_peer_certificates() {
        let certificates = Certificates::of_folder("db.prod.svc", "/tls");
        let given = SeatFlags {
            peer_url: "https://db-1.db-peer:2380",
            certificates: &certificates,
            ..seat()
        };
        let flags = start_flags(given, &StartPlan::Resume);
        assert_eq!(
            flags[2..16],
            [
                "--listen-peer-urls=https://0.0.0.0:2380,https://0.0.0.0:2385",
                "--listen-client-urls=https://0.0.0.0:2379",
                "--listen-metrics-urls=http://0.0.0.0:2381",
                "--advertise-client-urls=https://db-1.db-peer:2379",
                "--initial-advertise-peer-urls=https://db-1.db-peer:2380",
                "--cert-file=/tls/server/tls.crt",
                "--key-file=/tls/server/tls.key",
                "--peer-cert-file=/tls/peer/tls.crt",
                "--peer-key-file=/tls/peer/tls.key",
                "--peer-trusted-ca-file=/tls/peer/ca.crt",
                "--peer-client-cert-file=/tls/agent/tls.crt",
                "--peer-client-key-file=/tls/agent/tls.key",
                "--peer-client-cert-auth",
                "--peer-cert-allowed-cn=member",
            ]
        );
        let beside_others = SeatFlags {
            common_name: None,
            ..given
        };
        let flags = start_flags(beside_others, &StartPlan::Resume);
        assert_eq!(flags[14], "--peer-client-cert-auth");
        assert!(!flags.iter().any(|flag| flag.contains("allowed-cn")), "{flags:?}");
    }

    #[test]
    fn a_member_between_plain_text_and_tls_listens_for_both_and_joins_under_its_registered_url() {
        let certificates = Certificates::of_folder("db.prod.svc", "/tls").optional();
        let given = SeatFlags {
            certificates: &certificates,
            ..seat()
        };
        let registered = "https://db-1.db-peer:2385";
        let members = [("m1", "http://db-0.db-peer:2380"), ("db-1", registered)];
        let plan = StartPlan::Existing {
            initial_cluster: members.map(|(name, url)| (name.to_owned(), url.to_owned())).to_vec(),
            learner_places: 1,
        };
        let flags = start_flags(given, &plan);
        assert_eq!(
            flags[2..7],
            [
                "--listen-peer-urls=http://0.0.0.0:2380,https://0.0.0.0:2385",
                "--listen-client-urls=http://0.0.0.0:2379,https://0.0.0.0:2379",
                "--listen-metrics-urls=http://0.0.0.0:2381",
                "--advertise-client-urls=http://db-1.db-peer:2379",
                "--initial-advertise-peer-urls=https://db-1.db-peer:2385",
            ]
        );
    }

    #[test]
    fn http_gets_a_port_of_its_own_unless_the_pod_accepts_plain_text_and_tls() {
        let listeners = |certificates: &Certificates| {
            let given = SeatFlags {
                certificates,
                http_port: Some(2378),
                ..seat()
            };
            let mut flags = start_flags(given, &StartPlan::Resume);
            flags.retain(|flag| flag.starts_with("--listen-client"));
            flags.join(" ").replace("://0.0.0.0", "")
        };
        let tls = Certificates::of_folder("db.prod.svc", "/tls");
        assert_eq!(
            listeners(&PLAIN),
            "--listen-client-urls=http:2379 --listen-client-http-urls=http:2378"
        );
        assert_eq!(
            listeners(&tls),
            "--listen-client-urls=https:2379 --listen-client-http-urls=https:2378"
        );
        assert_eq!(
            listeners(&tls.optional()),
            "--listen-client-urls=http:2379,https:2379,http:2378,https:2378"
        );
    }

    #[test]
    fn an_ipv6_pod_listens_on_the_ipv6_wildcard() {
        let given = SeatFlags { ipv6: true, ..seat() };
        let flags = start_flags(given, &StartPlan::Resume);
        assert_eq!(
            flags[2..5],
            [
                "--listen-peer-urls=http://[::]:2380",
                "--listen-client-urls=http://[::]:2379",
                "--listen-metrics-urls=http://[::]:2381",
            ]
        );
    }

    #[test]
    fn extra_options_come_between_the_seat_flags_and_the_plan_flags() {
        let options = ["--quota-backend-bytes=1".to_owned(), "--snapshot-count=2".to_owned()];
        let given = SeatFlags {
            options: &options,
            ..seat()
        };
        assert_flags(
            given,
            &StartPlan::Resume,
            &[
                "--quota-backend-bytes=1",
                "--snapshot-count=2",
                "--initial-cluster=db-1=http://db-1.db-peer.prod.svc.cluster.local:2380",
                "--initial-cluster-state=existing",
            ],
        );
    }

    #[test]
    fn setting_only_the_default_compaction_mode_keeps_the_default_retention() {
        let options = &[USUAL_COMPACTION[0].to_owned()];
        let flags = start_flags(SeatFlags { options, ..seat() }, &StartPlan::Resume);
        assert!(flags.iter().any(|flag| flag == USUAL_COMPACTION[1]), "{flags:?}");
    }

    #[test]
    fn a_custom_retention_replaces_both_compaction_defaults() {
        let options = ["--auto-compaction-retention=0".to_owned()];
        let given = SeatFlags {
            options: &options,
            ..seat()
        };
        let flags = start_flags(given, &StartPlan::Resume);
        let about: Vec<_> = flags
            .iter()
            .filter(|flag| flag.starts_with("--auto-compaction-"))
            .collect();
        assert_eq!(about, [&options[0]]);
    }

    #[test]
    fn the_host_of_a_peer_url_may_be_an_ipv6_address() {
        assert_eq!(host_of("http://[fd00::1]:2380").unwrap_or_default(), "[fd00::1]");
        assert_eq!(host_of("nonsense").unwrap_or_default(), "");
    }

    #[test]
    fn a_seat_does_not_compact_the_history_of_a_cluster_that_it_migrates() {
        let compacts = |migrating| {
            let flags = start_flags(SeatFlags { migrating, ..seat() }, &StartPlan::Resume);
            flags.iter().any(|flag| flag.starts_with("--auto-compaction-"))
        };
        assert!(compacts(false) && !compacts(true));
    }
}
