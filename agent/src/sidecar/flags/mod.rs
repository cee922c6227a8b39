//! etcd's start flags: from the pod's settings and the core's plan to arguments. The defaults that depend on etcd's version
//! are in `launcher/defaults.rs`.
//!
//! | flag | value |
//! |---|---|
//! | `--name` | the pod's name, which is also the seat's |
//! | `--data-dir` | `data` on the volume |
//! | `--listen-peer-urls`, `--listen-client-urls`, `--listen-metrics-urls` | every address of the pod, at the usual ports |
//! | `--listen-client-http-urls` | the same at the HTTP port, if the spec has one |
//! | `--advertise-client-urls` | the seat's DNS name, as in its peer URL |
//! | `--initial-advertise-peer-urls` | the seat's peer URL |
//! | `--cert-file` and the like | the pod's certificates, where the cluster uses TLS |
//! | `--trusted-ca-file`, `--client-cert-file`, `--auth-token` | with TLS; these come from [`crate::sidecar::flags::client_auth`] |
//! | `--auto-compaction-mode`, `--auto-compaction-retention` | an hour of history, unless the further options say otherwise or a migration is under way |
//! | the further options | as the EtcdCluster's spec has them |
//! | `--initial-cluster` | the plan's: this seat alone, or the members that this one joins |
//! | `--initial-cluster-state` | the plan's: `new` once in the life of a cluster, else `existing` |
//! | `--initial-cluster-token` | the plan's token, for a new cluster |
//!
//! The last three matter only while there is no data: etcd ignores them when it resumes (etcd
//! `server/etcdserver/bootstrap.go`). `new` is never given for a resume, so that a volume whose log is gone
//! cannot found a second cluster.

pub(super) mod client_auth;

use std::path::Path;

use muster_api::crd::compaction::{USUAL_COMPACTION, has_default_compaction};
use muster_api::protocol::names::{CLIENT_PORT, Certificate, METRICS_PORT};
use muster_membership::StartPlan;

use crate::pod::certificates::Certificates;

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
    /// True if the pod's first address is of IPv6. etcd listens in both families with either notation, where the kernel
    /// has both.
    pub(crate) ipv6: bool,
    /// The cluster's certificates.
    pub(crate) certificates: &'a Certificates,
    /// The common name that the certificate of every member has; none while members that run elsewhere are there.
    pub(crate) common_name: Option<&'a str>,
    /// True while the old members of a migration are there.
    pub(crate) migrating: bool,
    /// Further flags, of the EtcdCluster's spec.
    pub(crate) options: &'a [String],
}

/// etcd's arguments for a start by `plan`.
pub(crate) fn start_flags(seat: SeatFlags<'_>, plan: &StartPlan) -> Vec<String> {
    let SeatFlags { name, .. } = seat;
    let peer_url = registered_url(seat, plan);
    let any = if seat.ipv6 { "[::]" } else { "0.0.0.0" };
    let host = host_of(peer_url);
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
    let alone = format!("{name}={peer_url}");
    match plan {
        StartPlan::New { token, .. } => flags.extend([
            format!("--initial-cluster={alone}"),
            "--initial-cluster-state=new".into(),
            format!("--initial-cluster-token={token}"),
        ]),
        StartPlan::Existing { initial_cluster, .. } => {
            let members: Vec<_> = initial_cluster
                .iter()
                .map(|(name, url)| format!("{name}={url}"))
                .collect();
            flags.extend([
                format!("--initial-cluster={}", members.join(",")),
                "--initial-cluster-state=existing".into(),
            ]);
        }
        StartPlan::Resume => flags.extend([
            format!("--initial-cluster={alone}"),
            "--initial-cluster-state=existing".into(),
        ]),
    }
    flags
}

/// The URLs at which etcd listens for clients, and those for HTTP alone, which leave the former to gRPC.
///
/// A port for gRPC alone cannot serve both plain text and TLS (`onlyGRPC` in etcd's `embed/serve.go`). A pod that accepts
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

