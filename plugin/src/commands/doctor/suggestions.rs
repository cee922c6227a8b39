//! Suggests improvements for a healthy cluster. Suggestions are not findings: they affect neither the exit code nor the
//! JSON or YAML output.

use muster_api::values::flags::limits::{OLD_CATCH_UP_ENTRIES, catch_up_entries};
use muster_api::values::revision::RevisionScale;

use super::catch_up::{Readings, SECONDS_PER_GB};
use crate::objects::ClusterObject;
use crate::text::{HEAD, bytes, paint, paragraph};
use crate::view::detail::ClusterDetail;

/// A state, and what to do about it.
type Suggestion = (String, String);

/// The suggestions for a cluster; empty if there are none.
pub(super) fn text(cluster: &ClusterObject, detail: &ClusterDetail, writes: Option<Readings>) -> String {
    let suggestions = [
        http_port(cluster, detail),
        long_revisions(detail),
        longer_log(cluster, detail, writes),
    ];
    let paragraphs = suggestions.into_iter().flatten().flat_map(|(state, advice)| {
        [
            paint(HEAD, "Suggestion") + "\n",
            paragraph("  ", &state),
            paragraph("  What to do: ", &advice),
        ]
    });
    paragraphs.collect()
}

fn http_port(cluster: &ClusterObject, detail: &ClusterDetail) -> Option<Suggestion> {
    let http_port = cluster.spec.network.as_ref().and_then(|network| network.http_port);
    // Without TLS, gRPC has its own server on a shared port too.
    (http_port.is_none() && detail.cluster.certificates_end.is_some()).then_some((
        "gRPC shares port 2379 with HTTP, which lowers etcd's throughput with TLS.".into(),
        "Set spec.network.httpPort to 2378. This restarts the members one at a time, and clients of the JSON \
         gateway must move to that port: see docs/integrations/applications.md."
            .into(),
    ))
}

/// Not a finding, because most clients are unaffected, and the state is permanent.
fn long_revisions(detail: &ClusterDetail) -> Option<Suggestion> {
    let first = detail.cluster.restored_from.as_ref()?.started_at();
    (RevisionScale::of(first) == RevisionScale::Long).then_some((
        "Revisions have 16 digits since the last restore, recovery or rollback. Clients that write JSON with Lua's \
         cjson, such as APISIX and others built on lua-resty-etcd, round them to 14, so their watches can miss writes. \
         gRPC clients are not affected."
            .into(),
        "If you have such a client, see \"Shorten revisions\" in docs/guides/restore.md.".into(),
    ))
}

fn longer_log(cluster: &ClusterObject, detail: &ClusterDetail, writes: Option<Readings>) -> Option<Suggestion> {
    let writes = writes?;
    let log = writes.longer_log(&cluster.spec.etcd_options)?;
    let mut versions = detail.seats.iter().filter_map(|seat| seat.version.as_deref());
    let flag = if versions.any(|version| version.starts_with("3.5.")) {
        OLD_CATCH_UP_ENTRIES.flag
    } else {
        catch_up_entries(&cluster.spec.etcd_options).flag
    };
    let seconds = writes.restart_seconds;
    let restart = if writes.is_restart_assumed {
        format!("Its restart was not measured, and is assumed to take {seconds} s, at {SECONDS_PER_GB} s for each GB")
    } else {
        format!("Its quickest pod took {seconds} s to start")
    };
    Some((
        format!(
            "The cluster takes {} writes a second. {restart}. In that time, a member misses more writes than the leader keeps, so \
             it is sent the whole database, which slows rollouts and can pause clients.",
            writes.writes_per_second
        ),
        format!(
            "Add {flag}={} to spec.etcdOptions. That needs about {} of memory in each member for writes of {}. A bulk load \
             with large transactions needs far more, and can crash all members: see docs/guides/restarts.md.",
            log.entries,
            bytes(log.memory),
            bytes(writes.bytes_per_write)
        ),
    ))
}

#[cfg(test)]
mod tests {
    use muster_api::protocol::snapshot_source::SnapshotSource;

    use super::*;
    use crate::objects::NetworkPart;
    use crate::view::tests::{NOW, detail_of, healthy};

    #[test]
    fn lua_clients_are_named_if_the_cluster_started_at_16_digits() {
        for (first_revision, named) in [(None, true), (Some(1 << 50), true), (Some(1 << 42), false)] {
            let example = healthy();
            let mut detail = detail_of(&example);
            assert!(!text(&example.cluster, &detail, None).contains("APISIX"));
            detail.cluster.restored_from = Some(SnapshotSource {
                first_revision,
                ..SnapshotSource::default()
            });
            let shown = text(&example.cluster, &detail, None);
            assert_eq!(shown.contains("APISIX"), named, "{first_revision:?}: {shown}");
        }
    }

    const WRITES: Readings = Readings {
        writes_per_second: 500,
        bytes_per_write: 1_000,
        restart_seconds: 45,
        is_restart_assumed: false,
        memory: None,
    };

    #[test]
    fn an_assumed_duration_of_a_restart_is_not_stated_as_a_fact() {
        let example = healthy();
        for is_restart_assumed in [true, false] {
            let writes = Readings {
                is_restart_assumed,
                ..WRITES
            };
            let (state, _) = longer_log(&example.cluster, &detail_of(&example), Some(writes)).unwrap();
            assert_eq!(state.contains("is assumed to take 45 s"), is_restart_assumed, "{state}");
        }
    }

    #[test]
    fn a_longer_log_is_suggested_with_the_flag_of_the_members_version() {
        for (version, flag) in [("3.5.35", " --experimental-snapshot-"), ("3.6.16", " --snapshot-")] {
            let example = healthy();
            let mut detail = detail_of(&example);
            detail.seats[0].version = Some(version.into());
            let (_, advice) = longer_log(&example.cluster, &detail, Some(WRITES)).unwrap();
            assert!(advice.contains(&format!("{flag}catchup-entries=50000")), "{advice}");
        }
    }

    #[test]
    fn an_http_port_is_suggested_to_a_cluster_with_tls_that_has_none() {
        for (tls, http_port, suggested) in [(true, None, true), (true, Some(2378), false), (false, None, false)] {
            let mut example = healthy();
            example.cluster.spec.network = Some(NetworkPart { http_port });
            let mut detail = detail_of(&example);
            detail.cluster.certificates_end = tls.then_some(NOW);
            let shown = text(&example.cluster, &detail, None);
            assert_eq!(
                shown.contains("spec.network.httpPort"),
                suggested,
                "{tls}, {http_port:?}: {shown}"
            );
        }
    }
}
