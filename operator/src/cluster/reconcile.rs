//! One reconciliation of one cluster.
//!
//! ```text
//!   step         client   from ─▶ to
//!   at rest?     none     Watched ─▶ nothing to do, or the steps below
//!   dereference  reads    name ─▶ ObservedCluster
//!   validate     none     ObservedCluster ─▶ ValidatedCluster
//!   save first   writes   a Job that makes a backup, if a minor upgrade could begin
//!   certificates writes   Secrets, if it is time to look at them
//!   plan         none     both ─▶ Plan
//!   build        none     Plan ─▶ Prepared
//!   adopt        writes   Plan ─▶ the EtcdCluster's size, if somebody scaled the StatefulSet
//!   apply        writes   Prepared ─▶ Applied
//!   claims       writes   Plan ─▶ marks and owners of volume claims, and a larger size
//!   evict        writes   Plan ─▶ one pod less, if the StatefulSet needed no write
//!   restore      writes   the Job that brings a new cluster its snapshot, if the spec names one
//!   status       writes   Applied ─▶ conditions, phase, Events
//!   clean up     writes   Plan ─▶ claims and status entries of seats that left
//!   missed pods  writes   Applied ─▶ a note on the StatefulSet, which wakes Kubernetes' controller
//! ```
//!
//! All writes follow from the plan and are made in [`carry_out`], in this order; one that fails keeps the later ones
//! from happening, and the next reconciliation begins with what is there then. A reconciliation that does not get
//! that far gives up the volumes that are to stay, and writes nothing else but the status, which says why; so does that of
//! a cluster whose spec pauses the operator.

use std::time::{Duration, Instant};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use kube::runtime::controller::Action;
use kube::runtime::events::EventType;
use muster_api::Reason;
use muster_api::cluster::EtcdCluster;
use muster_api::status::EtcdClusterStatus;

use crate::backup::revive;
use crate::cluster::apply::evict::Eviction;
use crate::cluster::apply::{Applied, Target, restore, upgrade_backup};
use crate::cluster::build::prepared::{Prepared, prepare};
use crate::cluster::cache::ClusterKey;
use crate::cluster::desired::version::Written;
use crate::cluster::observe::{ObservedCluster, PodView, dereference};
use crate::cluster::plan::pvc_expansion::SmallVolumes;
use crate::cluster::plan::requeue::next_look;
use crate::cluster::plan::retain::Release;
use crate::cluster::plan::size::SizePlan;
use crate::cluster::plan::{Plan, missing_pods, plan, takeover};
use crate::cluster::spec::{self, ValidatedCluster};
use crate::cluster::status::health::HealthInput;
use crate::cluster::status::{Outcome, events, report, report_released, report_unreadable, report_unreleased};
use crate::cluster::steady::at_rest;
use crate::k8s::conditions::{VOLUMES_TOO_SMALL, previous};
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::ownership::Claimant;
use crate::pki::{Noted, Running, domain_of_members};
use crate::runtime::context::Context;

#[cfg(test)]
pub(crate) mod tests;

/// The pause of looks at a cluster whose pods have not been ready for half a minute.
const LONG_PAUSE: Duration = Duration::from_secs(15);
/// The pause of looks at the Secret with root's password while authentication is not as it should be, and at the backup that an
/// upgrade waits for. Agents tell of everything else.
const UNSEEN_PAUSE: Duration = Duration::from_secs(60);
/// The pause of looks at volumes that do not grow.
const STUCK_PAUSE: Duration = Duration::from_secs(300);
/// Longest time of one reconciliation, from its turn on.
const DEADLINE: Duration = Duration::from_secs(60);

/// Brings a cluster one step closer to its spec, if the watches have not shown that it is where it should be.
///
/// # Errors
/// A request to the API server failed. The reconciliation is to be repeated.
pub(crate) async fn reconcile(cluster: &ClusterKey, context: &Context) -> Result<Action, ReconcileError> {
    let name = named(cluster);
    let has_changed = || context.watched.has_changed(&name);
    let look = context.turns.look(has_changed).await;
    if let Some(next) = resting(&name, context) {
        context.refusals.ended(&name);
        context.waits.ended(&name);
        return Ok(next);
    }
    drop(look);
    let _turn = context.turns.take(has_changed).await;
    // On the heap: thousands may wait for their turn, and this is large.
    let work = Box::pin(tokio::time::timeout(DEADLINE, work(cluster, context)));
    work.await.unwrap_or(Err(ReconcileError::Deadline(DEADLINE)))
}

