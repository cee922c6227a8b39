//! Carries out the actions of the schedule.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::bed::Bed;
use crate::cluster::{By, Cluster};
use crate::judge;
use crate::kubectl::Kubectl;
use crate::sick::{Sickness, restarts};
use crate::wait::secs;
use crate::world::{OPERATOR, SYSTEM};

use super::schedule::Action;

/// The actions done so far.
#[derive(Default)]
pub(super) struct Faults {
    done: RefCell<BTreeMap<&'static str, usize>>,
    skipped: Cell<usize>,
    active: Rc<Cell<usize>>,
    /// True while a sickness has the cluster to itself.
    pub(super) is_reserved: Cell<bool>,
    /// The sicknesses in which the agent was seen to restart its member.
    restarted: RefCell<Vec<Sickness>>,
}

impl Faults {
    /// Carries out one action; `size` is the size that was asked for last.
    pub(super) async fn apply(&self, cluster: &Cluster<'_>, action: &Action, size: &mut u32) -> Result<()> {
        let cx = cluster.cx;
        let seat = |number: &u32| number % (*size).max(1);
        match action {
            Action::Scale(to, by) => {
                if changes_nothing(cluster, *to, *by).await? {
                    return self.skip(cluster, action);
                }
                cluster.ask_size(*to, *by).await?;
                *size = *to;
            }
            Action::DeletePod(number) => delete_pod(cluster, seat(number), "--wait=false").await?,
            Action::ForceDeletePod(number) => delete_pod(cluster, seat(number), "--grace-period=0 --force").await?,
            Action::Kill(number, container) => {
                cx.fault(&format!("kill {} {container}", cluster.path(seat(number))))
                    .await?;
            }
            Action::Pause(number, container, span) => {
                let target = format!("{} {container}", cluster.path(seat(number)));
                self.for_a_while(cluster, &format!("stop {target}"), &format!("cont {target}"), *span)
                    .await?;
            }
            Action::Isolate(number, span) => {
                if !self.isolate(cluster, seat(number), *span).await? {
                    return self.skip(cluster, action);
                }
            }
            Action::NoApi(number, span) => {
                let ends = format!("{} api", cluster.end(&[seat(number)]));
                self.for_a_while(cluster, &format!("cut {ends}"), &format!("heal {ends}"), *span)
                    .await?;
            }
            Action::DeleteOperator => {
                cx.step("delete the operator's pod");
                let selector = format!("delete pods --selector=app.kubernetes.io/name={OPERATOR} --wait=false");
                Kubectl::new(SYSTEM).run_line(&selector).await?;
            }
            Action::ApiDown(span) => self.for_a_while(cluster, "api-down", "api-up", *span).await?,
            Action::NodeDown(node, span) => {
                self.for_a_while(
                    cluster,
                    &format!("kill-node {node}"),
                    &format!("start-node {node}"),
                    *span,
                )
                .await?;
            }
            Action::Sicken(..) if *size < 3 => return self.skip(cluster, action),
            Action::Sicken(number, sickness, span) => {
                self.is_reserved.set(true);
                let result = self.sicken(cluster, seat(number), *size, *sickness, *span).await;
                self.is_reserved.set(false);
                result?;
                // A strike at the leader has waited meanwhile, and agents assist only in a healthy cluster.
                tokio::time::sleep(secs(3)).await;
            }
            Action::LoseVolume(number) => {
                // With anything else broken this could be the one fault too many.
                if *size < 3 || self.active.get() > 0 || judge::look(cluster, *size).await.is_err() {
                    return self.skip(cluster, action);
                }
                lose_volume(cluster, seat(number)).await?;
            }
        }
        *self.done.borrow_mut().entry(action.kind()).or_default() += 1;
        Ok(())
    }

    /// The number of actions of each kind.
    pub(super) fn summary(&self) -> String {
        let done = self.done.borrow();
        let all: Vec<_> = done.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
        format!(
            "{} events: {}; {} skipped; members were restarted for {:?}",
            done.values().sum::<usize>(),
            all.join(", "),
            self.skipped.get(),
            self.restarted.borrow()
        )
    }

    fn skip(&self, cluster: &Cluster<'_>, action: &Action) -> Result<()> {
        cluster.cx.step(format!("skipped: {action}"));
        self.skipped.set(self.skipped.get() + 1);
        Ok(())
    }

