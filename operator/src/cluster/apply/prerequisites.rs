//! The writes that come before the plan, because the desired state depends on their results.
//!
//! 1. The backup before a minor upgrade decides which version the pods get.
//! 2. The TLS Secrets decide which CAs the pods trust.
//! 3. The root password is created before the agents are asked to enable authentication.
//! 4. The users' Secrets decide the list of users that is announced to the agents.

use std::sync::Arc;

use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use muster_api::Reason;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::crd::tls::TrustScope;
use muster_api::protocol::workload::SIGNED_TOKENS;

use super::users::UserRound;
use super::{Target, upgrade_backup};
use crate::cluster::desired::certificates::{check_is_due, trusted_by_pods};
use crate::cluster::desired::users::UserState;
use crate::cluster::desired::{ExistingData, Prerequisites, ResolvedSpec};
use crate::cluster::observe::ObservedCluster;
use crate::cluster::plan::{requeue, takeover};
use crate::cluster::spec::ValidSpec;
use crate::k8s::error::ReconcileError;
use crate::pki::settings::CertificateMaker;
use crate::pki::{CertificateState, Exposure, domain_of_members};
use crate::runtime::context::Context;

/// The outcome of the stage.
pub(crate) struct Ensured {
    /// The spec to apply. It keeps the present version while an upgrade waits for its backup.
    pub(crate) resolved: ResolvedSpec,
    pub(crate) results: Prerequisites,
    /// A transient failure to create the root password. The other stages run before it is returned.
    pub(crate) deferred: Option<ReconcileError>,
}

/// What the operator remembers of a cluster's Secrets.
pub(crate) struct Known {
    /// The result of the last check of the users.
    pub(crate) users: Arc<UserState>,
    pub(crate) lacks_client_secret: bool,
}

/// Why the TLS Secrets are checked before their time.
#[derive(Clone, Copy, PartialEq)]
enum Doubt {
    None,
    /// The client certificate is missing. That is no reason to replace a missing token key yet.
    ClientSecret,
    All,
}

/// Makes the writes that are due. A paused cluster gets none. `is_shared` tells whether the CAs with a given digest
/// and given IDs admit another cluster's clients.
///
/// # Errors
/// A request failed, an object belongs to something else, or new pods would have no certificates.
pub(crate) async fn ensure(
    context: &Context,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    existing: &ExistingData,
    resolved: ResolvedSpec,
    known: Known,
    is_shared: impl Fn(&str, &[String]) -> bool,
) -> Result<Ensured, ReconcileError> {
    let (resolved, upgrade_backup) = upgrade_backup::ensure(context, observed, published, existing, resolved).await?;
    let spec = &resolved.spec;
    let (set, now) = (observed.set.as_ref(), Timestamp::now());
    let (mut user_state, target) = (known.users, Target::new(&context.client, &observed.cluster));
    let client_problem = if known.lacks_client_secret {
        target.client_problem(spec).await?
    } else {
        None
    };
    let doubt = if user_state.doubts_certificates && user_state.next_check.is_some_and(|next| next <= now) {
        Doubt::All
    } else if known.lacks_client_secret && client_problem.is_none() {
        Doubt::ClientSecret
    } else {
        Doubt::None
    };
    let is_due = secrets_are_due(observed, spec, doubt, now);
    let checks = is_due || doubt == Doubt::ClientSecret;
    let certificates = certificates(context, observed, published, existing, spec, checks, is_shared).await?;
    let signs_tokens = signs_tokens(target, observed, existing, spec, is_due).await?;
    let password = if spec.auth == Some(true) && spec.awaits_auth(published) && !spec.paused {
        target.root_password(spec).await
    } else {
        Ok(())
    };
    let (root_problem, deferred) = match password {
        Err(error) if error.needs_user() => (Some(error.to_string()), None),
        done => (None, done.err()),
    };
    if user_state.is_due(spec, set, certificates.as_ref(), now) {
        takeover::check(observed, spec)?;
        let round = UserRound {
            target,
            spec,
            certificates: certificates.as_ref(),
            domain: domain(context, spec, published),
            now: Timestamp::now(),
        };
        user_state = Box::pin(round.run(&user_state, set, published)).await.into();
    }
    Ok(Ensured {
        resolved,
        results: Prerequisites {
            upgrade_backup,
            certificates,
            signs_tokens,
            root_problem,
            client_problem,
            user_state,
        },
        deferred,
    })
}

/// The cluster domain for certificates. Members verify each other's certificates against the URLs in the member list,
/// whatever the settings say now.
fn domain<'a>(context: &'a Context, spec: &'a ValidSpec, published: &'a EtcdClusterStatus) -> &'a str {
    let namespace = spec.namespace.as_deref().unwrap_or_default();
    let domain = domain_of_members(&spec.names, namespace, &published.members);
    let domain = domain.or(spec.pods.domain.as_deref()).or(context.domain.as_deref());
    domain.unwrap_or("cluster.local")
}

/// Whether all TLS Secrets are to be checked now.
fn secrets_are_due(observed: &ObservedCluster, spec: &ValidSpec, doubt: Doubt, now: Timestamp) -> bool {
    // A pod that cannot mount its volumes may miss a Secret, and one that stays unready may have an unusable one.
    let mut obstacles = observed.obstacles.values();
    let cannot_mount = obstacles.any(|obstacle| obstacle.reason == Reason::FailedMount);
    let is_suspect = doubt == Doubt::All || cannot_mount || requeue::has_long_been_unready(observed, spec.size, now);
    (is_suspect && !spec.paused) || check_is_due(spec, observed.set.as_ref(), now)
}

/// Whether the members sign login tokens. Only a cluster without members gets a key unasked, because tokens can be guessed while some
/// members sign them and others do not. The key is looked for if that `is_due`.
async fn signs_tokens(
    target: Target<'_>,
    observed: &ObservedCluster,
    existing: &ExistingData,
    spec: &ValidSpec,
    is_due: bool,
) -> Result<bool, ReconcileError> {
    let set = observed.set.as_ref();
    let has_signed = set.is_some_and(|set| set.annotations().contains_key(SIGNED_TOKENS));
    if !is_due || spec.tls.is_none() {
        return Ok(has_signed);
    }
    let has_members = set.is_some() || !observed.pods.is_empty() || existing.is_migrating();
    target.token_key(spec, has_signed || !has_members).await
}

/// Reconciles the TLS Secrets if it `checks` them, and returns their state.
async fn certificates(
    context: &Context,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    existing: &ExistingData,
    spec: &ValidSpec,
    checks: bool,
    is_shared: impl Fn(&str, &[String]) -> bool,
) -> Result<Option<CertificateState>, ReconcileError> {
    let (set, now) = (observed.set.as_ref(), Timestamp::now());
    let recorded = set.and_then(CertificateState::on);
    if !checks {
        return Ok(recorded);
    }
    let Some(tls) = &spec.tls else {
        return Ok(recorded);
    };
    let target = Target::new(&context.client, &observed.cluster);
    takeover::check(observed, spec)?;
    let trusted = trusted_by_pods(observed, spec, existing.reached);
    let (mut state, anchors) = target
        .certificates(spec, tls, &trusted, domain(context, spec, published))
        .await?;
    let expects_own = tls.maker != CertificateMaker::Operator && tls.trust != Some(TrustScope::Root);
    if expects_own && state.exposure.is_none() && is_shared(&state.trust, &anchors) {
        state.exposure = Some(Exposure::Shared);
    }
    Ok(Some(state.after(recorded, now)))
}
