//! Fails a run in which Muster has reported other data, set data aside for that, or reported an unusable certificate, unless the scenario caused that.

use anyhow::Result;
use k8s_openapi::api::core::v1::Event;
use kube::Api;
use kube::api::ListParams;
use muster_api::Reason;

use crate::ctx::Ctx;

/// The notes of the Events with this reason that the agents have recorded.
pub(crate) async fn recorded(cx: &Ctx, reason: Reason) -> Result<Vec<String>> {
    let api: Api<Event> = Api::namespaced(cx.world.client.clone(), &cx.namespace);
    let fields = format!("type=Warning,reportingComponent=muster-agent,reason={}", reason.name());
    let events = api.list(&ListParams::default().fields(&fields)).await?;
    Ok(events.into_iter().filter_map(|event| event.message).collect())
}

/// A problem for each false alarm so far.
pub(crate) async fn find(cx: &Ctx) -> Vec<String> {
    let mut problems = Vec::new();
    for (reason, words, cause) in [
        (Reason::MembersDiffer, "", Reason::MembersDiffer),
        (
            Reason::DataSetAside,
            "differed from the majority",
            Reason::MembersDiffer,
        ),
        (Reason::CertificateUnusable, "", Reason::CertificateUnusable),
    ] {
        if cx.has_caused(cause) {
            continue;
        }
        match recorded(cx, reason).await {
            Ok(notes) => problems.extend(
                notes
                    .iter()
                    .filter(|note| note.contains(words))
                    .map(|note| format!("false alarm {}: {note}", reason.name())),
            ),
            Err(error) => problems.push(format!("cannot look for false alarms: {error:#}")),
        }
    }
    problems
}
