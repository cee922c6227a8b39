//! Starts the agent, and runs its loop: observe, decide, maintain, publish, act.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use muster_api::protocol::names::{AGENT_PORT, REPORT_PORT};
use muster_membership::{Workload, timing};
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};

use super::agent::Agent;
use super::context::Context;
use super::maintenance::Maintenance;
use super::metrics::{AgentMetrics, count_requests};
use super::report::{Reporter, http};
use super::sickness::Sickness;
use crate::kubernetes::{ApiClock, EventWriter, Kubernetes, Publisher, WorkloadReader, connect};
use crate::net::request_counts::RequestCounts;
use crate::pod::config::Config;
use crate::socket::server::{self, AgentSocket, LauncherState};

/// Runs the agent until the process exits.
///
/// # Errors
/// Startup failed in a way that a retry cannot fix: the configuration, the socket or a port.
pub(crate) async fn run(config: Config) -> anyhow::Result<()> {
    let (agent, wake_ups) = start(config).await?;
    // The loop blocks whenever the volume does. On a thread of its own, it cannot take the probes, the reports and the rule for
    // a sick member with it.
    Ok(tokio::task::spawn_blocking(|| Handle::current().block_on(run_loop(agent, wake_ups))).await?)
}

async fn run_loop(mut agent: Agent, mut wake_ups: WakeUps) {
    let mut needs = BTreeSet::new();
    loop {
        agent.observe(&needs).await;
        let (decision, now) = agent.decide();
        agent.maintain(now);
        agent.publish(&decision, now).await;
        agent.act(&decision, now).await;
        wake_ups
            .wait(with_jitter(agent.interval(&decision, now)), &mut agent)
            .await;
        needs = decision.needs;
    }
}

/// Opens the socket and the ports, and starts the background tasks.
async fn start(config: Config) -> anyhow::Result<(Agent, WakeUps)> {
    let socket = server::listen(&config.socket)?;
    let clock = ApiClock::default();
    let api_requests = RequestCounts::default();
    let client = connect(config.api_server.as_ref(), &clock, &api_requests)?;
    let mut api = Kubernetes::new(client.clone(), &config);
    api.clock = clock;
    let workload = Arc::new(WorkloadReader::new(api.clone()));
    let events = EventWriter::start(client, &config, workload.subject());
    let (hint_sender, hint) = watch::channel(None);
    let watcher = workload.clone();
    tokio::spawn(async move { watcher.watch(hint_sender).await });
    let publisher = Publisher::start(&api, workload.cluster());
    let (report_sender, report) = watch::channel(None);
    let (metrics, mut registry) = AgentMetrics::registered(&config);
    if config.certificates.are_used() {
        let certificates = config.certificates.clone();
        http::serve_report(config.listen_address(REPORT_PORT), certificates, report.clone()).await?;
    }
    let ctx = Arc::new(Context::new(config, socket.launcher.clone(), api, workload)?);
    tokio::spawn(ctx.api.clone().watch_record(ctx.watched_record.clone()));
    let wake_ups = WakeUps {
        launcher: ctx.launcher.watch(),
        hint: hint.clone(),
        snapshot: Arc::default(),
        compared: Arc::default(),
        socket,
    };
    count_requests(&mut registry, &api_requests, &ctx.etcd);
    http::serve(
        ctx.config.listen_address(AGENT_PORT),
        report,
        Arc::new(registry),
        &publisher,
    )
    .await?;
    let maintenance = Maintenance::start(&ctx, &publisher, &events, wake_ups.compared.clone());
    let sickness = Sickness::start(&ctx, events.clone(), metrics.sick_restarts.clone());
    let reporter = Reporter::start(ctx.clone(), publisher, events, report_sender, sickness.outcome());
    let agent = Agent::new(
        ctx,
        maintenance,
        sickness,
        reporter,
        metrics,
        hint,
        wake_ups.snapshot.clone(),
    );
    Ok((agent, wake_ups))
}

/// Adds up to 25% of jitter to a long interval, because the agents of many clusters may be waiting for one API server.
fn with_jitter(interval: Duration) -> Duration {
    if interval > timing::REST_INTERVAL {
        interval + interval.mul_f64(rand::random_range(0.0..0.25))
    } else {
        interval
    }
}

/// The events that start the next iteration early.
struct WakeUps {
    launcher: watch::Receiver<LauncherState>,
    hint: watch::Receiver<Option<Workload>>,
    snapshot: Arc<Notify>,
    compared: Arc<Notify>,
    socket: AgentSocket,
}

impl WakeUps {
    /// Waits for an event, for `interval` at most. Passes a request from the socket to the agent.
    async fn wait(&mut self, interval: Duration, agent: &mut Agent) {
        tokio::select! {
            () = tokio::time::sleep(interval) => {}
            Ok(()) = self.launcher.changed() => {}
            Ok(()) = self.hint.changed() => {}
            () = self.snapshot.notified() => {}
            () = self.compared.notified() => {}
            Some(hook) = self.socket.leaves.recv() => agent.add_hook(hook).await,
            Some(request) = self.socket.defrag_requests.recv() => agent.defragment(request),
        }
    }
}
