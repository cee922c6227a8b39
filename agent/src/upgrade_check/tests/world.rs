//! A model of Helm, the StatefulSet controller and the members, around the real check.

use std::collections::{BTreeMap, BTreeSet};

use muster_api::protocol::status_report::{Quorum, SeatPhase};
use muster_api::reasons::cure::{Cure, Installer, Step};

use super::super::volumes::PvcSpec;
use super::*;

/// How often advice may ask for another upgrade first.
const MOST_DETOURS: u32 = 3;

/// What a wrong setting does to a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    /// Admission rejects it: `priorityClassName`, `runtimeClassName`, a security context, `resources` beyond a quota.
    Rejected,
    /// It gets no node: `resources`, `affinity`, `topologySpreadConstraints`, `nodeSelector`, `tolerations`, `schedulerName`.
    Unschedulable,
    /// Its agent does not start: `agent`, `extraVolumes`, `initContainers`, `volumePermissions`, `tls`, pull Secrets.
    NoAgent,
    /// The same, because `auth.rbac.existingSecret` does not exist.
    NoPassword,
    /// The `image.tag` of the next minor version does not exist.
    NoImage,
    /// etcd's container fails: `image`, the memory limit, `etcdOptions`, `extraEnvVars`, `extraVolumeMounts`.
    Crashes,
    /// Its containers run, but no member serves: `podSecurityContext`, `clusterDomain`, `hostAliases`, a mesh's annotations.
    Waits,
    /// Its member serves, but the pod is not ready: `sidecars`.
    Unready,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Template {
    pub(super) fault: Option<Fault>,
    /// Differs without any effect.
    pub(super) is_changed: bool,
    /// Cures the sick member.
    pub(super) has_more_memory: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Values {
    pub(super) replicas: u32,
    pub(super) template: Template,
    /// `None` without persistence.
    pub(super) claim: Option<Claim>,
}

/// A PVC or its template.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Claim {
    /// A PVC of the class `absent` gets no volume.
    pub(super) class: &'static str,
    pub(super) access_mode: &'static str,
    pub(super) gibibytes: u32,
}

impl Claim {
    pub(super) fn binds(self) -> bool {
        self.class != "absent"
    }

    fn spec(self) -> PvcSpec {
        let requests = json!({ "storage": format!("{}Gi", self.gibibytes) });
        PvcSpec(
            json!({ "storageClassName": self.class, "accessModes": [self.access_mode], "resources": { "requests": requests } }),
        )
    }
}

#[derive(Debug, Clone, Copy)]
struct Set {
    values: Values,
    current: Template,
    /// `None` with `OnDelete`.
    partition: Option<u32>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct World {
    /// Whether the present pods have their data in an emptyDir.
    ephemeral: bool,
    /// The number of pods that find a node.
    room: u32,
    /// Whether this is Kubernetes 1.37 or later.
    replaces_unready: bool,
    /// The seat that crashes at its memory limit.
    pub(super) sick: Option<u32>,
    /// The first step that cost the quorum or data.
    pub(super) harm: Option<String>,
    set: Option<Set>,
    pods: BTreeMap<u32, Template>,
    pvcs: BTreeMap<u32, Claim>,
    voters: BTreeSet<u32>,
    /// The voters whose data has ended with their pods.
    emptied: BTreeSet<u32>,
    /// The pods that their agents keep ready.
    kept_ready: BTreeSet<u32>,
}

impl World {
    pub(super) fn install(values: Values, room: u32, replaces_unready: bool) -> Self {
        let mut world = Self {
            room,
            replaces_unready,
            ..Self::default()
        };
        world.apply(values);
        world
    }

    pub(super) fn fall_sick(&mut self, seat: u32) {
        self.sick = Some(seat);
        self.settle();
    }

    /// Follows the guide if too few copies are left for a quorum: a rollback without the check, and a recovery.
    pub(super) fn recover_if_needed(&mut self, values: Values) {
        let survivors: Vec<_> = self.voters.difference(&self.emptied).copied().collect();
        if let Some(&survivor) = survivors.first()
            && 2 * survivors.len() <= self.voters.len()
        {
            let template = self.pods[&survivor];
            self.sick = None;
            let replicas = self.voters();
            self.apply(Values {
                replicas,
                template,
                ..values
            });
            self.voters = [survivor].into();
            self.emptied.clear();
            self.settle();
        }
    }

