//! The task that gets proof that the other voters serve: from themselves, or else through the API server.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use muster_membership::sickness::{Inquiry, Others, Proof};
use muster_membership::{Identity, Time};
use tokio::time::{sleep, timeout};

use super::checks::Checks;
use super::{Sickness, backoff, witnesses};
use crate::kubernetes::{PeerAddress, QuorumCheck};
use crate::net::secure_get::ConnectionPool;
use crate::sidecar::context::Context;
use crate::sidecar::observe::{LASTING, read_report};

/// How long the peers have to give a proof before the API server is used.
const HEAD_START: Duration = Duration::from_secs(1);
/// The timeouts of a request to the API server, and of one to another agent.
const API_TIMEOUT: Duration = Duration::from_secs(2);
const REPORT_TIMEOUT: Duration = Duration::from_millis(500);
/// The interval between proofs that a restart depends on.
const URGENT_INTERVAL: Duration = Duration::from_millis(250);
/// The interval between lists of the EndpointSlices, and that in lasting trouble. The API server can give a proof without them.
const LIST_INTERVAL: Duration = Duration::from_secs(2);
const LASTING_LIST_INTERVAL: Duration = Duration::from_secs(600);
/// How long before its end a proof for the seat's message is renewed.
const RENEWAL_MARGIN: Duration = Duration::from_secs(15);

/// What one inquiry keeps between its rounds, so that it adds little to an overload.
#[derive(Default)]
struct Peers {
    pods: Vec<PeerAddress>,
    listed_at: Option<Time>,
    connections: ConnectionPool,
}

/// Gets proofs while the rule asks for them, and removes its question afterwards.
pub(super) async fn run(shared: Arc<Sickness>) {
    let (ctx, mut inquiry) = (&shared.ctx, shared.inquiry.subscribe());
    let mut has_asked = false;
    while inquiry.wait_for(|it| *it != Inquiry::Idle).await.is_ok() {
        tokio::select! {
            () = keep_proving(&shared, &mut has_asked) => {}
            _ = inquiry.wait_for(|it| *it == Inquiry::Idle) => {}
        }
        if std::mem::take(&mut has_asked) {
            // A check that stays behind proves nothing to the next question.
            _ = timeout(API_TIMEOUT, ctx.api.set_quorum_check(ctx.seat, None)).await;
        }
    }
}

async fn keep_proving(shared: &Sickness, has_asked: &mut bool) {
    let (mut inquiry, mut was_relayed) = (shared.inquiry.subscribe(), false);
    let mut peers = Peers::default();
    loop {
        let identity = shared.role.borrow().identity;
        if let Some(own) = identity {
            // The peers have just failed to give one, and a restart is waiting.
            let hurries = was_relayed && *inquiry.borrow() == Inquiry::Urgent;
            let since = shared.signs.borrow().unserved_since.unwrap_or(shared.ctx.now());
            let proof = tokio::select! {
                proof = from_peers(shared, &mut peers, own, since) => proof,
                proof = through_api_server(&shared.ctx, own, since, hurries, has_asked) => proof,
            };
            was_relayed = proof.is_relayed;
            tracing::debug!(?proof, "a quorum of the other voters serves");
            shared.signs.send_modify(|it| it.proof = Some(proof));
            let renewal = shared
                .ctx
                .until(proof.asked_at.after(proof.lifetime(since) - RENEWAL_MARGIN));
            _ = timeout(renewal, inquiry.wait_for(|it| *it == Inquiry::Urgent)).await;
        }
        sleep(URGENT_INTERVAL).await;
    }
}

async fn from_peers(
    Sickness { ctx, role, signs, .. }: &Sickness,
    peers: &mut Peers,
    own: Identity,
    since: Time,
) -> Proof {
    let began = ctx.now();
    loop {
        let lasts = ctx.now().since(since) >= LASTING;
        let interval = if lasts { LASTING_LIST_INTERVAL } else { LIST_INTERVAL };
        if peers.listed_at.is_none_or(|at| ctx.now().since(at) >= interval) {
            let seats = role.borrow().others.clone();
            (peers.pods, peers.listed_at) = (witnesses::addresses(ctx, &seats).await, Some(ctx.now()));
        }
        let (Peers { pods, connections, .. }, asked_at) = (&*peers, ctx.now());
        let note_restarts = async {
            let restarts = join_all(pods.iter().map(|pod| last_restart(ctx, connections, own, pod))).await;
            signs.send_modify(|it| it.other_restarts = restarts.into_iter().flatten().collect());
        };
        if let (Some(others), ()) = tokio::join!(witnesses::hear(ctx, own, pods, Vec::new()), note_restarts) {
            return Proof {
                asked_at,
                others,
                is_relayed: false,
            };
        }
        sleep(backoff(ctx.now().since(began))).await;
    }
}

/// When the agent in this pod last restarted its member.
async fn last_restart(ctx: &Context, connections: &ConnectionPool, own: Identity, pod: &PeerAddress) -> Option<Time> {
    let report = read_report(connections, &ctx.config, &pod.host, REPORT_TIMEOUT)
        .await
        .ok()?;
    let is_ours = report.cluster_id?.0 == own.cluster.0;
    // The seconds are rounded down.
    let millis = report
        .restarted_seconds_ago
        .filter(|_| is_ours)?
        .saturating_add(1)
        .saturating_mul(1_000);
    ctx.now().0.checked_sub(millis).map(Time)
}

/// Writes one question, and waits for its answer. Without a quorum, none comes.
async fn through_api_server(ctx: &Context, own: Identity, since: Time, hurries: bool, has_asked: &mut bool) -> Proof {
    if !hurries {
        sleep(HEAD_START).await;
    }
    let (question, asked_at) = (QuorumCheck::of(own), ctx.now());
    let mut record = Checks::new(ctx, since);
    loop {
        if let Ok(Ok(checks)) = timeout(API_TIMEOUT, record.read()).await {
            match checks.get(&ctx.seat) {
                Some(check) if *check == question.answer() => {
                    return Proof {
                        asked_at,
                        others: Others::Serve,
                        is_relayed: true,
                    };
                }
                Some(check) if *check == question => {}
                _ => {
                    *has_asked = true;
                    _ = timeout(API_TIMEOUT, ctx.api.set_quorum_check(ctx.seat, Some(question))).await;
                }
            }
        }
        record.wait(backoff(ctx.now().since(asked_at))).await;
    }
}
