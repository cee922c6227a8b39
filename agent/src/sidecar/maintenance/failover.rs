//! Starts an election as soon as the local etcd has exited as the leader, if leader changes are assisted.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Error, Result};
use futures::future::join_all;
use muster_api::crd::leader_change::LeaderChange;
use muster_api::protocol::names::METRICS_PORT;
use muster_membership::{Identity, leader_change};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::etcd::PeerPort;
use crate::net::address::until_closed;
use crate::sidecar::context::Context;
use crate::sidecar::leadership::{read_member, stage};
use crate::sidecar::member::MemberView;
use crate::socket::server::{LauncherPhase, LauncherState};

/// The interval at which the leader's agent contacts the followers, and its timeout.
const REFRESH_INTERVAL: Duration = Duration::from_secs(2);
/// How long an unresponsive follower may delay the election.
const FOLLOWER_TIMEOUT: Duration = Duration::from_millis(250);
/// The interval at which etcd's port is tried until it is closed.
const PORT_INTERVAL: Duration = Duration::from_millis(5);

/// The task's input: the local member, while that leads and the task is wanted.
pub(super) fn input(ctx: &Context, view: &MemberView<'_>) -> Option<Identity> {
    // In a rollback, all members are about to stop.
    let is_wanted = ctx.workload.settings().leader_change == LeaderChange::Assisted && !view.observed.rollback_hinted;
    let (_, status) = view.observed.local.seen.as_ref()?;
    (is_wanted && status.leader == Some(status.identity.member)).then_some(status.identity)
}

fn is_running(launcher: &LauncherState) -> bool {
    launcher.connected && matches!(launcher.phase, LauncherPhase::Running { .. })
}

pub(super) async fn run(ctx: Arc<Context>, mut input: watch::Receiver<Option<Identity>>) {
    let mut launcher = ctx.launcher.watch();
    while launcher.wait_for(is_running).await.is_ok() {
        let Ok(Some(leader)) = input.wait_for(Option::is_some).await.map(|it| *it) else {
            return;
        };
        let mut followers = Vec::new();
        tokio::select! {
            // An exit also clears the input.
            biased;
            _ = launcher.wait_for(|state| !is_running(state)) => {}
            Ok(()) = input.changed() => continue,
            () = track_followers(&ctx, leader, &mut followers) => {}
        }
        if !followers.is_empty()
            && let Err(error) = stage("the leader's etcd has stopped", elect(&ctx, leader, &followers)).await
        {
            tracing::info!("leaving the election to etcd: {error:#}");
        }
    }
}

/// Keeps the followers' client URLs up to date, and their connections open. Without a leader, a login would not work.
async fn track_followers(ctx: &Context, leader: Identity, urls: &mut Vec<String>) {
    loop {
        if let Ok(members) = ctx.etcd.listed_members(&ctx.local_url()).await {
            let followers = members.into_iter().filter(|it| !it.learner && it.id != leader.member);
            *urls = followers.map(|it| it.url).collect();
        }
        join_all(urls.iter().map(|url| ctx.etcd.raft_status(url, REFRESH_INTERVAL))).await;
        sleep(REFRESH_INTERVAL).await;
    }
}

async fn elect(ctx: &Context, leader: Identity, urls: &[String]) -> Result<()> {
    // A launcher that was killed with its container reports nothing, so the proof of the exit is a closed port.
    until_closed(&ctx.local_host(METRICS_PORT), PORT_INTERVAL).await;
    let reads = urls
        .iter()
        .map(|url| timeout(FOLLOWER_TIMEOUT, read_member(ctx, url, |it| it.has_applied(0))));
    let responses = urls.iter().zip(join_all(reads).await);
    let (urls, followers): (Vec<_>, Vec<_>) = responses.filter_map(|(url, it)| Some((url, it.ok()?.ok()?))).unzip();
    let message = leader_change::after_exit(leader, &followers).map_err(Error::msg)?;
    let chosen = followers
        .iter()
        .position(|it| it.raft.status.identity.member == message.to);
    let chosen = chosen.context("the candidate has no URL")?;
    let port = PeerPort::open(&ctx.config.certificates, urls[chosen], &followers[chosen]).await?;
    port.send(&message).await?;
    tracing::info!(member = %message.to, "etcd exited as the leader: asked a follower to campaign");
    Ok(())
}
