//! The settings that the API server accepts but that can keep a pod or a volume from working, and what Kubernetes makes of them.

use kube::CustomResourceExt;
use muster_api::{EtcdCluster, Reason};
use serde::Serialize;
use serde_json::{Value, json};

use super::world::World;
use crate::cluster::observe::PodView;
use crate::k8s::diagnose::{self, Obstacle};

/// What a wrong value causes.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Symptom {
    /// Admission refuses the pod.
    NoPod,
    NoNode,
    /// No scheduler looks at the pod.
    Ignored,
    /// The pod runs only alone, and then keeps all others from being scheduled.
    Crowds,
    /// The kubelet says why the pod does not run.
    Fails(Reason),
    /// The pod never becomes ready, and nothing says why.
    Unready,
    /// Admission refuses the PVC.
    NoClaim,
    NoVolume,
}

/// The parts that make a value wrong, and what corrects them.
const CORRECTIONS: [(&str, &str); 4] = [
    ("wrong", "right"),
    ("98765", "1024"),
    ("3.6.99", "3.6.15"),
    ("3.7.99", "3.7.3"),
];

/// A field of the spec, its wrong value as JSON, and the symptom.
pub(super) type Setting = (&'static str, &'static str, Symptom);

const NO_IMAGE: Symptom = Symptom::Fails(Reason::ImagePullBackOff);
const CRASHES: Symptom = Symptom::Fails(Reason::CrashLoopBackOff);

