//! The loop: look, decide, publish, act.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use muster_api::names::{AGENT_PORT, REPORT_PORT};
use muster_membership::{Decision, Time, Workload, decide, timing};
use tokio::sync::{Notify, mpsc, watch};

use super::agent::Agent;
use super::context::Context;
use super::maintenance::Maintenance;
use super::metrics::{AgentMetrics, count_requests};
use super::report::http;
use crate::config::Config;
use crate::kubernetes::{ApiClock, EventWriter, Kubernetes, Publisher, WorkloadReader, connect};
use crate::request_counts::RequestCounts;
use crate::socket::server::{self, LauncherState, LeaveRequest};

/// Runs the agent until the process is ended.
///
/// # Errors
/// Something that trying again cannot mend: settings, the socket, the port.
pub(crate) async fn run(config: Config) -> anyhow::Result<()> {
    let mut socket = server::listen(&config.socket)?;
    let launcher = socket.launcher.clone();
    let clock = ApiClock::default();
    let api_requests = RequestCounts::default();
    let client = connect(config.api_server.as_ref(), &clock, &api_requests)?;
    let mut api = Kubernetes::new(client.clone(), &config);
    api.clock = clock;
    let reader = Arc::new(WorkloadReader::new(api.clone()));
    let writer = EventWriter::start(client, &config, reader.subject());
    let (hint_sender, hint) = watch::channel(None);
    let watcher = reader.clone();
    tokio::spawn(async move { watcher.watch(hint_sender).await });
    let publisher = Publisher::start(&api, reader.cluster());
    let (report_sender, report) = watch::channel(None);
    let (mut metrics, mut registry) = AgentMetrics::registered(&config);
    let any = unspecified(&config);
    if config.certificates.are_used() {
        let certificates = config.certificates.clone();
        http::serve_report(SocketAddr::new(any, REPORT_PORT), certificates, report.clone()).await?;
    }
    let ctx = Arc::new(Context::new(config, launcher, api, reader)?);
    let maintenance = Maintenance::start(&ctx, publisher.auth.clone())?;
    let mut agent = Agent::new(ctx, maintenance, hint, writer, report_sender);
    let mut wake_ups = WakeUps {
        launcher: agent.ctx.launcher.watch(),
        hint: agent.hint.clone(),
        snapshot: agent.snapshot_come.clone(),
    };
    count_requests(&mut registry, &api_requests, &agent.ctx.etcd);
    http::serve(SocketAddr::new(any, AGENT_PORT), report, Arc::new(registry)).await?;
    let mut needs = BTreeSet::new();
    loop {
        agent.observe(&needs).await;
        let now = agent.ctx.now();
        let mut decision = decide(&agent.member.observed, &agent.member.memory, now);
        agent.tell_transfer(&mut decision, now);
        agent.member.memory = decision.memory.clone();
        metrics.count(&decision);
        agent.note_good_start(now);
        agent.note_home(now);
        agent.note_learner_places();
        let publishes = publisher.leader.borrow().is_some();
        if let Some(marker) = agent.maintenance.update(&agent.member.view(publishes)) {
            agent.note_wal_marker(marker);
        }
        agent.note_storage_version();
        agent.note_full_disk();
        agent.confirm_members(publishes).await;
        agent.publish(&decision, &publisher, &mut metrics, now);
        agent.send_events(&decision, now);
        agent.tell_readiness(&decision, now);
        agent.await_snapshot(&decision, any).await;
        agent.carry_out(&decision, &mut metrics, now).await;
        agent.restart_unpublished().await;
        tracing::trace!(phase = ?decision.phase, needs = ?decision.needs, hint = ?agent.member.observed.hint, "turn");
        needs = decision.needs;
        let drained = agent
            .member
            .drain
            .done_at()
            .filter(|done| decision.drains && *done > now);
        let next = drained.map_or(decision.next_check, |done| done.min(decision.next_check));
        let wait = with_jitter(agent.ctx.until(next));
        wake_ups.wait(wait, &mut socket.leaves, &mut agent.member.hooks).await;
    }
}

/// A pause, and if it has grown long a random part of it more: the agents of many clusters wait for one API server.
fn with_jitter(pause: Duration) -> Duration {
    if pause > timing::REST_INTERVAL {
        pause + pause.mul_f64(rand::random_range(0.0..0.25))
    } else {
        pause
    }
}

/// Every address of the pod. A listener of IPv6 takes connections of both families, as etcd's do; a kernel without IPv6
/// has none.
fn unspecified(config: &Config) -> IpAddr {
    if config.addresses().iter().any(IpAddr::is_ipv6) {
        Ipv6Addr::UNSPECIFIED.into()
    } else {
        Ipv4Addr::UNSPECIFIED.into()
    }
}

/// Changes that wake the loop before its time.
struct WakeUps {
    launcher: watch::Receiver<LauncherState>,
    hint: watch::Receiver<Option<Workload>>,
    snapshot: Arc<Notify>,
}

impl WakeUps {
    async fn wait(
        &mut self,
        wait: Duration,
        leaves: &mut mpsc::UnboundedReceiver<LeaveRequest>,
        hooks: &mut Vec<LeaveRequest>,
    ) {
        tokio::select! {
            () = tokio::time::sleep(wait) => {}
            Ok(()) = self.launcher.changed() => {}
            Ok(()) = self.hint.changed() => {}
            () = self.snapshot.notified() => {}
            Some(hook) = leaves.recv() => hooks.push(hook),
        }
    }
}

impl Agent {
    /// Sends the Events that follow from the seat's state.
    fn send_events(&mut self, decision: &Decision, now: Time) {
        let Some(phase) = decision.phase else { return };
        let (quorum, seat) = (self.quorum(now), self.member.observed.me.seat);
        for event in self.event_log.state_seen(phase, quorum, &decision.why, seat, now) {
            self.events.send(event);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::{TcpListener, TcpStream};

    use super::*;
    use crate::kubernetes::mock_api::config;

    #[tokio::test]
    async fn a_pod_with_an_address_of_ipv6_is_reached_by_both_families() {
        let dual = Config {
            pod_ips: "127.0.0.1,::1".into(),
            ..config()
        };
        let listener = TcpListener::bind((unspecified(&dual), 0)).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        for host in ["127.0.0.1", "::1"] {
            TcpStream::connect((host, port)).await.unwrap();
        }
        assert_eq!(unspecified(&config()), Ipv4Addr::UNSPECIFIED);
    }
}
