//! The data files of the etcd chart: the objects that the operator would build, with placeholders for the release's names, and
//! the flags of etcd. The hand-written templates add the user's values.

use muster_api::crd::cluster::EtcdClusterSpec;
use muster_api::crd::tls::{IssuerRef, Tls};
use muster_api::protocol::names::Certificate;
use muster_api::values::flags::{self, allowed};
use serde_json::{Map, json};

use super::{manifest, yaml};
use crate::cli::AGENT_IMAGE;
use crate::cluster::build::{self, certificate};
use crate::cluster::desired::DesiredCluster;
use crate::pki::Request;

/// The placeholders, which `templates/_objects.tpl` replaces.
const NAME: &str = "x-name-x";
const NAMESPACE: &str = "x-namespace-x";
const DOMAIN: &str = "x-domain-x";
const MEMBER: &str = "x-member-x";

const OBJECTS: &str = "Generated. The objects that the operator builds for a cluster with the default settings.";
const FLAGS: &str =
    "Generated. The flags of etcd that values may set, and the pattern of those that the agent manages.";

/// The generated files, by their paths in the chart.
pub(super) fn files() -> anyhow::Result<Vec<(&'static str, String)>> {
    let mut known: Vec<&str> = flags::by_kind().into_iter().flat_map(|(_, names)| names).collect();
    known.sort_unstable();
    let flags = yaml(&json!({ "known": known, "owned": allowed::owned_pattern() }))?;
    Ok(vec![
        ("files/objects.yaml", manifest(OBJECTS, vec![objects()?])),
        ("files/flags.yaml", manifest(FLAGS, vec![flags])),
    ])
}

fn objects() -> anyhow::Result<String> {
    let (plain, secure) = (cluster(None)?, cluster(Some(Tls::default()))?);
    let (names, objects) = (&plain.spec.names, build::dependents(&plain));
    let mut certificates = Map::new();
    if let Some(plan) = &secure.spec.tls {
        let request = Request::new(names, NAMESPACE, DOMAIN, plan);
        let issuer: IssuerRef = serde_json::from_value(json!({ "name": "" }))?;
        for which in Certificate::ALL {
            let object = certificate::build(&secure.spec, &request, &issuer, which);
            certificates.insert(which.folder().to_owned(), json!(object));
        }
    }
    let pod = |cluster| build::template(cluster, AGENT_IMAGE).pod;
    let text = yaml(&json!({
        "account": objects.account, "role": objects.role, "binding": objects.binding,
        "peers": objects.peers, "clients": objects.clients, "budget": objects.budget, "policy": objects.policy,
        "record": build::birth_record::empty(&plain), "certificates": certificates,
        "pod": pod(&plain), "podWithTLS": pod(&secure),
    }))?;
    Ok(text.replace(&names.member_common_name(NAMESPACE), MEMBER))
}

fn cluster(tls: Option<Tls>) -> anyhow::Result<DesiredCluster> {
    let spec = EtcdClusterSpec {
        tls,
        ..EtcdClusterSpec::of_size(1)
    };
    let mut cluster = DesiredCluster::standalone(NAME, &spec, AGENT_IMAGE)?;
    cluster.spec.names = cluster.spec.names.headless();
    cluster.spec.namespace = Some(NAMESPACE.to_owned());
    Ok(cluster)
}
