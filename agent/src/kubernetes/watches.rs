//! Watches of the birth record and the EndpointSlices, which take the place of polls while nothing happens.
//!
//! Each reports `None` while it does not work, as under a Role without the verb. Its readers then poll.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::time::{Duration, Instant};

use futures::StreamExt;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Api, Resource};
use muster_api::protocol::birth::{BirthRecord, Founding};
use muster_membership::Seat;
use serde::de::DeserializeOwned;
use tokio::sync::watch;

use super::{Kubernetes, QuorumCheck, quorum_check};
use crate::net::backoff::Backoff;
use crate::process::runtime::send_change;

/// The initial and maximum backoff before a failed watch is restarted. Jitter can double them.
const MIN_BACKOFF: Duration = Duration::from_secs(2);
const MAX_BACKOFF: Duration = Duration::from_secs(120);

/// A working watch has shown no change since this time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Unchanged(pub(crate) Instant);

/// The birth record according to its watch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct WatchedRecord {
    /// This is about the record's data, and ignores the checks.
    pub(crate) unchanged: Unchanged,
    /// Whether this is a copy, or this very object was formed and is unclaimed now. A new unclaimed one may be meant for the cluster that
    /// replaces this one.
    pub(crate) was_overwritten: bool,
    pub(crate) checks: BTreeMap<Seat, QuorumCheck>,
}

impl Kubernetes {
    /// Keeps `state` up to date with the birth record.
    pub(crate) async fn watch_record(self, state: watch::Sender<Option<WatchedRecord>>) {
        let scope = watcher::Config::default().fields(&format!("metadata.name={}", self.config.names().birth_record()));
        let mut known: Option<ConfigMap> = None;
        let mut unchanged = Unchanged(Instant::now());
        let mut formed_uid = None;
        follow(self.config_maps, scope, move |event| {
            let record = match event {
                Event::Apply(record) | Event::InitApply(record) => Some(record),
                Event::Delete(_) => None,
                Event::InitDone => known.clone(),
                Event::Init => {
                    known = None;
                    send_change(&state, None);
                    return;
                }
            };
            let is_same =
                (known.as_ref().zip(record.as_ref())).is_some_and(|(before, after)| before.data == after.data);
            if !is_same {
                unchanged = Unchanged(Instant::now());
            }
            let checks = record.as_ref().map(quorum_check::checks_in).unwrap_or_default();
            let uid = record.as_ref().and_then(|record| record.metadata.uid.clone());
            let content = record.as_ref().and_then(parsed);
            let is_copy = content.as_ref().is_some_and(|content| content.is_copy(uid.as_deref()));
            let phase = content.map(|content| content.phase);
            let was_emptied = phase == Some(Founding::Unclaimed) && uid.is_some() && uid == formed_uid;
            if matches!(phase, Some(Founding::Formed(_))) {
                formed_uid = uid;
            }
            known = record;
            send_change(
                &state,
                Some(WatchedRecord {
                    unchanged,
                    was_overwritten: was_emptied || is_copy,
                    checks,
                }),
            );
        })
        .await;
    }

    /// Keeps `state` up to date with the last change of the EndpointSlices.
    pub(crate) async fn watch_slices(self, state: watch::Sender<Option<Unchanged>>) {
        let scope = watcher::Config::default().labels(&self.slice_selector());
        follow(self.slices, scope, move |event| {
            let is_listed = !matches!(event, Event::Init | Event::InitApply(_));
            state.send_replace(is_listed.then(|| Unchanged(Instant::now())));
        })
        .await;
    }
}

fn parsed(record: &ConfigMap) -> Option<BirthRecord> {
    let data = record.data.clone().unwrap_or_default();
    BirthRecord::from_data(&data).ok()
}

/// Passes on the events of a watch for ever. A failure is passed on as `Init`, because the watch then starts over with a list.
async fn follow<K>(api: Api<K>, scope: watcher::Config, mut note: impl FnMut(Event<K>))
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
{
    let mut backoff = Backoff::with_jitter(MIN_BACKOFF, MAX_BACKOFF);
    loop {
        let began = Instant::now();
        let mut events = watcher(api.clone(), scope.clone()).boxed();
        while let Some(event) = events.next().await {
            match event {
                Ok(event) => note(event),
                // On an idle Kubernetes, a healthy watch is silent too. The watcher resumes it, and so misses no event.
                Err(error) if timed_out_in_silence(&error) => {}
                Err(error) => {
                    tracing::debug!(%error, url = api.resource_url(), "a watch failed; polling until it works again");
                    break;
                }
            }
        }
        drop(events);
        note(Event::Init);
        if began.elapsed() > MAX_BACKOFF {
            backoff.reset();
        }
        tokio::time::sleep(backoff.pause()).await;
    }
}

/// Whether an established watch has reached the client's read timeout.
fn timed_out_in_silence(error: &watcher::Error) -> bool {
    let watcher::Error::WatchFailed(error) = error else {
        return false;
    };
    anyhow::Chain::new(error)
        .filter_map(|cause| cause.downcast_ref::<io::Error>())
        .any(|cause| cause.kind() == io::ErrorKind::TimedOut)
}
