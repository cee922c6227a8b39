//! A cluster in lasting trouble hardly loads the API server, and still notices the repair.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead as _, BufReader, Seek as _, SeekFrom};

use anyhow::{Result, ensure};
use futures::future::try_join_all;
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::ctx::Ctx;
use crate::injector::Injector;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::{cut_off, ready};
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "api-traffic",
    "with a Pending pod, a member that is cut off, or no quorum, a cluster sends at most 10 API requests a minute",
    run
)
.alone()
.within(1_000)];

/// The time until the trouble counts as lasting, and the longest period of the polls from then on.
const SETTLING_SECONDS: u64 = 200;
const MINUTES: u64 = 5;

async fn run(cx: &Ctx) -> Result<()> {
    let clusters = ["pending", "isolated", "outage"].map(|name| cx.cluster(name));
    let [_, isolated, outage] = &clusters;
    try_join_all(clusters.iter().map(|cluster| cluster.create(3))).await?;
    cx.watch.pause(true);
    Injector::start(cx, |pod| {
        pod["spec"]["schedulingGates"] = json!([{ "name": "e2e/held" }])
    })
    .await?;
    cx.kubectl.run_line("delete pod pending-2").await?;
    let cuts = [
        cut_off(isolated, 2).await?,
        format!("{} {}", outage.end(&[0, 1]), outage.end(&[1, 2])),
    ];
    cx.fault(&format!("cut {}", cuts[1])).await?;
    sleep(secs(SETTLING_SECONDS)).await;

    let requests = record_requests(cx).await?;
    let mut most = 0;
    for cluster in &clusters {
        let mut counts = BTreeMap::<&str, u64>::new();
        for (_, kind) in requests.iter().filter(|(subject, _)| subject.contains(cluster.name())) {
            *counts.entry(kind).or_default() += 1;
        }
        let total: u64 = counts.values().sum();
        cx.note(format!(
            "{}: {total} requests in {MINUTES} min: {counts:?}",
            cluster.name()
        ));
        ensure!(total > 0, "the audit log has no request for {}", cluster.name());
        most = most.max(total);
    }
    let seat = isolated.seat_status(2).await?;
    ensure!(seat["reason"] == "CannotServe", "the proof was not renewed: {seat}");

    cx.kubectl
        .run_line(r#"patch pod pending-2 --type=merge -p {"spec":{"schedulingGates":null}}"#)
        .await?;
    for cut in cuts {
        cx.fault(&format!("heal {cut}")).await?;
    }
    try_join_all(clusters.iter().map(|cluster| ready(cluster, 3))).await?;
    ensure!(most <= 10 * MINUTES, "a cluster sent {most} requests in {MINUTES} min");
    Ok(())
}

/// The requests of the agents and the operator in this namespace. Each has a text that names its cluster, and its kind.
async fn record_requests(cx: &Ctx) -> Result<Vec<(String, String)>> {
    let mut log = File::open(cx.world.bed.call(&["log", "audit"]).await?)?;
    log.seek(SeekFrom::End(0))?;
    sleep(secs(60 * MINUTES)).await;
    let mut requests = Vec::new();
    for line in BufReader::new(log).lines() {
        let line = line?;
        if !line.contains(&cx.namespace) {
            continue;
        }
        // The first and the last line may be partial.
        let Ok(entry) = serde_json::from_str::<Value>(&line) else {
            continue;
        };
        let text = |path: &str| entry.pointer(path).and_then(Value::as_str).unwrap_or_default();
        let user = text("/user/username");
        let program = user.rsplit('-').next().unwrap_or_default();
        // A watch is logged at its start and at its end.
        let is_repeated = text("/verb") == "watch" && text("/stage") == "ResponseComplete";
        if ["agent", "operator"].contains(&program) && !is_repeated {
            let kind = format!("{program} {} {}", text("/verb"), text("/objectRef/resource"));
            requests.push((format!("{user} {}", text("/requestURI")), kind));
        }
    }
    Ok(requests)
}
