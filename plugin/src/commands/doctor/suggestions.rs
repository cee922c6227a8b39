//! What would make a healthy cluster better. Suggestions are no findings: scripts see them neither in the exit code nor in
//! JSON or YAML.

use crate::objects::ClusterObject;
use crate::text::{HEAD, paint, paragraph};
use crate::view::detail::ClusterDetail;

/// The suggestions for a cluster; empty if there are none.
pub(super) fn text(cluster: &ClusterObject, detail: &ClusterDetail) -> String {
    let http_port = cluster.spec.network.as_ref().and_then(|network| network.http_port);
    // Without TLS, gRPC has its own server on a shared port too.
    if http_port.is_some() || detail.cluster.certificates_end.is_none() {
        return String::new();
    }
    let state = "gRPC shares port 2379 with HTTP, which lowers etcd's throughput with TLS.";
    let advice = "Set spec.network.httpPort to 2378. This restarts the members one at a time, and clients of the JSON \
                  gateway must move to that port: see docs/integrations/applications.md.";
    [
        paint(HEAD, "Suggestion"),
        "\n".into(),
        paragraph("  ", state),
        paragraph("  What to do: ", advice),
    ]
    .concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::objects::NetworkPart;
    use crate::view::tests::{NOW, detail_of, healthy};

    #[test]
    fn an_http_port_is_suggested_to_a_cluster_with_tls_that_has_none() {
        for (tls, http_port, suggested) in [(true, None, true), (true, Some(2378), false), (false, None, false)] {
            let mut example = healthy();
            example.cluster.spec.network = Some(NetworkPart { http_port });
            let mut detail = detail_of(&example);
            detail.cluster.certificates_end = tls.then_some(NOW);
            let shown = text(&example.cluster, &detail);
            assert_eq!(
                shown.contains("spec.network.httpPort"),
                suggested,
                "{tls}, {http_port:?}: {shown}"
            );
        }
    }
}
