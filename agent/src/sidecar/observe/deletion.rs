//! Reads what decides a voter's turn to stop: the pods, and which members have reached each other.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;
use muster_http::StatusCode;
use muster_membership::timing::{FRESHNESS, REST_INTERVAL, TIME_TO_STOP};
use muster_membership::{Absence, Deletion, Launcher, PlannedRestart, Seat, Stop, Time, Turn, Wanted, Workload};
use tokio::time::timeout;

use super::peers::ask_agent;
use super::{API_TIMEOUT, Observer};
use crate::net::peer_links::{LINKS_PATH, PeerLinks};
use crate::sidecar::context::Context;
use crate::sidecar::member::LocalMember;

/// The timeout for another agent's links. They are read last, while the other readings age.
const LINKS_TIMEOUT: Duration = Duration::from_millis(800);

impl Observer {
    /// Reads the pods once a second, from the call of the hook until the turn is decided.
    pub(super) async fn observe_deletion(&mut self, member: &mut LocalMember) {
        let now = self.ctx.now();
        let Some(wanted) = seeks_turn(member, &self.ctx) else {
            (member.observed.deletion, self.pods_read_at) = (None, None);
            return;
        };
        if self.pods_read_at.is_some_and(|at| now.since(at) < REST_INTERVAL) {
            return;
        }
        let deletion = &mut member.observed.deletion;
        if self.pods_read_at.is_none() {
            // If the first read fails, there is time for another.
            *deletion = Some(Deletion {
                grace_ends: now.after(TIME_TO_STOP + 2 * FRESHNESS),
                absences: BTreeMap::new(),
            });
        }
        if let Some(known) = deletion
            && timeout(API_TIMEOUT, read_pods(&self.ctx, wanted, known)).await == Ok(None)
        {
            *deletion = None;
        }
        if let Some(known) = deletion {
            let period = known.grace_ends.since(member.memory.hook_since.unwrap_or(now));
            member.hooks.iter().for_each(|hook| hook.grace(period));
        }
        self.pods_read_at = Some(self.ctx.now());
    }

    /// Reads the links of the local etcd, and of each other that may remain.
    pub(super) async fn observe_links(&self, member: &mut LocalMember) {
        let observed = &member.observed;
        let seeks_turn = observed.deletion.is_some() || observed.restart.is_some_and(PlannedRestart::is_requested);
        let (true, Some((_, addresses))) = (seeks_turn, &member.addresses) else {
            return;
        };
        let now = self.ctx.now();
        let peers = member.observed.peers.fresh(now).into_iter().flatten();
        let remaining = peers.filter(|(_, peer)| peer.agent.fresh(now).is_some_and(|it| it.stop != Stop::Imminent));
        let reads = remaining.map(async |(seat, _)| Some((*seat, self.links_of(&addresses.get(seat)?.host).await?)));
        let own = PeerLinks::read().map(|links| (self.ctx.seat, links.reached));
        let seats = |reached: BTreeSet<IpAddr>| reached.iter().filter_map(|ip| self.seats.get(ip)).copied().collect();
        let links = join_all(reads).await.into_iter().flatten().chain(own);
        member.observed.links = links.map(|(seat, reached)| (seat, seats(reached))).collect();
    }

    /// `None` if that agent cannot tell. A failed request shows no links.
    async fn links_of(&self, host: &str) -> Option<BTreeSet<IpAddr>> {
        match ask_agent(
            &self.report_connections,
            &self.ctx.config,
            host,
            LINKS_PATH,
            LINKS_TIMEOUT,
        )
        .await
        {
            Ok(response) if response.status() == StatusCode::NOT_FOUND => None,
            Ok(response) => serde_json::from_slice(response.body()).ok()?,
            Err(_) => Some(BTreeSet::new()),
        }
    }
}

/// The wanted seats, if the core may have a turn to decide.
fn seeks_turn(member: &LocalMember, ctx: &Context) -> Option<Wanted> {
    let observed = &member.observed;
    // A turn from before the hook was a planned restart's.
    let is_decided = member.memory.hook_since.is_some() && member.memory.turn.and_then(Turn::decided_at).is_some();
    let wanted = match observed.hint {
        Some(Workload::Wants(wanted)) => wanted,
        // An agent that has just restarted does not know the size yet.
        None => Wanted(ctx.seat.0 + 1),
        Some(_) => return None,
    };
    (observed.hook_waits && observed.launcher == Launcher::Running && !is_decided && wanted.wants(ctx.seat))
        .then_some(wanted)
}

/// Updates what can be read. `None` if this pod is not being deleted gracefully, or if its namespace is.
async fn read_pods(ctx: &Context, wanted: Wanted, deletion: &mut Deletion) -> Option<()> {
    let pods = join_all(wanted.seats().map(|seat| ctx.api.read_pod(seat)));
    let (pods, is_final) = tokio::join!(pods, ctx.api.namespace_terminates());
    let (now, api_now) = (ctx.now(), ctx.api.clock.now().as_millisecond());
    let local = |time: Timestamp| Time(now.0.saturating_add_signed(time.as_millisecond() - api_now));
    for (seat, pod) in (0..).map(Seat).zip(pods) {
        let Ok(pod) = pod else { continue };
        if seat == ctx.seat {
            let own = pod.filter(|pod| pod.metadata.uid.as_ref() == Some(&ctx.config.pod_uid));
            deletion.grace_ends = local(own?.grace_ends()?);
            continue;
        }
        let absence = match (pod, deletion.absences.remove(&seat)) {
            (Some(pod), _) => pod.unready_since().map(local).map(Absence::Unready),
            (None, known @ Some(Absence::NoPod(_))) => known,
            (None, _) => Some(Absence::NoPod(now)),
        };
        deletion.absences.extend(absence.map(|absence| (seat, absence)));
    }
    (!is_final).then_some(())
}
