//! The StatefulSet controller, the scheduler and the kubelets. Every volume is local to a node of its own.

use k8s_openapi::api::apps::v1::StatefulSetStatus;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::SignedDuration;
use muster_api::Reason;
use muster_api::protocol::workload::replicas;

use super::settings::{Symptom, is_wrong};
use super::world::{World, names};
use crate::cluster::observe::volumes::wanted_bytes;
use crate::cluster::observe::{PodView, PvcView, VolumeView};
use crate::k8s::diagnose::Obstacle;
use crate::k8s::diagnose::absence::{Absence, Sign};
use crate::k8s::template_digest::digest;

/// How long a pod tolerates a node that does not respond.
const TOLERATION: SignedDuration = SignedDuration::from_mins(5);

impl World {
    /// Takes the doomed seat's node down, once that seat has one of at least three voters.
    pub(super) fn lose_node(&mut self) {
        let voters = self.etcd.voters();
        let Some(seat) = self.doomed.filter(|seat| voters.contains(seat) && voters.len() >= 3) else {
            return;
        };
        // A voter whose volume is being replaced is as good as lost.
        if voters.iter().all(|seat| self.has_data(*seat)) {
            self.doomed = None;
            let pvc = self.observed.pvcs.iter().find(|pvc| pvc.seat == seat);
            self.lost_nodes.extend(pvc.and_then(|pvc| pvc.node.clone()));
        }
    }

    pub(super) fn has_node(&self, pod: &PodView) -> bool {
        pod.node.as_ref().is_some_and(|node| !self.lost_nodes.contains(node))
    }

    pub(super) fn delete_pod(&mut self, seat: u32) {
        let pod = self.observed.pods.iter_mut().find(|pod| pod.seat == seat);
        pod.into_iter()
            .for_each(|pod| (pod.terminating, pod.ready) = (true, false));
    }

    pub(super) fn run_kubernetes(&mut self) {
        let Some(set) = &mut self.observed.set else { return };
        let (template, replicas) = (&set.spec.as_ref().unwrap().template, replicas(set));
        let is_same = |(_, known): &(&String, _)| *known == template;
        let known = self.templates.iter().find(is_same).map(|(name, _)| name.clone());
        let revision = known.unwrap_or_else(|| digest(template));
        if !self.templates.contains_key(&revision) {
            self.templates.insert(revision.clone(), template.clone());
            self.wrong.extend(is_wrong(template).then(|| revision.clone()));
        }
        set.status = Some(StatefulSetStatus {
            observed_generation: set.metadata.generation,
            update_revision: Some(revision.clone()),
            ..StatefulSetStatus::default()
        });
        let is_used = |seat| self.pod(seat).is_some_and(|pod| pod.node.is_some());
        let kept = self
            .observed
            .pvcs
            .iter()
            .filter(|pvc| !pvc.deleted || is_used(pvc.seat));
        self.observed.pvcs = kept.cloned().collect();
        let missing: Vec<u32> = (0..replicas.min(self.most_pods))
            .filter(|seat| self.pod(*seat).is_none() && self.refusal(*seat, &revision).is_none())
            .collect();
        let is_stuck = |pod: &PodView| pod.node.is_some() && !self.has_node(pod);
        let kept = self
            .observed
            .pods
            .iter()
            .filter(|pod| !pod.terminating || is_stuck(pod));
        self.observed.pods = kept.cloned().collect();
        missing.into_iter().for_each(|seat| self.create_pod(seat, &revision));
        self.observed.pods.sort_by_key(|pod| pod.seat);
        (replicas..10).for_each(|seat| self.delete_pod(seat));
        self.schedule_crowded();
        self.notice_lost_nodes(replicas);
        self.notice_mistakes(replicas, &revision);
        self.expand_volumes();
    }

    fn create_pod(&mut self, seat: u32, revision: &str) {
        let serial = self.next_serial();
        if self.observed.pvcs.iter().all(|pvc| pvc.seat != seat) {
            let bytes = wanted_bytes(&self.accepted.storage).unwrap();
            self.observed.pvcs.push(PvcView {
                name: names().claim(seat),
                seat,
                uid: format!("pvc-{serial}"),
                created: Some(Time(self.now)),
                labelled: true,
                bound: self.claim_symptom() != Some(Symptom::NoVolume),
                node: Some(format!("node-{serial}")),
                volume: Some(Box::new(VolumeView {
                    asked: bytes,
                    has: bytes,
                    ..VolumeView::default()
                })),
                ..PvcView::default()
            });
        }
        let pvc = self.observed.pvcs.iter().find(|pvc| pvc.seat == seat).unwrap();
        let node = pvc.node.clone().filter(|node| !self.lost_nodes.contains(node));
        let stranded = Absence {
            sign: Sign::Stranded,
            since: self.now,
            deadline: None,
        };
        let symptom = self.symptom_of(revision);
        let is_ignored = !pvc.bound || matches!(symptom, Some(Symptom::Ignored | Symptom::Crowds));
        let is_held = is_ignored || symptom == Some(Symptom::NoNode) || self.is_crowded();
        // The scheduler blames a local volume on all other nodes, whatever is wrong on its own.
        let is_stranded = !is_ignored && (node.is_none() || (is_held && pvc.used_by.is_some()));
        let node = node.filter(|_| !is_held);
        self.observed.pods.push(PodView {
            created: Some(self.now),
            name: names().pod(seat),
            seat,
            uid: format!("pod-{serial}"),
            revision: Some(revision.to_owned()),
            unready_since: node.as_ref().map(|_| self.now),
            absence: is_stranded.then_some(stranded),
            node,
            ..PodView::default()
        });
    }

    fn notice_lost_nodes(&mut self, replicas: u32) {
        let now = self.now;
        self.observed.obstacles.clear();
        let refused = Obstacle {
            reason: Reason::FailedCreate,
            clause: "exceeded quota".into(),
        };
        self.observed
            .obstacles
            .extend((self.most_pods..replicas).map(|seat| (seat, refused.clone())));
        for pod in &mut self.observed.pods {
            let reason = match &pod.node {
                None => Some(Reason::Unschedulable),
                Some(node) if self.lost_nodes.contains(node) => {
                    let absence = pod.absence.get_or_insert(Absence {
                        sign: Sign::Silent,
                        since: now,
                        deadline: None,
                    });
                    pod.terminating |= now.duration_since(absence.since) >= TOLERATION;
                    absence.deadline = absence.deadline.or(pod.terminating.then_some(now));
                    pod.terminating.then_some(Reason::StuckTerminating)
                }
                Some(_) => {
                    pod.absence = None;
                    None
                }
            };
            let obstacle = reason.filter(|_| pod.seat < replicas).map(|reason| Obstacle {
                reason,
                clause: reason.to_string(),
            });
            self.observed.obstacles.extend(obstacle.map(|it| (pod.seat, it)));
        }
    }

    /// A volume grows only under a running pod.
    fn expand_volumes(&mut self) {
        let pods = self.observed.pods.iter().filter(|pod| self.has_node(pod));
        let mounted: Vec<u32> = pods.map(|pod| pod.seat).collect();
        for pvc in self.observed.pvcs.iter_mut().filter(|pvc| mounted.contains(&pvc.seat)) {
            let volume = pvc.volume.as_mut().unwrap();
            volume.has = volume.asked;
        }
    }
}
