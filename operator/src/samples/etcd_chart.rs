//! The objects that the operator would build for a release of the etcd chart, with placeholders for the release's names.

use muster_api::crd::cluster::EtcdClusterSpec;
use muster_api::crd::tls::{IssuerRef, Tls};
use muster_api::protocol::names::Certificate;
use serde_json::{Map, json};

use crate::cli::AGENT_IMAGE;
use crate::cluster::build::{self, certificate};
use crate::cluster::desired::DesiredCluster;
use crate::pki::Request;
use crate::yaml::yaml;

/// The placeholders, which `templates/_objects.tpl` replaces.
const NAME: &str = "x-name-x";
const NAMESPACE: &str = "x-namespace-x";
const DOMAIN: &str = "x-domain-x";
const MEMBER: &str = "x-member-x";

/// The objects as YAML, by their names in the templates.
pub fn objects() -> anyhow::Result<String> {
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
