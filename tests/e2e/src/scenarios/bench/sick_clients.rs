//! How long a sick member keeps etcd's Go client from working, with each `sickMemberPolicy`.

use std::cell::RefCell;

use anyhow::{Context as _, Result};
use futures::future::{join_all, try_join_all};
use serde::Deserialize;
use serde_json::json;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::{Program, certificates, manifest, member_urls, service_url};
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::sick_member::during;
use crate::scenarios::shared::sick_rounds::{POLICIES, cases, conclude, median_and_worst, prepare, publish, setting};
use crate::sick::{self, Sickness};
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Bench,
    "sick-clients",
    "when the writes and events of a sick member's Go clients resume, and whether their leases survive",
    measure
)
.within(7200)
.needs(&[Tool::ClientLoad])];

/// A title, and the fault of seat 0.
type Row = (&'static str, Sickness);

const ROWS: [(&str, Row); 4] = [
    ("cut", ("A member is cut off", Sickness::CutOff)),
    ("link", ("A follower's link to the leader is cut", Sickness::OneLink)),
    ("stop", ("etcd hangs", Sickness::Stopped)),
    ("disk", ("A disk hangs", Sickness::HungDisk)),
];
const HEADER: &str =
    "| Fault | Policy | Endpoints | Writes resume (median / worst) | Events resume | Leases kept | Restarts |";

/// What one client saw. The times are seconds from the fault.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Outcome {
    writes: Option<f64>,
    events: Option<f64>,
    lease_kept: bool,
}

#[derive(Debug)]
struct Round {
    case: (Row, &'static str),
    /// The client of the Service, and that of the member list.
    clients: [Outcome; 2],
    restarts: u32,
}

/// The lease's TTL and the longest duration of the fault, in seconds.
fn times(sickness: Sickness) -> (u64, u64) {
    if sickness == Sickness::HungDisk {
        (30, 40)
    } else {
        (20, 30)
    }
}

async fn measure(cx: &Ctx) -> Result<()> {
    let cases = Vec::from_iter(
        cases(&ROWS)?
            .into_iter()
            .flat_map(|row| POLICIES.map(|policy| (row, policy))),
    );
    let queue = (0..setting("ROUNDS", 10)?).flat_map(|number| cases.iter().map(move |case| (*case, number)));
    let queue = Vec::from_iter(queue);
    let clusters = (0..setting("JOBS", 4)?)
        .take(queue.len())
        .map(|number| create(cx, number));
    let clusters = try_join_all(clusters).await?;
    cx.watch.pause(true);
    let (queue, rounds) = (RefCell::new(queue), RefCell::new(Vec::new()));
    let next = || queue.borrow_mut().pop();
    // If a cluster fails, the others finish the table.
    let results = join_all(clusters.iter().map(async |cluster| {
        while let Some((case, number)) = next() {
            let round = play(cluster, case, number)
                .await
                .with_context(|| format!("{}: {case:?}", cluster.name()));
            cx.step(format!("{}: {round:?}", cluster.name()));
            rounds.borrow_mut().push(round?);
        }
        anyhow::Ok(())
    }))
    .await;
    let rounds = rounds.take();
    let lines = Vec::from_iter(cases.into_iter().flat_map(|case| lines(case, &rounds)));
    publish(cx, "clients", HEADER, &lines)?;
    results.into_iter().collect()
}

async fn create(cx: &Ctx, number: u32) -> Result<Cluster<'_>> {
    let cluster = cx.cluster(&format!("demo{number}")).with_tls();
    // etcd closes its connections in another way if HTTP has a port of its own.
    let mut manifest = if number.is_multiple_of(2) {
        cluster.manifest(3)
    } else {
        manifest(&cluster, 3)
    };
    manifest["spec"]["storage"] = sick::storage();
    cx.kubectl.apply(&manifest).await?;
    cx.fault_at_end(&format!("thaw-disk {}", cluster.path(0)));
    cluster.converged(3, secs(300)).await?;
    Ok(cluster)
}

async fn play(cluster: &Cluster<'_>, case: (Row, &'static str), number: u32) -> Result<Round> {
    let ((_, sickness), policy) = case;
    let leader = if sickness == Sickness::OneLink { 1 } else { number % 2 };
    prepare(cluster, policy, leader).await?;
    let (ttl, window) = times(sickness);
    let plan = json!({
        "certificates": certificates(cluster, "client").await?,
        "service": service_url(cluster),
        "members": member_urls(cluster, 0..3),
        "ttl": ttl,
        "window": window,
    });
    let mut program = Program::start(cluster.cx, "sick", &plan).await?;
    program.answer::<String>().await?;
    // A busy machine may have had an election meanwhile.
    cluster.lead_from(leader).await?;
    let clients = during(cluster, sickness, async {
        program.send("struck").await?;
        program.answer().await
    })
    .await?;
    let restarts = conclude(cluster).await?;
    Ok(Round {
        case,
        clients,
        restarts,
    })
}

fn lines(case: (Row, &str), rounds: &[Round]) -> [String; 2] {
    let ((title, sickness), policy) = case;
    let rounds = Vec::from_iter(rounds.iter().filter(|round| round.case == case));
    let (count, window) = (rounds.len(), times(sickness).1);
    let restarts: u32 = rounds.iter().map(|round| round.restarts).sum();
    [(0, "Service"), (1, "Members")].map(|(client, endpoints)| {
        let seen = || rounds.iter().map(|round| &round.clients[client]);
        let writes = median_and_worst(seen().map(|it| it.writes), window);
        let events = median_and_worst(seen().map(|it| it.events), window);
        let kept = seen().filter(|it| it.lease_kept).count();
        format!("| {title} | `{policy}` | {endpoints} | {writes} | {events} | {kept} of {count} | {restarts} |")
    })
}