/// The next look at a cluster that is at rest. Apart, so that those who wait for a turn keep no room for a decoded cluster.
fn resting(name: &str, context: &Context) -> Option<Action> {
    let (seen, now) = (context.watched.seen(name)?, Timestamp::now());
    let next = Noted::on(&seen.set).and_then(|noted| noted.next(now));
    at_rest(seen, &context.agent_image, now)
        .then(|| next.map_or_else(Action::await_change, |at| Action::requeue(until(at, now))))
}

/// Reads the cluster freshly, and brings it one step closer to its spec.
async fn work(cluster: &ClusterKey, context: &Context) -> Result<Action, ReconcileError> {
    // Client required: reads.
    let namespace = cluster.namespace().unwrap_or_default();
    let observed = match dereference(&context.client, &namespace, &cluster.name_any()).await {
        Ok(Some(observed)) => observed,
        Ok(None) => {
            context.refusals.ended(&named(cluster));
            context.waits.ended(&named(cluster));
            return Ok(Action::await_change());
        }
        Err(ReconcileError::Unreadable(unreadable)) => {
            report_unreadable(context, &unreadable).await?;
            return Ok(Action::await_change());
        }
        Err(error) => return Err(error),
    };
    // No client.
    let published = observed.published();
    let written = Written::of(&observed, &published);
    let valid = match spec::stored(&observed.cluster, &written) {
        Ok(valid) => ValidatedCluster {
            agent_image: context.agent_image.clone(),
            users: context.users,
            ..valid
        },
        Err(invalid) => {
            release_and_report(context, &observed, Outcome::invalid(&invalid)).await?;
            return Ok(Action::await_change());
        }
    };
    // Client required: reads and writes.
    let work = async {
        let valid = upgrade_backup::save_first(context, &observed, &published, &written, valid).await?;
        let mut valid = with_certificates(context, &observed, &published, valid).await?;
        let mut failure = None;
        if valid.auth == Some(true) && valid.awaits_auth(&published) && !valid.paused {
            // Before the pods, which have it from their start then. Without it everything else goes on.
            match target(context, &observed.cluster).root_password(&valid).await {
                Err(error) if error.needs_person() => valid.root_problem = Some(error.to_string()),
                done => failure = done.err(),
            }
        }
        let next = advance(context, &observed, &published, &written, &valid).await?;
        failure.map_or(Ok(next), Err)
    };
    match work.await {
        Err(error) => give_up(context, &observed, error).await,
        done => done,
    }
}

/// Makes sure of the certificates before anything that pods are made from, if it is time to look at them.
async fn with_certificates(
    context: &Context,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    valid: ValidatedCluster,
) -> Result<ValidatedCluster, ReconcileError> {
    let (set, now) = (observed.set.as_ref(), Timestamp::now());
    // A pod that waits for its volumes may miss a Secret, and one that does not get ready may have a useless one.
    let hindered = observed
        .obstacles
        .values()
        .any(|obstacle| obstacle.reason == Reason::FailedMount)
        || next_look(observed, valid.size, now).is_some_and(|pause| pause >= LONG_PAUSE);
    let noted = valid.noted_certificates(set, now);
    let noted = match (noted.filter(|_| !hindered || valid.paused), &valid.tls) {
        (Some(noted), _) => noted,
        // Pods that are still to lose their TLS keep it as long as that takes.
        (None, None) => set.and_then(Noted::on),
        (None, Some(plan)) => {
            takeover::check(observed, &valid)?;
            let running = Running::of(observed, valid.reached);
            let target = target(context, &observed.cluster);
            // Members check each other's certificates by the URLs in their list, whatever is set by now.
            let domain = domain_of_members(&valid.names, target.namespace, &published.members);
            let domain = domain.or(valid.pods.domain.as_deref()).or(context.domain.as_deref());
            let domain = domain.unwrap_or("cluster.local");
            let noted = target.certificates(&valid, plan, &running, domain).await?;
            Some(noted.after(set.and_then(Noted::on), now))
        }
    };
    Ok(valid.with_certificates(noted, observed, published))
}

