//! The data files of the etcd chart: the objects that the operator would build, with placeholders for the release's names, and
//! the flags of etcd. The hand-written templates add the user's values.

use muster_api::values::flags::{self, allowed};
use muster_operator::samples::etcd_chart::objects;
use serde_json::json;

use super::{manifest, yaml};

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
