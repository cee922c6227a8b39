//! One reconciliation: the real pure stages, with their writes applied to the world.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use k8s_openapi::jiff::Timestamp;
use kube::{Resource, ResourceExt};
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::healing::{DOWN_SINCE, HEALED};
use muster_api::protocol::names::BACKUP_OF;
use muster_api::protocol::orders::replacement::REPLACE;
use muster_api::protocol::rollback::record::{HINT, REQUEST, Request};
use muster_api::protocol::workload::POD_TEMPLATE;
use muster_api::quantity;
use serde_json::json;

use super::world::World;
use crate::backup::job::observe::JobView;
use crate::backup::job::rollback::JOB_REQUEST;
use crate::cluster::build::prepared::{RecordWrite, SetWrite, prepare};
use crate::cluster::desired::certificates::trusted_by_pods;
use crate::cluster::desired::tests::defaults;
use crate::cluster::desired::{DesiredCluster, ExistingData, Prerequisites, ResolvedSpec};
use crate::cluster::observe::pvcs::LastPod;
use crate::cluster::plan::healing::{HealingPlan, HealingStep};
use crate::cluster::plan::{Plan, plan, rollback};
use crate::cluster::status::health::HealthInput;
use crate::cluster::status::{ReconcileOutcome, render};
use crate::k8s::template_digest;
use crate::pki::{CertificateState, Expiry, PodTrust};

impl World {
    pub(super) fn reconcile(&mut self) {
        if rollback::is_open(&self.observed) {
            self.follow_rollback();
        }
        let (observed, published, now) = (self.observed.clone(), self.observed.published(), Time(self.now));
        let existing = ExistingData::of(&observed, &published);
        let resolved = match existing.resolve(&observed.cluster, None) {
            Ok(resolved) => self.after_backup(&existing, resolved),
            Err(invalid) => {
                let status = render(&observed, &ReconcileOutcome::invalid(&invalid), &now);
                (self.status().conditions, self.status().reason) = (status.conditions, status.reason);
                return;
            }
        };
        self.accepted = observed.cluster.spec.clone();
        let prerequisites = Prerequisites {
            certificates: self.certificates(&existing, &resolved),
            ..Prerequisites::default()
        };
        let desired = DesiredCluster::new(
            &observed,
            &published,
            &existing,
            resolved,
            prerequisites,
            defaults("a:1"),
        );
        let plan = plan(&observed, &published, &desired, self.now).unwrap();
        let prepared = prepare(&desired, &observed, &plan, None);
        self.write_record(prepared.record);
        if !self.write_set(prepared.set) {
            self.heal(&plan.healing);
            let evict = plan.rollout.evict.as_ref().filter(|_| plan.healing.step.is_none());
            let must_serve = self.has_quorum() && self.etcd.voters().len() >= 3;
            let is_noticed = observed.pods.iter().all(|pod| !pod.ready || self.is_live(pod.seat));
            evict.iter().for_each(|(pod, _)| self.delete_pod(pod.seat));
            assert!(
                self.has_quorum() || !(must_serve && is_noticed),
                "an eviction costs the quorum"
            );
        }
        self.write_pvcs(&plan);
        let refusal = self.snapshot_refusal();
        let health = HealthInput {
            awaited_snapshot: refusal.as_deref(),
            ..HealthInput::new(&desired, &observed, &published, &plan, self.observed.set.as_ref())
        };
        // The outcome of a paused cluster has the same health, and takes no proof of the writes.
        let rendered = render(&observed, &ReconcileOutcome::Paused(health), &now);
        let status = self.status();
        (status.conditions, status.reason, status.version) = (rendered.conditions, rendered.reason, rendered.version);
        status.seats.retain(|seat| !plan.cleanup.seats.contains(seat));
    }

    /// A backup before an upgrade takes one round, and a quorum.
    fn after_backup(&mut self, existing: &ExistingData, resolved: ResolvedSpec) -> ResolvedSpec {
        if self.has_backup || !existing.needs_backup(resolved.spec.version) {
            return resolved;
        }
        self.has_backup = self.has_quorum();
        let until = Some("a backup has completed");
        existing.resolve(&self.observed.cluster, until).unwrap()
    }

    /// A rotation takes its next step once all pods trust the present bundle.
    fn certificates(&mut self, existing: &ExistingData, resolved: &ResolvedSpec) -> Option<CertificateState> {
        if resolved.spec.tls.is_none() {
            return self.observed.set.as_ref().and_then(CertificateState::on);
        }
        let trusted = trusted_by_pods(&self.observed, &resolved.spec, existing.reached);
        if trusted == PodTrust::With(self.bundles.0.to_string()) || trusted == PodTrust::Nothing {
            self.bundles.0 = self.bundles.1.min(self.bundles.0 + 1);
        }
        let never: Timestamp = "2037-01-01T00:00:00Z".parse().unwrap();
        Some(CertificateState {
            request: "r".into(),
            trust: self.bundles.0.to_string(),
            next_check: never,
            end: Expiry {
                at: never,
                warning: never,
            },
            stuck: Vec::new(),
            problem: None,
            rotation: None,
            exposure: None,
            issuers: Vec::new(),
        })
    }