    /// `helm upgrade` or `helm rollback`.
    pub(super) fn helm(&mut self, values: Values) -> Result<(), Refusal> {
        let found = self.found();
        let change = Change {
            replicas: values.replicas,
            template: values.template.digest(),
            storage: format!("{:?}", values.claim),
            pvc_spec: values.claim.map(Claim::spec),
            ephemeral: values.claim.is_none(),
            password: values.template.fault == Some(Fault::NoPassword),
            etcd_version: values.template.version().parse().unwrap(),
            ..healthy(0).change
        };
        decide(&names(), &found, &change)?;
        for permit in pods_to_restart(&names(), &found, &change).unwrap_or_default() {
            self.set = None;
            self.delete(names().seat_of_pod(permit.name()).unwrap());
        }
        self.apply(values);
        Ok(())
    }

    /// Runs Helm, and follows the cure if the check refuses.
    pub(super) fn insist(&mut self, values: Values) -> Result<(), String> {
        self.insist_within(values, MOST_DETOURS)
    }

    fn insist_within(&mut self, values: Values, detours: u32) -> Result<(), String> {
        let Err(refusal) = self.helm(values) else {
            return self.finish_pause(values);
        };
        let present = self.values().unwrap_or(values);
        let detour = match refusal.cure.ok_or(refusal.cause)? {
            Cure::ScaleLater(replicas) => Values { replicas, ..values },
            Cure::VolumesLater => Values {
                claim: present.claim,
                ..values
            },
            Cure::ScaleFirst(replicas) => {
                self.helm(Values { replicas, ..present })
                    .map_err(|refusal| refusal.cause)?;
                if self.voters() != replicas {
                    return Err("the members do not join".into());
                }
                Values { replicas, ..values }
            }
            cure => {
                let steps = cure.steps(Installer::Chart);
                return steps.iter().try_for_each(|step| self.follow(step, values));
            }
        };
        let left = detours.checked_sub(1).ok_or("the advice goes in a circle")?;
        self.insist_within(detour, left)?;
        self.insist_within(values, left)
    }

    /// Repeats the last commands of a pause that an earlier value did not end, as the guide says.
    fn finish_pause(&mut self, values: Values) -> Result<(), String> {
        if self.set.is_none_or(|set| set.partition.is_some()) {
            return Ok(());
        }
        let failing: Vec<_> = self.voters.iter().copied().filter(|seat| !self.works(*seat)).collect();
        let mut steps = vec![Step::DeletePods(failing.clone()), Step::AwaitReady(failing)];
        for seat in self.found().replaced_at_once(values.replicas) {
            if self.works(seat) && self.has_quorum() {
                steps.extend([Step::DeletePods(vec![seat]), Step::AwaitReady(vec![seat])]);
            }
        }
        steps.push(Step::Partition(0));
        steps.iter().try_for_each(|step| self.follow(step, values))
    }

    /// The values that Helm has applied last.
    pub(super) fn values(&self) -> Option<Values> {
        self.set.map(|set| set.values)
    }

    pub(super) fn voters(&self) -> u32 {
        self.voters.len().try_into().unwrap()
    }

    pub(super) fn follow(&mut self, step: &Step, values: Values) -> Result<(), String> {
        match step {
            Step::Apply => self.helm(values).map_err(|it| format!("refused again: {}", it.cause))?,
            Step::Partition(from) => self.set.as_mut().unwrap().partition = Some(*from),
            Step::CheckUndone => {}
            Step::OnDelete => self.set.as_mut().unwrap().partition = None,
            Step::OrphanPods => self.set = None,
            Step::DeleteStatefulSet if self.voters.is_empty() => (self.set, self.pods) = (None, BTreeMap::new()),
            Step::DeleteBirthRecord if self.voters.is_empty() => {}
            Step::DeletePods(seats) => seats.iter().for_each(|seat| self.delete(*seat)),
            Step::DeletePvcs(seats) if seats.iter().all(|seat| !self.pvcs[seat].binds()) => {
                self.pvcs.retain(|seat, _| !seats.contains(seat))
            }
            Step::AwaitReady(seats) if seats.iter().all(|seat| self.is_ready(*seat)) => {}
            Step::AwaitRollout if self.values().is_some_and(|values| self.has_rolled_out(values)) => {}
            Step::ExpandPvcs(seats, size) => {
                for seat in seats {
                    self.pvcs.get_mut(seat).unwrap().gibibytes = size.trim_end_matches("Gi").parse().unwrap();
                }
            }
            Step::ReplaceAndWait(seat) => {
                self.delete(*seat);
                self.pvcs.remove(seat);
                if !self.has_quorum() {
                    self.harm.get_or_insert(format!("replacing seat {seat}"));
                }
                self.settle();
                return self.follow(&Step::AwaitReady(vec![*seat]), values);
            }
            Step::AwaitGone(seats) if !seats.iter().any(|seat| self.pods.contains_key(seat)) => {}
            _ => return Err(format!("{step:?} fails")),
        }
        self.settle();
        Ok(())
    }

