//! Leader election with a Lease, so that one operator is active at a time.
//!
//! A holder counts as alive while its Lease keeps changing, as measured by this process's clock. Clocks of different
//! machines are never compared. A brief overlap of two leaders is harmless, because every write that matters carries
//! the resource version that was read.

use std::time::Duration;

use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use k8s_openapi::jiff::Timestamp;
use kube::api::{ObjectMeta, PostParams};
use kube::{Api, Client};
use tokio::time::{Instant, sleep, sleep_until, timeout, timeout_at};

use crate::k8s::error::error_message;

#[cfg(test)]
mod tests;

/// The name of the Lease for leader election.
pub const NAME: &str = "muster-operator";

// `LEASE_DURATION`, `RENEW_DEADLINE` and `RETRY_PERIOD` are named after the settings of client-go's `leaderelection`.

/// A Lease that has not changed for this long has expired.
const LEASE_DURATION: Duration = Duration::from_secs(15);
/// A holder that cannot renew for this long stops leading, before another candidate can take over.
const RENEW_DEADLINE: Duration = Duration::from_secs(12);
/// The interval between renewals.
const RENEW_PERIOD: Duration = Duration::from_secs(3);
/// The interval at which other candidates poll the Lease, and the delay before a failed request is retried.
const RETRY_PERIOD: Duration = Duration::from_secs(1);
/// The timeout of one attempt, which is 2 requests, so that a hanging connection is abandoned.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(4);

/// A participant in the leader election.
#[derive(Clone)]
pub(crate) struct Candidate {
    leases: Api<Lease>,
    identity: String,
    seen: Option<Seen>,
}

/// The result of an attempt to acquire or renew the Lease.
#[derive(Debug)]
enum Attempt {
    Ours,
    Theirs,
    /// The write conflicted, perhaps with an earlier attempt of ours that timed out. Retry.
    Changed,
}

/// A state of the Lease, and when it was first observed.
#[derive(Debug, Clone)]
struct Seen {
    holder: String,
    renewed: Option<MicroTime>,
    since: Instant,
}

impl Candidate {
    pub(crate) fn new(client: Client, namespace: &str, identity: String) -> Self {
        Self {
            leases: Api::namespaced(client, namespace),
            identity,
            seen: None,
        }
    }

    /// Waits until the Lease is acquired. Returns the start time of the successful attempt.
    pub(crate) async fn acquire(&mut self) -> Instant {
        loop {
            let began = Instant::now();
            match timeout(ATTEMPT_TIMEOUT, self.attempt()).await {
                Ok(Ok(Attempt::Ours)) => return began,
                Ok(Ok(Attempt::Theirs | Attempt::Changed)) => {}
                Ok(Err(error)) => tracing::warn!(
                    error = error_message(&error),
                    "cannot acquire the leader Lease; retrying"
                ),
                Err(_) => tracing::warn!("timed out acquiring the leader Lease; retrying"),
            }
            sleep(RETRY_PERIOD).await;
        }
    }

    /// Keeps renewing the Lease, which was last acquired or renewed at `renewed`. Returns when the Lease is lost.
    ///
    /// The deadline counts from the start of a renewal, not from its response, and cancels a running attempt. Other
    /// candidates saw the Lease change later than that start, so they cannot take over before this returns.
    pub(crate) async fn hold(&mut self, mut renewed: Instant) {
        let mut next = renewed + RENEW_PERIOD;
        loop {
            let end = renewed + RENEW_DEADLINE;
            sleep_until(next.min(end)).await;
            let began = Instant::now();
            if began >= end {
                return;
            }
            match timeout_at(end.min(began + ATTEMPT_TIMEOUT), self.attempt()).await {
                Ok(Ok(Attempt::Ours)) => renewed = began,
                Ok(Ok(Attempt::Theirs)) => return,
                Ok(Ok(Attempt::Changed)) => {}
                Ok(Err(error)) => tracing::warn!(error = error_message(&error), "cannot renew the leader Lease"),
                Err(_) => tracing::warn!("timed out renewing the leader Lease"),
            }
            next = if renewed == began {
                began + RENEW_PERIOD
            } else {
                Instant::now() + RETRY_PERIOD
            };
        }
    }

    /// Releases the Lease, so that the next operator need not wait for it to expire.
    ///
    /// # Errors
    /// A request failed.
    pub(crate) async fn release(&self) -> kube::Result<()> {
        let Some(mut lease) = self.leases.get_opt(NAME).await? else {
            return Ok(());
        };
        let spec = lease.spec.get_or_insert_default();
        if spec.holder_identity.as_deref() == Some(self.identity.as_str()) {
            spec.holder_identity = None;
            self.leases.replace(NAME, &PostParams::default(), &lease).await?;
        }
        Ok(())
    }

    /// Acquires or renews the Lease, if that is possible now.
    async fn attempt(&mut self) -> kube::Result<Attempt> {
        let Some(mut lease) = self.leases.get_opt(NAME).await? else {
            let metadata = ObjectMeta {
                name: Some(NAME.into()),
                ..ObjectMeta::default()
            };
            let lease = Lease {
                metadata,
                spec: Some(self.taken(LeaseSpec::default())),
            };
            return settled(self.leases.create(&PostParams::default(), &lease).await);
        };
        let spec = lease.spec.take().unwrap_or_default();
        if !self.may_take(&spec, Instant::now()) {
            return Ok(Attempt::Theirs);
        }
        lease.spec = Some(self.taken(spec));
        settled(self.leases.replace(NAME, &PostParams::default(), &lease).await)
    }

    /// Whether the Lease is ours, has no holder, or has expired.
    fn may_take(&mut self, spec: &LeaseSpec, now: Instant) -> bool {
        let holder = spec.holder_identity.clone().unwrap_or_default();
        if holder.is_empty() || holder == self.identity {
            return true;
        }
        match &self.seen {
            Some(seen) if seen.holder == holder && seen.renewed == spec.renew_time => {
                now.duration_since(seen.since) > LEASE_DURATION
            }
            _ => {
                self.seen = Some(Seen {
                    holder,
                    renewed: spec.renew_time.clone(),
                    since: now,
                });
                false
            }
        }
    }

    fn taken(&self, before: LeaseSpec) -> LeaseSpec {
        let now = MicroTime(Timestamp::now());
        let same = before.holder_identity.as_deref() == Some(self.identity.as_str());
        LeaseSpec {
            holder_identity: Some(self.identity.clone()),
            lease_duration_seconds: Some(LEASE_DURATION.as_secs() as i32),
            acquire_time: before.acquire_time.filter(|_| same).or(Some(now.clone())),
            renew_time: Some(now),
            lease_transitions: Some(before.lease_transitions.unwrap_or(0) + i32::from(!same)),
            ..before
        }
    }
}

/// Maps a write's result to an [`Attempt`]. A conflict is a normal outcome, not an error.
fn settled(result: kube::Result<Lease>) -> kube::Result<Attempt> {
    match result {
        Ok(_) => Ok(Attempt::Ours),
        Err(kube::Error::Api(status)) if status.code == 409 => Ok(Attempt::Changed),
        Err(error) => Err(error),
    }
}