    fn write_record(&mut self, write: RecordWrite) {
        match write {
            RecordWrite::None => {}
            RecordWrite::Create(record) => self.observed.record = Some(record),
            RecordWrite::Claim { notes, .. } | RecordWrite::Note { notes, .. } => {
                notes.into_iter().for_each(|(key, value)| self.note(key, value));
            }
        }
    }

    /// Returns whether the StatefulSet has changed.
    fn write_set(&mut self, write: SetWrite) -> bool {
        let (SetWrite::Apply(mut set) | SetWrite::PutBack { wanted: mut set, .. }) = write else {
            return false;
        };
        let live: StatefulSet = self.observed.set.take().unwrap_or_default();
        let patched = [DOWN_SINCE, HEALED, REPLACE, HINT].map(|key| live.annotations().get_key_value(key));
        let patched = patched
            .into_iter()
            .flatten()
            .map(|(key, text)| (key.clone(), text.clone()));
        set.annotations_mut().extend(patched);
        if let Some(digest) = template_digest::to_record(&set) {
            set.annotations_mut().insert(POD_TEMPLATE.into(), digest);
        }
        set.metadata.generation = Some(live.metadata.generation.unwrap_or(0) + i64::from(set.spec != live.spec));
        (set.metadata.uid, set.status) = (Some("set".into()), live.status.clone());
        set.metadata.creation_timestamp = Some(Time(Timestamp::UNIX_EPOCH));
        let has_changed = *set != live;
        self.observed.set = Some(*set);
        has_changed
    }

    fn heal(&mut self, plan: &HealingPlan) {
        if let Some(text) = &plan.down_since {
            self.annotate(DOWN_SINCE, (!text.is_empty()).then(|| text.clone()));
        }
        match &plan.step {
            None => {}
            Some(HealingStep::Order { order, .. }) => self.annotate(REPLACE, Some(order.to_string())),
            Some(HealingStep::Withdraw(_) | HealingStep::Complete { .. }) => self.annotate(REPLACE, None),
            Some(HealingStep::Replace { pvc, pod }) => {
                let (pvc, pod) = (pvc.as_ref().map(|it| it.uid()), pod.as_ref().map(|it| it.uid()));
                for found in self.observed.pvcs.iter_mut().filter(|it| Some(&*it.uid) == pvc) {
                    assert!(
                        !self.etcd.members.contains_key(&found.seat),
                        "a member's PVC is deleted"
                    );
                    found.deleted = true;
                }
                self.observed.pods.retain(|it| Some(&*it.uid) != pod);
            }
        }
    }

    fn write_pvcs(&mut self, plan: &Plan) {
        for pvc in &mut self.observed.pvcs {
            if let Some(update) = plan.pvcs.iter().find(|update| update.name == pvc.name) {
                pvc.used_by = update.used_by.or(pvc.used_by);
                pvc.noted_size = update.size.as_deref().and_then(quantity).or(pvc.noted_size);
                pvc.last_pod = update
                    .last_pod
                    .as_deref()
                    .and_then(LastPod::parse)
                    .or(pvc.last_pod.take());
            }
            if let Some(request) = plan.expansion.ask.as_ref().filter(|request| request.pvc == pvc.name) {
                pvc.volume.as_mut().unwrap().asked = quantity(&request.size).unwrap();
            }
        }
    }

    fn follow_rollback(&mut self) {
        let template = json!({ "clusterName": "db", "store": { "url": "s3://bucket" } });
        let schedule = json!({ "schedule": "@daily", "continuous": {}, "template": template });
        let sources = rollback::Sources {
            schedules: vec![EtcdBackupSchedule::new(
                "all",
                serde_json::from_value(schedule).unwrap(),
            )],
            backup: None,
        };
        let plan = rollback::plan(&self.observed, self.job.as_ref(), &sources, self.now);
        self.job.take_if(|_| plan.delete_job);
        if let Some(job) = plan.create_job {
            let metadata = ObjectMeta {
                name: Some("db-rollback".into()),
                labels: Some([(BACKUP_OF.into(), "db".into())].into()),
                annotations: Some([(JOB_REQUEST.into(), job.request.to_json())].into()),
                owner_references: self.observed.cluster.controller_owner_ref(&()).map(|owner| vec![owner]),
                ..ObjectMeta::default()
            };
            self.job = Some(JobView {
                metadata,
                ..JobView::default()
            });
        }
        self.note(REQUEST, plan.request.as_ref().map(Request::to_json));
        self.annotate(HINT, plan.hint);
        if let Some((_, status)) = plan.report {
            self.status().rollback = Some(status);
        }
    }
}