/// The arguments of `etcdutl` that make a data directory from a snapshot. The member and the cluster in it have the IDs that
/// etcd itself gives them when it starts with the same URL and token. `bump` is added to its revision.
pub(crate) fn restore_args(
    name: &str,
    peer_url: &str,
    token: &str,
    snapshot: &Path,
    made: &Path,
    bump: u64,
) -> Vec<String> {
    // The database of a member has no hash at its end, by which `etcdutl` would know a snapshot that was handed in.
    let hashed = snapshot.metadata().is_ok_and(|file| file.len() % 512 != 0);
    vec![
        "snapshot".into(),
        "restore".into(),
        format!("--skip-hash-check={}", !hashed),
        snapshot.display().to_string(),
        format!("--data-dir={}", made.display()),
        format!("--name={name}"),
        format!("--initial-cluster={name}={peer_url}"),
        format!("--initial-cluster-token={token}"),
        format!("--initial-advertise-peer-urls={peer_url}"),
        format!("--bump-revision={bump}"),
        "--mark-compacted".into(),
    ]
}

/// The flags of a member that speaks to nobody without a certificate. Its own to other members is not the one that it
/// shows them as a server: etcd looks up every host that a client's certificate names (`checkCertSAN` in etcd's
/// `listener_tls.go`), and DNS servers would remember that the seats to come have no name.
fn tls_flags(seat: SeatFlags<'_>) -> Vec<String> {
    let file = |flag: &str, certificate, file| {
        let path = seat.certificates.path(certificate, file);
        format!("--{flag}={}", path.display())
    };
    let mut flags = vec![
        file("cert-file", Certificate::Server, "tls.crt"),
        file("key-file", Certificate::Server, "tls.key"),
        "--client-cert-auth".into(),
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

/// The seat's URL as the member list has it: etcd refuses to join with another one. It may have changed since the seat was
/// added.
fn registered_url<'a>(seat: SeatFlags<'a>, plan: &'a StartPlan) -> &'a str {
    let members = match plan {
        StartPlan::Existing { initial_cluster, .. } => initial_cluster.as_slice(),
        StartPlan::New { .. } | StartPlan::Resume => &[],
    };
    let own = members.iter().find(|(name, _)| name == seat.name);
    own.map_or(seat.peer_url, |(_, url)| url)
}

/// The host in a URL with a port.
fn host_of(url: &str) -> &str {
    url.split("://")
        .nth(1)
        .and_then(|rest| rest.rsplit_once(':'))
        .map_or("", |(host, _)| host)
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
    fn a_resume_never_says_new() {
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
    fn a_member_with_tls_speaks_to_nobody_without_a_certificate_of_the_cluster() {
        let certificates = Certificates::of_folder("db.prod.svc", "/tls");
        let given = SeatFlags {
            peer_url: "https://db-1.db-peer:2380",
            certificates: &certificates,
            ..seat()
        };
        let flags = start_flags(given, &StartPlan::Resume);
        assert_eq!(
            flags[2..17],
            [
                "--listen-peer-urls=https://0.0.0.0:2380,https://0.0.0.0:2385",
                "--listen-client-urls=https://0.0.0.0:2379",
                "--listen-metrics-urls=http://0.0.0.0:2381",
                "--advertise-client-urls=https://db-1.db-peer:2379",
                "--initial-advertise-peer-urls=https://db-1.db-peer:2380",
                "--cert-file=/tls/server/tls.crt",
                "--key-file=/tls/server/tls.key",
                "--client-cert-auth",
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
        assert_eq!(flags[15], "--peer-client-cert-auth");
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
    fn a_pod_of_ipv6_listens_on_every_address_of_ipv6() {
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
    fn further_options_stand_between_the_seats_flags_and_the_plans() {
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
    fn the_usual_mode_alone_keeps_the_usual_retention() {
        let options = &[USUAL_COMPACTION[0].to_owned()];
        let flags = start_flags(SeatFlags { options, ..seat() }, &StartPlan::Resume);
        assert!(flags.iter().any(|flag| flag == USUAL_COMPACTION[1]), "{flags:?}");
    }

    #[test]
    fn whoever_says_how_etcd_forgets_says_all_of_it() {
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
    fn the_host_of_a_peer_url_may_be_an_address_of_ipv6() {
        assert_eq!(host_of("http://[fd00::1]:2380"), "[fd00::1]");
        assert_eq!(host_of("nonsense"), "");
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
