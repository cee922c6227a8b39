//! `events`: lists the Events of a cluster, its pods and its PVCs in chronological order.

use std::collections::BTreeSet;

use anyhow::Result;
use clap::Args;
use futures::future::try_join_all;
use k8s_openapi::api::core::v1::Event;
use k8s_openapi::jiff::Timestamp;
use kube::api::ListParams;
use muster_api::Names;

use crate::kubernetes::{ApiAccess, ask};
use crate::objects::{cluster, last_seen, pods};
use crate::output::{Form, for_programs, print};
use crate::text::{Table, WARN, age, paint};

/// The kinds of objects whose Events are shown.
const KINDS: [&str; 5] = [
    "EtcdCluster",
    "StatefulSet",
    "Pod",
    "PersistentVolumeClaim",
    "PodDisruptionBudget",
];

/// Show the Events of a cluster, its pods and its PVCs, oldest first
///
/// By default, Kubernetes keeps Events for 1 hour.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster events db
  kubectl muster events db --warnings")]
pub(crate) struct EventsArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Show only warnings
    #[arg(long)]
    warnings: bool,
    /// Output format. Default: text
    #[arg(short, long, value_name = "FORMAT")]
    output: Option<Form>,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &EventsArguments) -> Result<()> {
    let mut events = read(kubernetes, &Names::new(&arguments.name)).await?;
    events.retain(|event| !arguments.warnings || is_warning(event));
    if let Some(text) = for_programs(arguments.output, &events)? {
        return print(&text);
    }
    if events.is_empty() {
        return print(&format!("No matching Events found for {}.\n", arguments.name));
    }
    print(&text(&events, Timestamp::now()))
}

/// Reads a cluster's Events, oldest first.
///
/// # Errors
/// Neither the EtcdCluster nor any of its pods exists, or a request failed.
pub(crate) async fn read(kubernetes: &ApiAccess, names: &Names) -> Result<Vec<Event>> {
    let pods = pods(kubernetes, names).await?;
    let mut seats: BTreeSet<_> = pods.keys().copied().collect();
    match cluster(kubernetes, names.cluster()).await {
        // Include wanted seats without a pod: their PVCs may have Events.
        Ok(cluster) => seats.extend(0..cluster.spec.seats()),
        Err(error) if pods.is_empty() => return Err(error),
        Err(_) => {}
    }
    let about = seats.into_iter().flat_map(|seat| [names.pod(seat), names.claim(seat)]);
    let about = [names.cluster().to_owned()].into_iter().chain(about);
    let lists = about.map(async |name| {
        let named = ListParams::default().fields(&format!("involvedObject.name={name}"));
        ask("list the Events", kubernetes.api::<Event>().list(&named)).await
    });
    let events = try_join_all(lists).await?.into_iter().flat_map(|list| list.items);
    let ours = |event: &Event| KINDS.contains(&event.involved_object.kind.as_deref().unwrap_or_default());
    let mut events: Vec<_> = events.filter(ours).collect();
    events.sort_by_key(last_seen);
    Ok(events)
}

fn is_warning(event: &Event) -> bool {
    event.type_.as_deref() == Some("Warning")
}

/// Formats Events as a table.
pub(crate) fn text(events: &[Event], now: Timestamp) -> String {
    let word = |text: &Option<String>| text.clone().unwrap_or_default();
    let mut table = Table::of(events);
    table.column("LAST SEEN", |event| age(last_seen(event), now));
    table.column("TYPE", |event| {
        let kind = word(&event.type_);
        if is_warning(event) { paint(WARN, &kind) } else { kind }
    });
    table.column("REASON", |event| word(&event.reason));
    table.column("OBJECT", |event| {
        let object = &event.involved_object;
        format!("{}/{}", word(&object.kind).to_lowercase(), word(&object.name))
    });
    table.column("MESSAGE", |event| {
        let series = event.series.as_ref().and_then(|series| series.count);
        let times = event.count.or(series).filter(|count| *count > 1);
        let times = times.map(|count| format!(" (×{count})")).unwrap_or_default();
        word(&event.message).replace('\n', " ") + &times
    });
    table.text()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::golden::golden;
    use crate::view::tests::NOW;

    #[test]
    fn the_time_is_read_from_each_event_api() {
        let event = |more: serde_json::Value| {
            let mut event = serde_json::json!({
                "metadata": {}, "involvedObject": { "kind": "Pod", "name": "db-0" }, "type": "Warning",
                "reason": "FailedMount", "message": "first line\nsecond line",
            });
            event.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
            serde_json::from_value::<Event>(event).unwrap()
        };
        let events = [
            event(serde_json::json!({ "lastTimestamp": "2026-01-01T23:00:00Z", "count": 7 })),
            event(serde_json::json!({ "eventTime": "2026-01-01T23:30:00.000000Z", "type": "Normal" })),
            event(serde_json::json!({
                "eventTime": "2026-01-01T22:00:00.000000Z",
                "series": { "count": 3, "lastObservedTime": "2026-01-01T23:59:00.000000Z" },
            })),
        ];
        golden("events", &text(&events, NOW));
    }
}