/// One setting for each way in which the stages can tell mistakes apart.
#[rustfmt::skip]
pub(super) const KINDS: [Setting; 9] = [
    ("podTemplate.spec.priorityClassName", r#""wrong""#, Symptom::NoPod),
    ("podTemplate.spec.nodeSelector", r#"{"disk":"wrong"}"#, Symptom::NoNode),
    ("podTemplate.spec.schedulerName", r#""wrong""#, Symptom::Ignored),
    ("podTemplate.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution",
        r#"[{"topologyKey":"wrong"}]"#, Symptom::Crowds),
    ("resources.limits.memory", r#""98765Ki""#, Symptom::Fails(Reason::OOMKilled)),
    ("version", r#""3.7.99""#, NO_IMAGE),
    ("podTemplate.spec.dnsConfig.searches", r#"["wrong"]"#, Symptom::Unready),
    ("storage.size", r#""98765Gi""#, Symptom::NoClaim),
    ("storage.storageClassName", r#""wrong""#, Symptom::NoVolume),
];

#[rustfmt::skip]
pub(super) const OTHERS: [Setting; 21] = [
    ("version", r#""3.6.99""#, NO_IMAGE),
    ("image", r#""wrong/etcd:v3.6.16""#, NO_IMAGE),
    ("repository", r#""wrong/etcd""#, NO_IMAGE),
    ("imagePullSecrets", r#"[{"name":"wrong"}]"#, NO_IMAGE),
    ("storage.size", r#""98765Gi""#, Symptom::NoVolume),
    ("resources.requests.cpu", r#""98765m""#, Symptom::NoNode),
    ("agent.resources.requests.cpu", r#""98765m""#, Symptom::NoNode),
    ("etcdOptions", r#"["--max-txn-ops=98765"]"#, CRASHES),
    ("clusterDomain", r#""wrong""#, Symptom::Unready),
    ("inheritedMetadata.labels", r#"{"team":"wrong"}"#, Symptom::NoPod),
    ("scheduling.nodeSelector", r#"{"disk":"wrong"}"#, Symptom::NoNode),
    ("podTemplate.metadata.annotations", r#"{"inject":"wrong"}"#, Symptom::Fails(Reason::ContainerNotReady)),
    ("podTemplate.spec.tolerations", r#"[{"key":"wrong"}]"#, Symptom::NoNode),
    ("podTemplate.spec.topologySpreadConstraints",
        r#"[{"topologyKey":"wrong","maxSkew":1,"whenUnsatisfiable":"DoNotSchedule"}]"#, Symptom::NoNode),
    ("podTemplate.spec.runtimeClassName", r#""wrong""#, Symptom::NoPod),
    ("podTemplate.spec.securityContext.runAsUser", "98765", CRASHES),
    ("podTemplate.spec", r#"{"dnsPolicy":"None","dnsConfig":{"nameservers":["192.0.2.1"],"searches":["wrong"]}}"#,
        Symptom::Fails(Reason::ApiServerSilent)),
    ("podTemplate.spec.hostAliases", r#"[{"ip":"192.0.2.1","hostnames":["wrong"]}]"#, Symptom::Unready),
    ("podTemplate.spec.volumes", r#"[{"name":"extra","configMap":{"name":"wrong"}}]"#, Symptom::Fails(Reason::FailedMount)),
    ("podTemplate.spec.containers", r#"[{"name":"extra","image":"wrong"}]"#, NO_IMAGE),
    ("podTemplate.spec.initContainers", r#"[{"name":"extra","image":"wrong"}]"#, CRASHES),
];

/// The fields that stop no pod, that are applied without a guard, or that the stages before the plan check.
const NOT_SEARCHED: &str = "auth bootstrap defragmentation deletionProtection earlyCompaction healing leaderChange logFormat \
    network paused podDisruptionBudget revisionScale service serviceAccount sickMemberPolicy size slowDiskPolicy \
    statefulSetScalePolicy terminationGracePeriodSeconds tls users";

pub(super) fn is_wrong(value: &impl Serialize) -> bool {
    let text = serde_json::to_string(value).unwrap();
    CORRECTIONS.iter().any(|(wrong, _)| text.contains(wrong))
}

pub(super) fn corrected(value: &str) -> String {
    CORRECTIONS
        .iter()
        .fold(value.to_owned(), |text, (wrong, right)| text.replace(wrong, right))
}

fn obstacle(reason: Reason, clause: &str) -> Obstacle {
    let clause = clause.to_owned();
    Obstacle { reason, clause }
}

impl World {
    pub(super) fn set(&mut self, field: &str, value: &str) {
        let mut spec = json!(self.observed.cluster.spec);
        *field.split('.').fold(&mut spec, |object, key| &mut object[key]) = serde_json::from_str(value).unwrap();
        self.observed.cluster.spec = serde_json::from_value(spec).unwrap();
    }

    pub(super) fn symptom_of(&self, revision: &str) -> Option<Symptom> {
        self.symptom.filter(|_| self.wrong.contains(revision))
    }

    /// The symptom of a PVC that the StatefulSet creates now.
    pub(super) fn claim_symptom(&self) -> Option<Symptom> {
        let templates = &self.observed.set.as_ref()?.spec.as_ref()?.volume_claim_templates;
        self.symptom
            .filter(|it| matches!(it, Symptom::NoClaim | Symptom::NoVolume) && is_wrong(templates))
    }

    fn pod_symptom(&self, pod: &PodView) -> Option<Symptom> {
        let revision = pod.revision.as_ref()?;
        if self.starved.iter().any(|it| (it.0, &it.1) == (pod.seat, revision)) {
            Some(Symptom::Fails(Reason::OOMKilled))
        } else {
            self.symptom_of(revision)
        }
    }

    pub(super) fn is_broken(&self, pod: &PodView) -> bool {
        matches!(self.pod_symptom(pod), Some(Symptom::Fails(_) | Symptom::Unready))
    }

    /// Why the seat's pod cannot be created.
    pub(super) fn refusal(&self, seat: u32, revision: &str) -> Option<&'static str> {
        let has_pvc = self.observed.pvcs.iter().any(|pvc| pvc.seat == seat);
        if !has_pvc && self.claim_symptom() == Some(Symptom::NoClaim) {
            return Some(r#"persistentvolumeclaims "data" is forbidden"#);
        }
        (self.symptom_of(revision) == Some(Symptom::NoPod)).then_some("the pod is forbidden")
    }

    pub(super) fn is_crowded(&self) -> bool {
        let crowds = |pod: &PodView| pod.node.is_some() && self.pod_symptom(pod) == Some(Symptom::Crowds);
        self.observed.pods.iter().any(crowds)
    }

    /// Places the pods that no anti-affinity keeps out. With an even size, the founder's comes last.
    pub(super) fn schedule_crowded(&mut self) {
        let count = self.observed.pods.len() * usize::from(self.symptom == Some(Symptom::Crowds));
        for index in (0..count).map(|index| (index + 1 - count % 2) % count) {
            let (pods, pvcs) = (&self.observed.pods, &self.observed.pvcs);
            let pod = &pods[index];
            let fits = self.pod_symptom(pod).is_none() || pods.iter().all(|other| other.node.is_none());
            if pod.node.is_none() && !pod.terminating && fits && !self.is_crowded() {
                let node = pvcs
                    .iter()
                    .find(|pvc| pvc.seat == pod.seat)
                    .and_then(|pvc| pvc.node.clone());
                self.observed.pods[index].node = node.filter(|node| !self.lost_nodes.contains(node));
            }
        }
    }

    pub(super) fn notice_mistakes(&mut self, replicas: u32, revision: &str) {
        for seat in 0..replicas {
            let known = self.observed.obstacles.remove(&seat);
            let is_unbound = self.observed.pvcs.iter().any(|pvc| pvc.seat == seat && !pvc.bound);
            let found = match self.pod(seat).map(|pod| (pod, self.pod_symptom(pod))) {
                None => known.or(self
                    .refusal(seat, revision)
                    .map(|words| obstacle(Reason::FailedCreate, words))),
                Some(_) if is_unbound => Some(obstacle(Reason::ProvisioningFailed, "no volume")),
                Some((pod, Some(Symptom::Ignored))) => {
                    let pod =
                        json!({ "metadata": { "creationTimestamp": pod.created }, "status": { "phase": "Pending" } });
                    diagnose::pod::obstacle(&serde_json::from_value(pod).unwrap(), self.now)
                }
                Some((pod, Some(Symptom::Fails(reason)))) if !pod.terminating => {
                    known.or(Some(obstacle(reason, reason.name())))
                }
                Some((pod, None)) if pod.node.is_none() && self.is_crowded() => Some(obstacle(
                    Reason::Unschedulable,
                    "didn't satisfy existing pods anti-affinity rules",
                )),
                Some(_) => known,
            };
            self.observed.obstacles.extend(found.map(|it| (seat, it)));
        }
    }
}

#[test]
fn every_field_of_the_spec_and_of_its_pod_template_is_searched_or_known_not_to_be() {
    let crd = json!(EtcdCluster::crd());
    let spec = &crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"];
    let objects: [&Value; 2] = [spec, &spec["podTemplate"]["properties"]["spec"]["properties"]];
    let texts = KINDS
        .iter()
        .chain(&OTHERS)
        .flat_map(|(field, value, _)| [*field, *value]);
    let known = Vec::from_iter(texts.chain([NOT_SEARCHED]).flat_map(|text| text.split(['.', ' ', '"'])));
    for field in objects.iter().flat_map(|it| it.as_object().unwrap().keys()) {
        assert!(known.contains(&field.as_str()), "{field}");
    }
}
