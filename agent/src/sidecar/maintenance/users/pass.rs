//! One pass over etcd's users: reads each, plans its steps, and applies them while the list is still the current one.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::try_join_all;
use muster_api::protocol::declared_users::{DeclaredUser, UserProblem};
use muster_membership::Workload;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout};

use super::plan::{Found, MARKER, plan, role_of, user_of};
use crate::etcd::Failure;
use crate::etcd::auth_store::{AuthStore, Step};
use crate::kubernetes::{ListError, WorkloadReader};

/// The number of users that are read together.
const BATCH: usize = 20;
/// The number of users that are changed together. etcd uses a core for each password that it hashes.
const WRITERS: usize = 4;
/// The interval after a full batch of changes. etcd repeats a login until no auth store write overlaps its password
/// check.
const LOGIN_GAP: Duration = Duration::from_millis(250);
/// The timeout for confirming the list with the API server, and how long a confirmation is valid.
const CONFIRMATION: Duration = Duration::from_secs(5);

/// Why a pass did not finish.
#[derive(Debug, thiserror::Error)]
pub(super) enum PassError {
    #[error("Users are unchanged: {0}.")]
    List(#[from] ListError),
    #[error("Users are not up to date: the API server has not confirmed the current list.")]
    Unconfirmed,
    #[error("Users are not up to date: a request to etcd failed: {0}.")]
    Etcd(#[from] Failure),
}

/// The result of a finished pass.
#[derive(Debug, Default)]
pub(super) struct PassResult {
    /// The number of writes to the auth store.
    pub(super) writes: u64,
    pub(super) problems: Vec<UserProblem>,
}

/// A pass for the list with one digest.
pub(super) struct Pass<'a> {
    store: &'a AuthStore,
    workload: &'a WorkloadReader,
    digest: &'a str,
    /// When the API server last confirmed the digest, measured from the request.
    confirmed: Mutex<Option<Instant>>,
}

impl<'a> Pass<'a> {
    pub(super) fn new(store: &'a AuthStore, workload: &'a WorkloadReader, digest: &'a str) -> Self {
        Self {
            store,
            workload,
            digest,
            confirmed: Mutex::default(),
        }
    }

    /// Makes etcd match `users`.
    ///
    /// # Errors
    /// See [`PassError`]. The next pass continues from what it finds.
    pub(super) async fn run(&self, users: &[DeclaredUser]) -> Result<PassResult, PassError> {
        let declared: BTreeMap<&str, &DeclaredUser> = users.iter().map(|user| (user.name.as_str(), user)).collect();
        let roles = self.store.roles().await?;
        let mut others: BTreeSet<String> = roles.iter().filter_map(|role| user_of(role)).map(Into::into).collect();
        let mut outcome = PassResult::default();
        if declared.is_empty() && others.is_empty() && !roles.iter().any(|role| role == MARKER) {
            return Ok(outcome);
        }
        outcome.writes += self.ensure_marker().await?;
        others.extend(self.store.users().await?);
        // Removals come first.
        let others = others.iter().filter(|name| !declared.contains_key(name.as_str()));
        let mut all: Vec<(&str, Option<&DeclaredUser>)> = others.map(|name| (name.as_str(), None)).collect();
        all.extend(declared.iter().map(|(name, user)| (*name, Some(*user))));
        for batch in all.chunks(BATCH) {
            self.run_batch(batch, &mut outcome).await?;
        }
        Ok(outcome)
    }

    async fn run_batch(
        &self,
        batch: &[(&str, Option<&DeclaredUser>)],
        outcome: &mut PassResult,
    ) -> Result<(), PassError> {
        let found = try_join_all(batch.iter().map(|(name, declared)| self.find(name, *declared))).await?;
        let mut plans = Vec::new();
        for (&(name, declared), found) in batch.iter().zip(found) {
            match plan(name, declared, &found) {
                Ok(steps) if steps.is_empty() => {}
                Ok(steps) => plans.push((name, steps)),
                Err(problem) => outcome.problems.push(UserProblem {
                    name: name.to_owned(),
                    message: problem.to_string(),
                }),
            }
        }
        for group in plans.chunks(WRITERS) {
            let writes = try_join_all(group.iter().map(|(name, steps)| self.apply(name, steps))).await?;
            outcome.writes += writes.iter().sum::<u64>();
        }
        if plans.len() > BATCH / 2 {
            sleep(LOGIN_GAP).await;
        }
        Ok(())
    }

    /// Creates the marker role, or revokes the permissions that it was given, since every declared user would have them.
    async fn ensure_marker(&self) -> Result<u64, PassError> {
        let steps = match self.store.permissions_of(MARKER).await? {
            None => vec![Step::AddRole(MARKER.into())],
            Some(permissions) => {
                let ranges: BTreeSet<_> = permissions.into_iter().map(|(range, _)| range).collect();
                ranges
                    .into_iter()
                    .map(|range| Step::Revoke(MARKER.into(), range))
                    .collect()
            }
        };
        self.apply("", &steps).await
    }

    async fn find(&self, name: &str, declared: Option<&DeclaredUser>) -> Result<Found, Failure> {
        let mut found = Found {
            roles: self.store.roles_of(name).await?,
            permissions: self.store.permissions_of(&role_of(name)).await?,
            login: None,
        };
        if let Some(user) = declared.filter(|_| found.is_managed()) {
            let password = user.password.as_ref().map_or("", |password| &password.0);
            found.login = Some(self.store.check_password(name, password).await?);
        }
        Ok(found)
    }

    /// Applies the steps of one user, and returns the number of writes.
    async fn apply(&self, name: &str, steps: &[Step]) -> Result<u64, PassError> {
        let mut writes = 0;
        for step in steps {
            self.confirm().await?;
            let applied = self.store.apply(name, step).await;
            // An administrator has created the user since it was read, and the new role must not claim it.
            if let ([Step::AddRole(role), Step::AddUser(_), ..], Err(failure)) = (steps, &applied)
                && failure.to_string().contains("user name already exists")
            {
                self.store.apply(name, &Step::DeleteRole(role.clone())).await?;
            }
            writes += applied?;
        }
        if writes > 0 {
            tracing::debug!(user = name, ?steps, "changed etcd's auth store");
        }
        Ok(writes)
    }

    /// Confirms the digest with the API server, because a broken watch may be stale.
    async fn confirm(&self) -> Result<(), PassError> {
        let mut confirmed = self.confirmed.lock().await;
        if confirmed.is_some_and(|at| at.elapsed() < CONFIRMATION) {
            return Ok(());
        }
        let asked = Instant::now();
        let read = timeout(CONFIRMATION, self.workload.read()).await;
        if !matches!(read, Ok(Ok(Workload::Wants(_)))) || self.workload.settings().users.as_deref() != Some(self.digest)
        {
            return Err(PassError::Unconfirmed);
        }
        *confirmed = Some(asked);
        Ok(())
    }
}
