//! The root password that the next pod will have. The Secret is read only if the mounted copy may be outdated.

use std::time::{Duration, Instant};

use tokio::sync::Mutex;
use tokio::time::timeout;

use crate::pod::root_password::LENGTHS;
use crate::sidecar::context::Context;

const READ_TIMEOUT: Duration = Duration::from_secs(2);

/// It is not `Debug`, so that no password can be logged.
#[derive(Default)]
pub(super) struct NextPassword(Mutex<Option<Reading>>);

struct Reading {
    /// `None` if the reading is known to be outdated.
    at: Option<Instant>,
    /// The password in the pod's file at that time.
    mounted: String,
    next: String,
}

impl NextPassword {
    /// Makes the next call read the Secret.
    pub(super) async fn expire(&self) {
        if let Some(reading) = self.0.lock().await.as_mut() {
            reading.at = None;
        }
    }

    /// Reads the Secret, unless that was tried within `max_age`. If it has no usable password, the last known one stands.
    pub(super) async fn read(&self, ctx: &Context, mounted: &str, max_age: Duration) -> String {
        let mut last = self.0.lock().await;
        let known = last.as_ref().filter(|reading| reading.mounted == mounted);
        let mut next = known.map_or(mounted, |reading| &reading.next).to_owned();
        if known.is_some_and(|reading| reading.at.is_some_and(|at| at.elapsed() < max_age)) {
            return next;
        }
        match timeout(READ_TIMEOUT, ctx.api.read_root_password()).await {
            Ok(Ok(Some(password))) if LENGTHS.contains(&password.len()) => next = password,
            Ok(Ok(_)) => {}
            Ok(Err(error)) => tracing::info!(%error, "cannot read the root password's Secret"),
            Err(_) => tracing::info!("reading the root password's Secret has timed out"),
        }
        *last = Some(Reading {
            at: Some(Instant::now()),
            mounted: mounted.to_owned(),
            next: next.clone(),
        });
        next
    }
}
