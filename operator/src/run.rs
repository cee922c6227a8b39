//! The operator's life: wait for the Lease, reconcile while it has it, wait again if it is lost, give it back at the end.
//!
//! A lost Lease does not end the process. What loses it is an API server that is away for longer than the Lease lasts,
//! and each end would make Kubernetes wait longer before the next start, up to five minutes after a few outages in a
//! row (CrashLoopBackOff): just when somebody has to look after the clusters.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::Context as _;
use futures::future::{join, join_all};
use kube::{Client, Config};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::backup;
use crate::cli::Settings;
use crate::cluster::cache::brake::Brake;
use crate::cluster::controller;
use crate::cluster::state::ControllerState;
use crate::k8s::error::error_message;
use crate::k8s::events::EventRecorder;
use crate::k8s::platform::{Platform, Users};
use crate::k8s::response_limits::ResponseLimits;
use crate::runtime::context::Context;
use crate::runtime::http::{self, Vitals};
use crate::runtime::lease::Candidate;

/// Time that reconciliations which have begun get at the end of the operator, and after them the return of the Lease.
const FINISH: Duration = Duration::from_secs(3);
/// Time for a connection to the API server, its TLS handshake included.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Silence after which a request has failed.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// Silence after which a watch has failed: the API server sends a bookmark about once a minute. This finds more than TCP's
/// own probes would, which a proxy between the two answers.
const WATCH_TIMEOUT: Duration = Duration::from_secs(90);

/// Runs until SIGTERM or SIGINT.
///
/// # Errors
/// The API server's address or the credentials cannot be found, or the port for health and metrics is taken.
pub async fn run(settings: Settings) -> anyhow::Result<()> {
    let vitals = Arc::new(Vitals::default());
    let stop = stop_signal()?;
    let (listen, shown) = (settings.listen, vitals.clone());
    // A task of its own: a look at ten thousand clusters takes seconds in which it lets nothing else run, and the kubelet
    // and the Lease do not wait.
    let mut work = JoinSet::new();
    work.spawn(operate(settings, vitals, stop));
    tokio::select! {
        ended = http::serve(listen, shown) => ended.map(|_| ()).context("cannot serve health and metrics"),
        Some(ended) = work.join_next() => ended.context("the operator's main task failed")?,
    }
}

async fn operate(settings: Settings, vitals: Arc<Vitals>, stop: watch::Receiver<bool>) -> anyhow::Result<()> {
    let mut clients = Clients::connect().await?;
    let platform = tokio::select! {
        platform = Platform::ask(&clients.requests) => platform,
        () = stopped(stop.clone()) => return Ok(()),
    };
    vitals.ready.store(true, Ordering::Relaxed);
    let namespaces = settings.namespaces();
    tracing::info!(
        version = env!("CARGO_PKG_VERSION"),
        kubernetes = platform.version,
        pod_users = ?platform.users,
        namespaces = namespaces.join(","),
        agent_image = settings.agent_image,
        "waiting to acquire the leader Lease"
    );
    loop {
        let mut candidate = Candidate::new(
            clients.requests.clone(),
            &settings.lease_namespace,
            settings.identity.clone(),
        );
        let end = tokio::select! {
            since = candidate.acquire() => {
                tracing::info!(identity = settings.identity, "acquired the leader Lease");
                vitals.metrics.lead(true);
                let mut holding = JoinSet::new();
                let mut holder = candidate.clone();
                holding.spawn(async move { holder.hold(since).await });
                let lost = async { drop(holding.join_next().await) };
                let end = lead(clients, &settings, platform.users, &vitals, lost, stop.clone()).await;
                vitals.metrics.lead(false);
                end
            }
            () = stopped(stop.clone()) => End::Stopped,
        };
        match end {
            End::Lost => tracing::warn!("lost the leader Lease; reconciliation stops until it is reacquired"),
            End::Stopped => {
                give_back(&candidate).await;
                return Ok(());
            }
        }
        // Connections that an outage left hanging would be tried one after the other: another client has none.
        clients = Clients::connect().await?;
    }
}

/// Two clients of the API server. Neither repeats a request by itself: that would hold up a cluster for minutes after
/// one refused eviction, unseen; what failed is tried again by whoever asked, with a pause that grows.
struct Clients {
    requests: Client,
    watches: Client,
}

impl Clients {
    async fn connect() -> anyhow::Result<Self> {
        let config = Config::infer()
            .await
            .context("cannot load the Kubernetes client configuration")?;
        let answers = ResponseLimits::default();
        Ok(Self {
            requests: client(config.clone(), REQUEST_TIMEOUT, &answers)?,
            watches: client(config, WATCH_TIMEOUT, &answers)?,
        })
    }
}