/// The time until a moment; a second at least, since clocks differ.
fn until(at: Timestamp, now: Timestamp) -> Duration {
    Duration::try_from(at.duration_since(now))
        .unwrap_or_default()
        .max(Duration::from_secs(1))
}

/// Gives up what the spec keeps, where [`carry_out`] does not get that far.
async fn release(context: &Context, observed: &ObservedCluster) -> Result<(), ReconcileError> {
    let release = Release::plan(observed);
    if release.is_empty() {
        return Ok(());
    }
    target(context, &observed.cluster).release(&release).await
}

/// Gives up what the spec keeps, and says so, where nothing else of the status is known anew.
async fn release_alone(context: &Context, observed: &ObservedCluster) -> Result<(), ReconcileError> {
    release(context, observed).await?;
    report_released(context, observed).await
}

/// Gives up what the spec keeps, and reports the end of the reconciliation also if that fails.
async fn release_and_report(
    context: &Context,
    observed: &ObservedCluster,
    outcome: Outcome<'_>,
) -> Result<(), ReconcileError> {
    let Err(error) = release(context, observed).await else {
        return report(context, observed, &outcome).await;
    };
    report_unreleased(context, observed, outcome, &error).await?;
    Err(error)
}

/// The place where a cluster's objects are written.
fn target<'a>(context: &'a Context, cluster: &'a EtcdCluster) -> Target<'a> {
    let ObjectMeta {
        name, namespace, uid, ..
    } = &cluster.metadata;
    Target {
        client: &context.client,
        namespace: namespace.as_deref().unwrap_or_default(),
        cluster: Claimant {
            name: name.as_deref().unwrap_or_default(),
            uid: uid.as_deref().unwrap_or_default(),
        },
    }
}

/// Plans, builds, and carries out.
async fn advance(
    context: &Context,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    written: &Written,
    valid: &ValidatedCluster,
) -> Result<Action, ReconcileError> {
    // No client.
    let plan = plan(observed, published, written, valid)?;
    if valid.paused {
        let health = HealthInput::new(valid, observed, published, &plan, observed.set.as_ref());
        release_and_report(context, observed, Outcome::Paused(health)).await?;
        return Ok(next_pause(observed, valid, &plan));
    }
    let name = named(&observed.cluster);
    let held = || context.put_backs.time_left(&name, Instant::now());
    if let Some(left) = plan.put_back.as_ref().and_then(|_| held()) {
        release_alone(context, observed).await?;
        return Ok(Action::requeue(left));
    }
    // No client.
    let dependents = context.watched.dependents(&name);
    let prepared = prepare(valid, observed, &plan, dependents);
    // Client required: writes.
    carry_out(context, observed, valid, published, &plan, prepared).await
}

