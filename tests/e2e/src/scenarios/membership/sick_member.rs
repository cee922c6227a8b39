//! A member that runs but cannot serve, under the operator.

use anyhow::Result;
use serde_json::json;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::sick_member::both_policies;
use crate::scenarios::shared::steps::{patch, ready};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "sick-member",
    "a member that is cut off is restarted once and returns by itself, unless sickMemberPolicy is Report",
    run
)
.every_version()
.per_commit(&[Variant::Default])];

async fn run(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["sickMemberPolicy"] = json!("Report");
    cx.kubectl.apply(&manifest).await?;
    both_policies(&cluster, patch(&cluster, &json!({ "sickMemberPolicy": null }))).await?;
    ready(&cluster, 3).await.map(drop)
}