    /// Cuts a seat off from all others for a while; false if there are no others.
    async fn isolate(&self, cluster: &Cluster<'_>, seat: u32, span: Duration) -> Result<bool> {
        let pods = cluster.pods().await?;
        let seats = pods.values().filter_map(|pod| pod.seat());
        let others: Vec<_> = seats.filter(|other| *other != seat).collect();
        if others.is_empty() {
            return Ok(false);
        }
        let ends = format!("{} {}", cluster.end(&[seat]), cluster.end(&others));
        self.for_a_while(cluster, &format!("cut {ends}"), &format!("heal {ends}"), span)
            .await?;
        Ok(true)
    }

    /// Makes a member sick. Its agent acts only if the others serve, so the cluster gets some time to recover first.
    async fn sicken(
        &self,
        cluster: &Cluster<'_>,
        seat: u32,
        size: u32,
        sickness: Sickness,
        span: Duration,
    ) -> Result<()> {
        if let Err(error) = cluster.converged(size, secs(20)).await {
            cluster.cx.step(format!("{error:#}"));
        }
        let leader = cluster.leader().await?;
        // It is the follower that suffers from a cut link.
        let seat = (seat + u32::from(sickness == Sickness::OneLink && seat == leader)) % size;
        let pods = cluster
            .pods()
            .await?
            .into_values()
            .filter(|pod| pod.ip.is_some() && !pod.terminating);
        let mut peers = Vec::from_iter(pods.filter_map(|pod| pod.seat()).filter(|peer| *peer != seat));
        anyhow::ensure!(!peers.is_empty(), "the member has no peers");
        peers.sort_by_key(|peer| *peer != leader);
        let before = restarts(cluster, seat).await.unwrap_or(u32::MAX);
        let [begin, end] = sickness.commands(cluster, seat, &peers);
        self.for_a_while(cluster, &begin, &end, span).await?;
        tokio::time::sleep(span).await;
        if let Err(error) = cluster.converged(size, secs(10)).await {
            cluster.cx.step(format!("{error:#}"));
        }
        if restarts(cluster, seat).await.is_ok_and(|count| count > before) {
            self.restarted.borrow_mut().push(sickness);
        }
        Ok(())
    }

    /// A fault that is undone after a while, or else when the run finishes.
    async fn for_a_while(&self, cluster: &Cluster<'_>, begin: &str, end: &str, span: Duration) -> Result<()> {
        let cx = cluster.cx;
        cx.fault_at_end(end);
        cx.fault(begin).await.context("the fault did not begin")?;
        let (bed, active, end) = (cx.world.bed.clone(), Rc::clone(&self.active), end.to_owned());
        active.set(active.get() + 1);
        tokio::task::spawn_local(async move {
            tokio::time::sleep(span).await;
            end_fault(&bed, &end).await;
            active.set(active.get() - 1);
        });
        Ok(())
    }
}

/// True if the object already has this size. The operator cannot see such a request, so an earlier one that went to the other
/// object stays in force.
async fn changes_nothing(cluster: &Cluster<'_>, size: u32, by: By) -> Result<bool> {
    let (kind, field) = match by {
        By::StatefulSet => ("statefulset", "replicas"),
        By::Apply | By::Patch | By::Scale => ("etcdcluster", "size"),
    };
    let object = cluster.cx.kubectl.get(&format!("{kind}/{}", cluster.name())).await?;
    Ok(object.is_some_and(|object| object["spec"][field] == size))
}

async fn delete_pod(cluster: &Cluster<'_>, seat: u32, flags: &str) -> Result<()> {
    let line = format!("delete pod {} {flags}", cluster.seat(seat));
    cluster.cx.step(&line);
    cluster
        .cx
        .kubectl
        .run_line(&format!("{line} --ignore-not-found"))
        .await
        .map(drop)
}

/// Deletes a seat's volume, and its pod.
async fn lose_volume(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let (cx, name) = (cluster.cx, cluster.seat(seat));
    cx.step(format!("the volume of {name} is deleted"));
    for line in [
        format!("delete persistentvolumeclaim data-{name} --wait=false"),
        format!("delete pod {name} --grace-period=1 --wait=false"),
    ] {
        cx.kubectl.run_line(&line).await?;
    }
    Ok(())
}

/// Ends a fault. An error is printed only: the pod may have gone meanwhile, and the fault with it.
async fn end_fault(bed: &Bed, line: &str) {
    let words: Vec<_> = line.split_whitespace().collect();
    if let Err(error) = bed.fault(&words).await {
        println!("  fault {line}: {error:#}");
    }
}