/// Makes every write of a reconciliation.
async fn carry_out(
    context: &Context,
    observed: &ObservedCluster,
    valid: &ValidatedCluster,
    published: &EtcdClusterStatus,
    plan: &Plan,
    prepared: Prepared,
) -> Result<Action, ReconcileError> {
    let cluster = &observed.cluster;
    let target = target(context, cluster);
    let adopted = match plan.size.adopt {
        Some(size) => Some(target.adopt(cluster, size).await?),
        None => None,
    };
    let applied = target.apply(prepared).await?;
    // As long as the size is the operator's own, it is known to be adopted: see `SizeInput::adopted`.
    target
        .give_up_size(adopted.as_ref().unwrap_or(&cluster.metadata))
        .await?;
    if applied.written() {
        announce(context, cluster, &plan.size).await;
        announce_put_back(context, observed, plan, &applied).await;
        if let Some(note) = valid.versions.unsaved.as_ref().filter(|_| plan.template.is_none()) {
            let event = crate::k8s::events::event(EventType::Warning, Reason::UpgradedWithoutBackup, note);
            context.events.publish(cluster, &[event]).await;
        }
    }
    // After the StatefulSet, which gave claims away in earlier releases; before the status says that the spec is in effect.
    target.mark_claims(&plan.claims).await?;
    let volumes = grow(&target, plan).await?;
    // What was just written has to settle first.
    let evicted = match plan.rollout.evict.as_ref().filter(|_| !applied.written()) {
        Some(pod) => replace(context, &target, cluster, pod).await,
        None => {
            if plan.rollout.evict.is_none() {
                context.refusals.ended(&named(cluster));
            }
            Ok(Replacement::Done)
        }
    };
    let refused = match &evicted {
        Ok(Replacement::Refused(obstacle)) => Some(obstacle.as_str()),
        _ => None,
    };
    if plan.takes_over() {
        revive::in_namespace(&context.client, target.namespace).await;
    }
    let restored = restore::advance(context, observed, applied.set(), valid.version).await;
    let awaited = restored.as_ref().ok().and_then(Option::as_deref);
    let health = HealthInput::new(valid, observed, published, plan, Some(applied.set()));
    let health = health.with_refusal(refused).with_awaited_snapshot(awaited);
    let health = health.with_small_volumes(volumes);
    report(context, observed, &Outcome::Applied(&applied, health)).await?;
    let evicted = restored.and(evicted)?;
    target.clean_up(cluster, &plan.cleanup).await?;
    let missing = missing_pods::are_missing(applied.set(), &observed.pods);
    if context.missed_pods.note(&named(cluster), missing, Instant::now()) {
        target.miss_pods(applied.set()).await?;
    }
    Ok(match evicted {
        // The watches do not show how large volumes are.
        Replacement::Done if plan.growth.small.is_some() && !growth_is_stuck(cluster) => look_again(context, cluster),
        Replacement::Done => {
            context.waits.ended(&named(cluster));
            next_pause(observed, valid, plan)
        }
        Replacement::Waiting | Replacement::Refused(_) => look_again(context, cluster),
    })
}

/// Asks for the next larger volume. Returns what people are told of those that are too small.
async fn grow(target: &Target<'_>, plan: &Plan) -> Result<Option<SmallVolumes>, ReconcileError> {
    let small = plan.growth.small.clone();
    // A claim that was just marked has another version.
    let Some(request) = plan.growth.ask.as_ref().filter(|_| plan.claims.is_empty()) else {
        return Ok(small);
    };
    let refusal = target.grow(request).await?;
    Ok(small.map(|small| match refusal {
        Some(words) => small.refused(request, &words),
        None => small,
    }))
}

/// True if the status already tells that volumes do not grow. All clusters may have the same storage class.
fn growth_is_stuck(cluster: &EtcdCluster) -> bool {
    let told = previous(cluster, VOLUMES_TOO_SMALL);
    told.is_some_and(|told| told.reason != Reason::VolumesGrowing.name())
}

/// The next look at a cluster that waits for something which no watch may show: less and less often.
fn look_again(context: &Context, cluster: &EtcdCluster) -> Action {
    Action::requeue(context.waits.next(&named(cluster), rand::random()))
}

/// The next look at a cluster that nothing has to be done for.
fn next_pause(observed: &ObservedCluster, valid: &ValidatedCluster, plan: &Plan) -> Action {
    let now = Timestamp::now();
    let noted = valid.certificates.as_ref();
    // Without TLS in the spec, nothing is renewed for pods that are still to lose it.
    let renewal = noted.and_then(|noted| match valid.paused || valid.tls.is_none() {
        true => noted.next(now),
        false => Some(noted.next(now).map_or(noted.look, |next| next.min(noted.look))),
    });
    let renewal = renewal.map(|at| until(at, now));
    // The Secret with root's password may be gone.
    let auth = plan.size.size > 0 && !valid.paused && valid.awaits_auth(&observed.published());
    let awaits = noted.is_some_and(Noted::awaits_certificates).then_some(LONG_PAUSE);
    let saves = valid.versions.backup_asked.is_some();
    let awaits = awaits.or((auth || saves).then_some(UNSEEN_PAUSE));
    let stuck = (plan.growth.small.is_some() && !valid.paused).then_some(STUCK_PAUSE);
    let next = next_look(observed, plan.size.size, now)
        .into_iter()
        .chain(renewal)
        .chain(awaits)
        .chain(stuck)
        .min();
    next.map_or_else(Action::await_change, Action::requeue)
}

