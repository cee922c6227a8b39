//! The task of the leader's agent that answers a member that is cut off.
//!
//! It reads from the followers, and follows the questions in the birth record only while one of them fails.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use muster_api::protocol::names::METRICS_PORT;
use muster_membership::Seat;
use muster_membership::sickness::Others;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::checks::Checks;
use super::{Role, backoff, witnesses};
use crate::net::linearizable_read::serves;
use crate::net::secure_get::ConnectionPool;
use crate::process::runtime::send_change;
use crate::sidecar::context::Context;

/// The interval between reads from the followers, and their timeout.
const READ_INTERVAL: Duration = Duration::from_secs(2);
const READ_TIMEOUT: Duration = Duration::from_secs(1);
/// The timeout for reading and answering the questions.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(4);

/// Works while the local member leads enough voters to do without one.
pub(super) async fn run(ctx: Arc<Context>, mut role: watch::Receiver<Role>) {
    while let Ok(seats) = role
        .wait_for(|it| it.leads && it.others.len() > 1)
        .await
        .map(|it| it.others.clone())
    {
        let (sender, failing) = watch::channel(Vec::new());
        tokio::select! {
            () = read_followers(&ctx, &seats, sender) => {}
            () = poll(&ctx, &seats, failing) => {}
            _ = role.changed() => {}
        }
    }
}

async fn read_followers(ctx: &Context, seats: &[Seat], failing: watch::Sender<Vec<Seat>>) {
    let connections = &ConnectionPool::default();
    let fails = |seat: Seat| async move {
        let address = format!("{}:{METRICS_PORT}", ctx.address_by_name(seat).host);
        (!serves(connections, &address, READ_TIMEOUT).await).then_some(seat)
    };
    loop {
        let results = join_all(seats.iter().copied().map(fails)).await;
        send_change(&failing, results.into_iter().flatten().collect());
        sleep(READ_INTERVAL).await;
    }
}

async fn poll(ctx: &Context, seats: &[Seat], mut failing: watch::Receiver<Vec<Seat>>) {
    while failing.wait_for(|it| !it.is_empty()).await.is_ok() {
        let began = ctx.now();
        let mut checks = Checks::new(ctx, began);
        loop {
            if let Ok(Err(error)) = timeout(ANSWER_TIMEOUT, answer(ctx, seats, &mut checks)).await {
                tracing::debug!(%error, "cannot answer the members that do not serve");
            }
            // A restart needs an answer while the previous one is still fresh.
            let pause = backoff(ctx.now().since(began)).min(READ_TIMEOUT);
            tokio::select! {
                () = checks.wait(pause) => {}
                _ = failing.changed() => break,
            }
        }
    }
}

async fn answer(ctx: &Context, seats: &[Seat], checks: &mut Checks<'_>) -> Result<(), kube::Error> {
    let mut questions = checks.read().await?;
    questions.retain(|seat, check| seats.contains(seat) && !check.confirmed);
    // A question that a former cluster left behind never gets a proof, and must not delay the others.
    let answers = questions.into_iter().map(|(seat, question)| async move {
        let pods = witnesses::addresses(ctx, seats).await;
        match witnesses::hear(ctx, question.asker(), &pods, vec![ctx.local_url()]).await {
            Some(Others::Serve) => ctx.api.set_quorum_check(seat, Some(question.answer())).await,
            _ => Ok(()),
        }
    });
    join_all(answers).await.into_iter().collect()
}
