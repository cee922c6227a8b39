//! Finds the worst problem of a cluster, and its reason and message.

use muster_api::Reason;
use muster_api::crd::seat_messages::CUT_OFF;
use muster_api::crd::status::{Quorum, Role, SeatPhase, SeatStatus};
use muster_api::reasons::cure::{Cure, Installer, Site};

use super::HealthInput;
use crate::cluster::plan::rollout::RolloutHold;
use crate::cluster::plan::size::SizeStep;
use crate::k8s::diagnose::Obstacle;

/// A problem that makes a cluster `Degraded`.
pub(super) struct Trouble {
    pub(super) reason: Reason,
    pub(super) message: String,
}

impl Trouble {
    /// Whether the problem lasts until a user acts, which makes the cluster `Stalled`.
    pub(super) fn waits_for_user(&self) -> bool {
        matches!(
            self.reason,
            Reason::SeatRefused
                | Reason::BirthRecordDamaged
                | Reason::CertificatesLost
                | Reason::RolloutHeld
                | Reason::ScaleDownHeld
        )
    }
}

impl HealthInput<'_> {
    /// The worst problem, if there is one. Pods that cannot run are reported even during a change, which cannot finish
    /// without them. Pods that are merely unready are reported only if the cluster is not `progressing`.
    pub(super) fn trouble(&self, quorum: Quorum, progressing: bool) -> Option<Trouble> {
        let trouble = |reason, message| Some(Trouble { reason, message });
        if let Some(trouble) = self.birth_record_trouble() {
            return Some(trouble);
        }
        let refused = self.status.seats.iter().find(|seat| seat.phase == SeatPhase::Refused);
        if let Some(seat) = refused {
            let message = self.refused_copy().or_else(|| self.disk_fault(&seat.name));
            return trouble(Reason::SeatRefused, message.unwrap_or_else(|| sentence(seat)));
        }
        if let Some(message) = self.reported(Reason::AuthenticationUnsettled) {
            return trouble(Reason::AuthenticationUnsettled, message);
        }
        if let Some(message) = self.lost_certificates() {
            return trouble(Reason::CertificatesLost, message);
        }
        // All volumes fill at the same time, and a recovery is no cure for that.
        if let Some(message) = self.reported(Reason::VolumeFull) {
            return trouble(Reason::VolumeFull, message);
        }
        if quorum == Quorum::Lost {
            return trouble(Reason::QuorumLost, self.lost_quorum());
        }
        // Before the obstacles: etcd's own error says more than `CrashLoopBackOff`.
        if let Some(seat) = self.without_start() {
            return trouble(Reason::EtcdDoesNotStart, sentence(seat));
        }
        if let Some(alarm) = self.alarm() {
            return Some(alarm);
        }
        let obstacle = self.obstructed().next().map(|(_, obstacle)| obstacle.reason);
        let disk = self.disk_faults().next().map(|_| Reason::MembersNotReady);
        if let Some(reason) = obstacle.or(disk).or(self.refusal.map(|_| Reason::EvictionRefused)) {
            return trouble(reason, self.hindrances().join(" "));
        }
        if let Some(held) = self.held() {
            return Some(held);
        }
        if let Some(message) = self.awaited_snapshot.or_else(|| self.unlisted_store()) {
            return trouble(Reason::RestoreHeldUp, message.to_owned());
        }
        let noted = self.cluster.certificates.as_ref();
        if let Some((noted, problem)) = noted.and_then(|noted| Some((noted, noted.problem.as_ref()?))) {
            let end = noted.end.at;
            let message = if noted.awaits_certificates() {
                format!("{problem}. The cluster keeps running without TLS until this is resolved.")
            } else {
                format!("{problem}. The cluster keeps its current certificates, the first of which expires at {end}.")
            };
            return trouble(Reason::CertificateUnusable, message);
        }
        if let Some(message) = self.reported(Reason::CertificateUnusable) {
            return trouble(Reason::CertificateUnusable, message);
        }
        if !progressing && !self.unready().is_empty() {
            return trouble(Reason::MembersNotReady, self.waiting_seats());
        }
        if let Some(message) = self.stale_tokens() {
            return trouble(Reason::ApiServerRefused, message);
        }
        if let Some(message) = self.unreachable().filter(|_| !progressing) {
            return trouble(Reason::MembersNotReady, message);
        }
        if let Some(message) = &self.cluster.client_problem {
            return trouble(Reason::CertificateUnusable, message.clone());
        }
        let message = self.unsettled_auth()?;
        trouble(Reason::AuthenticationUnsettled, message)
    }

    /// The message of the first seat that reports this reason.
    fn reported(&self, reason: Reason) -> Option<String> {
        self.current_seats()
            .find(|seat| seat.reason == reason.name())
            .map(sentence)
    }

    fn birth_record_trouble(&self) -> Option<Trouble> {
        let record = self.names().birth_record();
        if self.record_missing {
            return Some(Trouble {
                reason: Reason::BirthRecordMissing,
                message: format!(
                    "ConfigMap {record} is missing, and no agent has published the cluster ID yet. No member can join \
                     until one does."
                ),
            });
        }
        let Some(damage) = &self.record_damage else {
            // Only the leader's agent can tell that the record names another cluster.
            let reason = Reason::BirthRecordDamaged;
            let reports = |seat: &&SeatStatus| seat.phase == SeatPhase::Voter && seat.reason == reason.name();
            let message = sentence(self.current_seats().find(reports)?);
            return Some(Trouble { reason, message });
        };
        Some(Trouble {
            reason: Reason::BirthRecordDamaged,
            message: format!(
                "ConfigMap {record} cannot be read, so no member can join until it is corrected: {damage}."
            ),
        })
    }

    /// The message about why the operator or the agents cannot bring authentication to the requested state.
    pub(super) fn unsettled_auth(&self) -> Option<String> {
        let published = self.status.auth.as_ref().map(|auth| auth.message.clone());
        let said = published.filter(|message| !message.is_empty());
        let problem = self.cluster.root_problem.as_ref();
        problem
            .map(|problem| format!("The etcd root user has no password: {problem}."))
            .or(said)
    }

    /// The start of a kubectl command for the cluster's namespace.
    pub(super) fn kubectl(&self) -> String {
        match &self.cluster.spec.namespace {
            Some(namespace) => format!("kubectl --namespace {namespace}"),
            None => "kubectl".to_owned(),
        }
    }

    /// The command that sets the cluster's size.
    pub(super) fn scale(&self, size: u32) -> String {
        let kubectl = self.kubectl();
        format!(
            "{kubectl} scale etcdcluster.etcd.etcd.io {} --replicas={size}",
            self.names()
        )
    }

    /// A command of the plugin for the cluster's namespace. kubectl accepts no flag before a plugin's name.
    pub(super) fn muster(&self, arguments: &str) -> String {
        format!("kubectl muster {arguments}{}", self.cluster.spec.namespace_flag())
    }

    /// A cure with its commands for this cluster, as a clause.
    pub(super) fn cure(&self, cure: &Cure) -> String {
        cure.message(Site {
            installer: Installer::Operator,
            namespace: self.cluster.spec.namespace.as_deref().unwrap_or("default"),
            name: self.names().cluster(),
        })
    }

    /// The message about a cluster that was copied from another namespace together with its volumes.
    fn refused_copy(&self) -> Option<String> {
        let home = self
            .copied_from
            .filter(|_| self.status.cluster_id.is_none() && !self.cluster.spec.adopts)?;
        Some(format!(
            "This is a copy of a cluster in namespace {home}, and its volumes must not run as that cluster's members. To start a new cluster from their data: {} patch etcdcluster.etcd.etcd.io {} --type merge -p '{}'",
            self.kubectl(),
            self.names(),
            r#"{"spec":{"bootstrap":{"volumes":{},"restore":null,"join":null}}}"#
        ))
    }

    /// The act that waits for a user, because it would cost data or the quorum.
    fn held(&self) -> Option<Trouble> {
        let passes = |hold: &RolloutHold| {
            matches!(
                hold,
                RolloutHold::Copies {
                    ends_by_itself: true,
                    ..
                }
            )
        };
        let (reason, message) = match self.size_hold {
            Some(message) => (Reason::ScaleDownHeld, message.to_owned()),
            None => (
                Reason::RolloutHeld,
                self.held_rollout(self.hold.filter(|hold| !passes(hold))?),
            ),
        };
        Some(Trouble { reason, message })
    }

    fn held_rollout(&self, hold: &RolloutHold) -> String {
        let scale = self.scale(3);
        match hold {
            RolloutHold::Copies { message, .. } => message.clone(),
            RolloutHold::OldMembersDown(count) => format!(
                "Outdated pods are not being replaced: {count} of the old members at spec.bootstrap.join.endpoints \
                 may be down, so an eviction could cause quorum loss. Start them, or set spec.bootstrap.join.retire."
            ),
            RolloutHold::TooFewVoters => format!(
                "Outdated pods are not being replaced: the old cluster would lose quorum without the only pod. Scale \
                 up first: {scale}."
            ),
        }
    }

    /// The message about lost certificates that no CA trusted by the pods can issue again. The remedy is to give all
    /// pods new certificates at once.
    fn lost_certificates(&self) -> Option<String> {
        let noted = self
            .cluster
            .certificates
            .as_ref()
            .filter(|noted| !noted.stuck.is_empty())?;
        let names = self.names();
        let lost = noted.stuck.iter().map(|certificate| names.certificate(*certificate));
        let lost: Vec<String> = lost.chain([names.authority()]).collect();
        let remedy = match self.cluster.spec.pvc {
            Some(_) => format!(
                "Restart all pods at once to issue new certificates, which causes downtime but keeps all data: \
                 {}, and once the pods are gone, {}.",
                self.scale(0),
                self.scale(self.plan.size)
            ),
            None => format!(
                "Storage is ephemeral, so do not delete the pods or scale down: the data would be lost. Restore the \
                 Secrets from a copy, or save a snapshot (kubectl muster snapshot {names} FILE) and restore it into \
                 another EtcdCluster."
            ),
        };
        Some(format!(
            "Secrets {} are missing or no longer valid, and the pods trust no other CA. {remedy}",
            lost.join(" and "),
        ))
    }

    /// The value of `status.reason`. Healing that is not held takes the place of the pod's symptom. For a lost quorum, it is
    /// the obstacle that keeps a pod from running, if any.
    pub(super) fn cause(&self, trouble: Option<&Trouble>) -> Option<Reason> {
        let is_symptom = |trouble: &Trouble| {
            trouble.reason == Reason::MembersNotReady || self.obstructed().any(|(_, it)| it.reason == trouble.reason)
        };
        let healing = self.healing.map(|(reason, _)| *reason);
        if healing.is_some_and(|reason| reason != Reason::HealingHeld) && trouble.is_none_or(is_symptom) {
            return healing;
        }
        let reason = trouble?.reason;
        let obstacle = self.obstructed().next().filter(|_| reason == Reason::QuorumLost);
        Some(obstacle.map_or(reason, |(_, obstacle)| obstacle.reason))
    }

    /// A seat whose etcd keeps exiting before it serves.
    fn without_start(&self) -> Option<&SeatStatus> {
        let unready: Vec<String> = self.unready().iter().map(|seat| self.names().pod(*seat)).collect();
        let fails = |seat: &&SeatStatus| seat.reason == Reason::EtcdDoesNotStart.name();
        self.current_seats()
            .filter(fails)
            .find(|seat| unready.contains(&seat.name))
    }

    /// The wanted seats that are unready and have an obstacle. On a faulty disk, an obstacle is only a symptom.
    fn obstructed(&self) -> impl Iterator<Item = (u32, &Obstacle)> {
        let unready = self.unready().into_iter();
        let unready = unready.filter(|seat| self.disk_fault(&self.names().pod(*seat)).is_none());
        unready.filter_map(|seat| Some((seat, self.obstacles.get(&seat)?)))
    }

    /// The messages about faulty disks, pods that Kubernetes cannot run or evict, rejected agents, and acts that wait for the
    /// data's sake.
    pub(super) fn hindrances(&self) -> Vec<String> {
        let obstacles = self.obstructed().filter_map(|(seat, _)| self.seat_sentence(seat));
        let refusal = self
            .refusal
            .map(|refusal| format!("{}.", refusal.trim_end_matches('.')));
        let held = self.hold.map(|hold| self.held_rollout(hold));
        let held = held.into_iter().chain(self.size_hold.map(str::to_owned));
        let faults = self.disk_faults().chain(obstacles).chain(self.stale_tokens());
        faults.chain(refusal).chain(held).chain(self.crowded_out()).collect()
    }

    /// The message about a rollout that waits for new pods, to which the outdated pods may leave no room. Only a user can tell
    /// that from a new template that fits nowhere.
    fn crowded_out(&self) -> Option<String> {
        let (unready, members) = (self.unready(), self.seats_of(|_| true));
        let first = *unready.first()?;
        let has_no_room =
            |it: &Obstacle| matches!(it.reason, Reason::Unschedulable | Reason::FailedCreate) && !it.awaits_volume();
        let helps = if first > 0 {
            self.obstacles.get(&first).is_some_and(has_no_room) && unready.iter().all(|seat| !members.contains(seat))
        } else {
            // Without a quorum, hibernation costs nothing, unless the storage is ephemeral.
            let is_repelled = self
                .obstructed()
                .any(|(_, it)| it.clause.contains("existing pods anti-affinity"));
            is_repelled && self.quorum() == Quorum::Lost && self.cluster.spec.pvc.is_some()
        };
        (self.outdated > 0 && helps).then(|| {
            format!(
                "The rollout waits for the new pods. If the anti-affinity or the requests of outdated pods keep them out, \
                 {}.",
                self.cure(&Cure::MakeRoom(first))
            )
        })
    }

    /// The messages of the unready seats.
    pub(super) fn waiting_seats(&self) -> String {
        let unready = self.unready();
        let said: Vec<String> = unready.iter().filter_map(|seat| self.seat_sentence(*seat)).collect();
        if let Some((last, others)) = said.split_last() {
            return String::from_iter(others.iter().map(|it| format!("{}. ", it.trim_end_matches('.')))) + last;
        }
        let names: Vec<String> = unready.iter().map(|seat| self.names().pod(*seat)).collect();
        match names.as_slice() {
            [] => "All pods are ready.".to_owned(),
            [name] => format!("{name} is not ready."),
            _ => format!("{} are not ready.", names.join(", ")),
        }
    }

    /// The message about a lost quorum: the seats that report it, the state of the others, and the command to run next.
    pub(super) fn lost_quorum(&self) -> String {
        let seats = self
            .current_seats()
            .filter(|seat| self.disk_fault(&seat.name).is_none());
        let (lost, others): (Vec<&SeatStatus>, Vec<&SeatStatus>) = seats.partition(|seat| seat.quorum == Quorum::Lost);
        let names: Vec<&str> = lost.iter().map(|seat| seat.name.as_str()).collect();
        let voters = lost.iter().map(|seat| seat.voters).max().unwrap_or(0);
        // Prefer a remaining voter, whose message has the command that fits its state.
        let first = lost.iter().min_by_key(|seat| seat.phase != SeatPhase::Voter);
        let own: String = first.iter().map(|seat| format!(" {}.", sentence(seat))).collect();
        // The entry of a pod that cannot run is stale.
        let obstructed: Vec<String> = self.obstructed().map(|(seat, _)| self.names().pod(seat)).collect();
        let others = others.iter().filter(|seat| !obstructed.contains(&seat.name));
        let mut said: String = others.map(|seat| format!(" {}.", self.news(seat))).collect();
        for sentence in self.hindrances() {
            said += &format!(" {sentence}");
        }
        if self.plan.step == SizeStep::Rescue {
            return format!("{}{said}", self.plan.why);
        }
        if lost.is_empty() {
            return format!("No member reports a quorum.{said}");
        }
        let kubectl = self.kubectl();
        if let Some(empty) = self.empty_voters(voters) {
            return format!(
                "The volumes of {empty} are empty, so quorum does not return by waiting. Bring back their old volumes, or \
                 recover from the data of {}: `{}`. Until then, the PodDisruptionBudget blocks node drains to protect the \
                 remaining data.{said}",
                names.join(", "),
                self.muster(&format!("recover {}", self.names()))
            );
        }
        format!(
            "{} of {voters} voters are responding but have no quorum: {}. Quorum returns once enough of the others \
             are back; until then, the PodDisruptionBudget blocks node drains to protect the remaining data. Check \
             the pods: {kubectl} get pods --selector {}.{own}{said}",
            lost.len(),
            names.join(", "),
            muster_api::protocol::names::selector_text(&self.cluster.selector()),
        )
    }

    /// The pods of voters that are back without their data, if the rest of the `voters` are no quorum.
    fn empty_voters(&self, voters: i32) -> Option<String> {
        let listed = self.seats_of(|member| member.role == Role::Voter);
        let is_empty = |seat: &&SeatStatus| {
            let was_voter = self
                .names()
                .seat_of_pod(&seat.name)
                .is_some_and(|it| listed.contains(&it));
            let waits = seat.member_id.is_none() && seat.reason == Reason::NoMemberAnswers.name();
            was_voter && waits && self.silence(seat).is_none()
        };
        let empty: Vec<&str> = self.current_seats().filter(is_empty).map(|seat| &*seat.name).collect();
        (!empty.is_empty() && 2 * empty.len() >= usize::try_from(voters).ok()?).then(|| empty.join(", "))
    }

    /// The message about a seat: its disk's fault, or its obstacle if its pod cannot run, or else its agent's message.
    pub(super) fn seat_sentence(&self, seat: u32) -> Option<String> {
        let pod = self.names().pod(seat);
        if let Some(fault) = self.disk_fault(&pod) {
            return Some(fault);
        }
        if let Some(obstacle) = self.obstacles.get(&seat).filter(|_| self.unready().contains(&seat)) {
            let cure = if obstacle.lacks_volume() {
                let command = self.muster(&format!("replace {} {seat}", self.names()));
                format!(" If the disk is gone for good, replace the member: `{command}`.")
            } else if obstacle.awaits_volume() && self.cluster.spec.pvc.is_some() {
                format!(" Check spec.storage; {}.", self.cure(&Cure::NewPvc(seat)))
            } else {
                String::new()
            };
            return Some(format!("{pod}: {}.{cure}", obstacle.clause));
        }
        self.status
            .seats
            .iter()
            .find(|entry| entry.name == pod)
            .map(|entry| self.news(entry))
    }

    /// The seat's own message or, if its entry is stale, the message that says so.
    fn news(&self, seat: &SeatStatus) -> String {
        self.silence(seat).unwrap_or_else(|| {
            // The agent's message suggests a recovery, because it does not know of the quorum.
            if seat.reason == Reason::NoQuorum.name() && self.quorum() == Quorum::Ok {
                sentence(&SeatStatus {
                    why: CUT_OFF.into(),
                    ..seat.clone()
                })
            } else {
                sentence(seat)
            }
        })
    }
}

/// Formats a seat's entry. The reason stays a string, because an agent of another release may report an unknown one.
fn sentence(seat: &SeatStatus) -> String {
    let reason = match seat.reason.as_str() {
        "" => String::new(),
        reason => format!(", {reason}"),
    };
    format!("{} ({}{reason}): {}", seat.name, seat.phase, seat.why)
}