/// The end of the step that replaces a pod.
enum Replacement {
    /// A pod ends, or none is to be replaced.
    Done,
    /// It is tried again.
    Waiting,
    /// It is tried again, and told: the sentence.
    Refused(String),
}

/// Evicts a pod so that it is made from the new template.
async fn replace(
    context: &Context,
    target: &Target<'_>,
    cluster: &EtcdCluster,
    pod: &PodView,
) -> Result<Replacement, ReconcileError> {
    let name = named(cluster);
    let answer = target.evict(pod).await?;
    if let Eviction::NotNow(words) | Eviction::Refused(words) = &answer {
        let lasts = context.refusals.refused(&name, Instant::now());
        return Ok(if lasts || matches!(answer, Eviction::Refused(_)) {
            Replacement::Refused(format!(
                "{} cannot be evicted in order to be replaced: {words}",
                pod.name
            ))
        } else {
            Replacement::Waiting
        });
    }
    if answer == Eviction::Again {
        return Ok(Replacement::Waiting);
    }
    context.refusals.ended(&name);
    context.vitals.metrics.evicted();
    let note = format!("{} is replaced, as the pod template changed.", pod.name);
    tracing::info!(cluster = name, pod = pod.name, "{note}");
    let event = crate::k8s::events::event(EventType::Normal, Reason::PodReplaced, &note);
    context.events.publish(cluster, &[event]).await;
    Ok(Replacement::Done)
}

/// Announces the step of sizing that was just written to the StatefulSet.
async fn announce(context: &Context, cluster: &EtcdCluster, size: &SizePlan) {
    let events = events::of_size(size);
    if events.is_empty() {
        return;
    }
    let step = match size.adopt {
        Some(_) => Reason::SizeAdopted,
        None => size.step.reason(),
    };
    context.vitals.metrics.sized(step);
    tracing::info!(
        cluster = named(cluster),
        step = step.name(),
        replicas = size.replicas,
        "{}",
        size.why
    );
    context.events.publish(cluster, &events).await;
}

/// Announces that a pod template which somebody changed is as before; a write that changed nothing has put nothing back.
async fn announce_put_back(context: &Context, observed: &ObservedCluster, plan: &Plan, applied: &Applied) {
    let before = observed.set.as_ref().and_then(|set| set.metadata.generation);
    let Some(note) = plan
        .put_back
        .as_ref()
        .filter(|_| applied.set().metadata.generation != before)
    else {
        return;
    };
    let name = named(&observed.cluster);
    context.put_backs.note(&name, Instant::now());
    tracing::warn!(cluster = name, "{note}");
    let event = crate::k8s::events::event(EventType::Warning, Reason::PodTemplateRestored, note);
    context.events.publish(&observed.cluster, &[event]).await;
}

/// Reports a reconciliation that could not be carried out, if a person can do something about it.
async fn give_up(
    context: &Context,
    observed: &ObservedCluster,
    error: ReconcileError,
) -> Result<Action, ReconcileError> {
    if let ReconcileError::Blocked(blocked) = &error {
        release_and_report(context, observed, Outcome::blocked(blocked)).await?;
        return Ok(look_again(context, &observed.cluster));
    }
    if let ReconcileError::Uncertified(_) = &error {
        release_and_report(context, observed, Outcome::uncertified(&error)).await?;
        return Ok(look_again(context, &observed.cluster));
    }
    if error.refused().is_some() {
        release_and_report(context, observed, Outcome::refused(&error)).await?;
    } else {
        release_alone(context, observed).await?;
    }
    Err(error)
}