    /// Whether the members and their volumes are as the values say.
    pub(super) fn runs(&self, values: Values) -> bool {
        let volume_of = |seat: &u32| {
            if self.ephemeral {
                None
            } else {
                self.pvcs.get(seat).copied()
            }
        };
        self.has_rolled_out(values) && self.voters.iter().all(|seat| volume_of(seat) == values.claim)
    }

    /// Whether exactly the members of these values serve, and rollouts are not paused.
    fn has_rolled_out(&self, values: Values) -> bool {
        let is_done = |seat: &u32| self.is_ready(*seat) && self.pods[seat] == values.template;
        self.set
            .is_some_and(|set| set.values == values && set.partition == Some(0))
            && self.voters.iter().copied().eq(0..values.replicas)
            && self.voters.iter().all(is_done)
    }

    pub(super) fn has_quorum(&self) -> bool {
        let working = self.voters.difference(&self.emptied).filter(|seat| self.works(**seat));
        2 * working.count() > self.voters.len()
    }

    fn apply(&mut self, values: Values) {
        if self.pods.is_empty() {
            self.ephemeral = values.claim.is_none();
        }
        self.set = Some(Set {
            values,
            current: self.set.map_or(values.template, |set| set.current),
            partition: self.set.map_or(Some(0), |set| set.partition),
        });
        self.settle();
    }

    /// Follows `updateStatefulSet` in Kubernetes' `stateful_set_control.go`. The controller is always faster than the members.
    fn settle(&mut self) {
        while let Some(Set {
            values,
            current,
            partition,
        }) = self.set
        {
            let before = (self.pods.clone(), self.voters.clone(), self.emptied.clone());
            let seats = 0..values.replicas;
            self.roll(values, partition);
            for seat in (values.replicas..9).rev() {
                let had_quorum = self.has_quorum();
                self.voters.retain(|it| *it != seat || !had_quorum);
                self.delete(seat);
                if had_quorum && !self.has_quorum() {
                    self.harm.get_or_insert(format!("removing seat {seat}"));
                }
            }
            for seat in seats {
                let template = if Some(seat) < partition {
                    current
                } else {
                    values.template
                };
                if let Some(claim) = values.claim {
                    self.pvcs.entry(seat).or_insert(claim);
                }
                if template.fault != Some(Fault::Rejected) {
                    self.pods.entry(seat).or_insert(template);
                }
                if self.works(seat) && self.has_quorum() {
                    self.emptied.remove(&seat);
                }
                // etcd adds no member while a voter is down.
                let may_join = self.voters.iter().all(|it| self.works(*it)) && (seat == 0 || self.has_quorum());
                if may_join && self.works(seat) {
                    self.voters.insert(seat);
                }
            }
            if before == (self.pods.clone(), self.voters.clone(), self.emptied.clone()) {
                return;
            }
        }
    }

    /// One pass of the rolling update. That of Kubernetes 1.37 is in `updateStatefulSetAfterInvariantEstablished`.
    fn roll(&mut self, values: Values, partition: Option<u32>) {
        let seats = 0..values.replicas;
        let is_outdated =
            |seat: &u32| partition.is_some_and(|first| *seat >= first) && self.pods.get(seat) != Some(&values.template);
        let outdated: Vec<_> = seats.clone().filter(is_outdated).collect();
        let stays_ready = |seat: &u32| self.ephemeral && self.is_available(*seat);
        self.kept_ready = outdated.iter().copied().filter(stays_ready).collect();
        let is_done = |seat: &u32| self.is_available(*seat) && self.pods[seat] == values.template;
        let Some(next) = seats.clone().rfind(|seat| !is_done(seat)) else {
            self.set.as_mut().unwrap().current = values.template;
            return;
        };
        let unready: Vec<_> = seats.filter(|seat| !self.is_available(*seat)).collect();
        if self.replaces_unready && !unready.is_empty() {
            for seat in unready.into_iter().filter(|seat| outdated.contains(seat)) {
                if self.works(seat) {
                    self.delete(seat)
                } else {
                    self.remove_pod(seat)
                }
            }
        } else if outdated.contains(&next) {
            self.delete(next);
        }
    }

    fn delete(&mut self, seat: u32) {
        let needs_quorum = (self.has_quorum() && self.voters.len() > 2)
            || (self.ephemeral
                && self.is_scheduled(seat)
                && self.voters.contains(&seat)
                && !self.emptied.contains(&seat));
        self.remove_pod(seat);
        if needs_quorum && !self.has_quorum() {
            self.harm.get_or_insert(format!("deleting pod {seat}"));
        }
    }