/// A client whose connections end when nothing has come from the API server for `silence` after a request.
fn client(mut config: Config, silence: Duration, answers: &ResponseLimits) -> anyhow::Result<Client> {
    config.connect_timeout = Some(CONNECT_TIMEOUT);
    config.write_timeout = Some(REQUEST_TIMEOUT);
    config.read_timeout = Some(silence);
    config.reset_reader_on_write = true;
    config.default_retry = false;
    answers.client(config).context("cannot create the Kubernetes client")
}

/// Lets the next operator begin at once; without this it waits until the Lease has not changed for long enough.
async fn give_back(candidate: &Candidate) {
    match tokio::time::timeout(FINISH, candidate.release()).await {
        Ok(Ok(())) => tracing::info!("released the leader Lease; exiting"),
        Ok(Err(error)) => tracing::warn!(error = error_message(&error), "cannot release the leader Lease"),
        Err(_) => tracing::warn!("timed out releasing the leader Lease"),
    }
}

/// The reason why the operator leads no longer.
enum End {
    /// The Lease is somebody else's, or could not be renewed.
    Lost,
    /// The process was told to end.
    Stopped,
}

/// Reconciles as long as the Lease is held. Nothing that was known in an earlier term is used, and a lost Lease ends
/// what has begun at once.
async fn lead(
    clients: Clients,
    settings: &Settings,
    users: Users,
    vitals: &Arc<Vitals>,
    lost: impl Future<Output = ()>,
    stop: watch::Receiver<bool>,
) -> End {
    let namespaces = settings.namespaces();
    let scopes: Vec<Option<&str>> = match &namespaces[..] {
        [] => vec![None],
        named => named.iter().map(|name| Some(name.as_str())).collect(),
    };
    let brake = Arc::new(Brake::new(settings.healing_max_nodes));
    let secret_polls = Arc::default();
    // Each namespace has watches and a memory of its own: a watch that begins anew replaces all that is known.
    let states = scopes.iter().map(|_| {
        let context = Context {
            events: EventRecorder::new(clients.requests.clone(), &settings.identity),
            client: clients.requests.clone(),
            agent_image: settings.agent_image.clone(),
            etcd_repository: settings.etcd_repository.clone(),
            backup_image: settings.backup_image.clone(),
            users,
            domain: settings.cluster_domain(),
            vitals: vitals.clone(),
            secret_polls: Arc::clone(&secret_polls),
        };
        Arc::new(ControllerState::new(Arc::new(context), brake.clone()))
    });
    let states: Vec<Arc<ControllerState>> = states.collect();
    vitals.begin_term(states.iter().map(|state| &state.cache));
    let work = join_all(states.into_iter().zip(scopes).map(|(state, namespace)| {
        let (watches, stop_backups) = (clients.watches.clone(), stopped(stop.clone()));
        let backups = backup::controller::run(state.context.clone(), watches.clone(), namespace, stop_backups);
        join(
            controller::run(state, watches, namespace, stopped(stop.clone())),
            backups,
        )
    }));
    tokio::pin!(work);
    tokio::select! {
        () = lost => End::Lost,
        _ = &mut work => End::Stopped,
        () = stopped(stop) => {
            let _ = tokio::time::timeout(FINISH, work).await;
            End::Stopped
        }
    }
}

/// Turns true on the first SIGTERM or SIGINT.
fn stop_signal() -> anyhow::Result<watch::Receiver<bool>> {
    let (sender, receiver) = watch::channel(false);
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    tokio::spawn(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
        sender.send_replace(true);
        sender.closed().await;
    });
    Ok(receiver)
}

async fn stopped(mut stop: watch::Receiver<bool>) {
    // An error means that the sender is gone, which happens only at the end.
    let _ = stop.wait_for(|stopped| *stopped).await;
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use hyper::StatusCode;
    use k8s_openapi::api::core::v1::Pod;
    use kube::Api;
    use muster_http::Answer;
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_request_that_the_api_server_refuses_for_now_is_not_repeated_unseen() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let asked = Arc::new(AtomicUsize::new(0));
        let count = asked.clone();
        let busy = move |_: &str| {
            count.fetch_add(1, Ordering::Relaxed);
            Answer::text(StatusCode::SERVICE_UNAVAILABLE, "busy")
        };
        let server = tokio::spawn(muster_http::serve(listener, busy));
        let client = client(
            Config::new(url.parse().unwrap()),
            REQUEST_TIMEOUT,
            &ResponseLimits::default(),
        )
        .unwrap();
        let pods: Api<Pod> = Api::namespaced(client, "ns");
        assert!(pods.get("db-0").await.is_err());
        assert_eq!(asked.load(Ordering::Relaxed), 1);
        server.abort();
    }
}