    fn remove_pod(&mut self, seat: u32) {
        self.pods.remove(&seat);
        self.kept_ready.remove(&seat);
        self.emptied.retain(|seat| self.voters.contains(seat));
        if self.ephemeral && self.voters.contains(&seat) {
            self.emptied.insert(seat);
            if self.emptied == self.voters {
                self.harm.get_or_insert(format!("deleting the last copy in pod {seat}"));
            }
        }
    }

    fn is_scheduled(&self, seat: u32) -> bool {
        let fits = |pod: &Template| pod.fault != Some(Fault::Unschedulable);
        seat < self.room && self.pvcs.get(&seat).is_none_or(|pvc| pvc.binds()) && self.pods.get(&seat).is_some_and(fits)
    }

    fn fault(&self, seat: u32) -> Option<Fault> {
        if !self.is_scheduled(seat) {
            return Some(Fault::Unschedulable);
        }
        let pod = self.pods[&seat];
        match pod.fault {
            None | Some(Fault::Unready) if self.sick == Some(seat) && !pod.has_more_memory => Some(Fault::Crashes),
            fault => fault,
        }
    }

    fn works(&self, seat: u32) -> bool {
        matches!(self.fault(seat), None | Some(Fault::Unready))
    }

    fn is_ready(&self, seat: u32) -> bool {
        self.fault(seat).is_none() && self.voters.contains(&seat) && self.has_quorum()
    }

    /// Whether Kubernetes takes the pod for ready.
    fn is_available(&self, seat: u32) -> bool {
        self.is_ready(seat) || (self.kept_ready.contains(&seat) && self.fault(seat).is_none())
    }

    fn found(&self) -> Found {
        let mut found = healthy(1).found;
        found.replaces_unready = self.replaces_unready;
        let sound = found.pods[&0].clone();
        found.pods = self
            .pods
            .keys()
            .map(|seat| (*seat, self.pod(*seat, sound.clone())))
            .collect();
        let pvc = |bound| PvcFacts {
            bound,
            ..PvcFacts::default()
        };
        found.pvcs = self
            .pvcs
            .iter()
            .map(|(seat, claim)| (*seat, pvc(claim.binds())))
            .collect();
        let bound = self.pvcs.iter().filter(|(_, claim)| claim.binds());
        found.bound_pvcs = bound.map(|(seat, claim)| (*seat, claim.spec())).collect();
        found.set = self.set.map(|set| FoundSet {
            replicas: set.values.replicas,
            partition: set.partition.unwrap_or(9),
            template: Some(set.values.template.digest()),
            storage: Some(format!("{:?}", set.values.claim)),
            pvc_spec: set.values.claim.map(Claim::spec),
            current_revision: Some(set.current.digest()),
            update_revision: set.partition.map(|_| set.values.template.digest()),
            ..FoundSet::default()
        });
        if self.voters.is_empty() {
            found.record = Some(BirthRecord::unclaimed("", false));
        }
        found
    }

    fn pod(&self, seat: u32, mut pod: FoundPod) -> FoundPod {
        let (template, fault) = (self.pods[&seat], self.fault(seat));
        let votes = self.works(seat) && self.voters.contains(&seat);
        pod.facts.scheduled = self.is_scheduled(seat);
        let serves = votes && self.has_quorum();
        pod.is_available = self.is_available(seat);
        pod.facts.ready = serves || pod.is_available;
        pod.fails = !self.works(seat) && fault != Some(Fault::Waits);
        pod.is_ephemeral = self.ephemeral;
        pod.never_ran = matches!(fault, Some(Fault::NoAgent | Fault::NoPassword | Fault::NoImage));
        pod.revision = Some(template.digest());
        pod.version = template.version().parse().ok();
        pod.has_password = template.fault == Some(Fault::NoPassword);
        let report = pod.report.as_mut().unwrap();
        report.voters = self.voters();
        report.member_id = Some(HexId(seat.into()));
        report.settled_voters = self.voters.iter().map(|it| HexId((*it).into())).collect();
        report.phase = if votes { SeatPhase::Voter } else { SeatPhase::Waiting };
        report.quorum = if serves { Quorum::Ok } else { Quorum::Lost };
        if matches!(fault, Some(Fault::Unschedulable | Fault::NoAgent | Fault::NoPassword)) {
            pod.report = None;
        }
        pod
    }
}

impl Template {
    fn digest(self) -> String {
        format!("{self:?}")
    }

    fn version(self) -> &'static str {
        if self.fault == Some(Fault::NoImage) {
            "3.7.99"
        } else {
            "3.6.16"
        }
    }
}
