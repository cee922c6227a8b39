//! Trouble of a cluster, if something is out of order: the cause in one word, and in a sentence. No client.

use muster_api::Reason;
use muster_api::status::{Quorum, SeatPhase, SeatStatus};

use super::HealthInput;
use crate::cluster::plan::rollout::RolloutHold;
use crate::cluster::plan::size::SizeStep;
use crate::k8s::diagnose::Obstacle;

/// Something that is out of order.
pub(super) struct Trouble {
    pub(super) reason: Reason,
    /// A sentence for people.
    pub(super) message: String,
}

impl Trouble {
    /// True if nothing gets better before a person has decided or corrected something.
    pub(super) fn waits_for_user(&self) -> bool {
        matches!(
            self.reason,
            Reason::SeatRefused | Reason::BirthRecordDamaged | Reason::CertificatesLost | Reason::RolloutHeld
        )
    }
}

impl HealthInput<'_> {
    /// The trouble, if something is out of order; the worst first. Pods that cannot run are told also while the cluster
    /// changes, which will not end without them; pods that are only not ready yet are not.
    pub(super) fn trouble(&self, quorum: Quorum, progressing: bool) -> Option<Trouble> {
        let trouble = |reason, message| Some(Trouble { reason, message });
        let record = self.names().birth_record();
        if self.record_missing {
            let message = format!(
                "ConfigMap {record} is missing, and no agent has published the cluster's ID yet; until one does, no member can join."
            );
            return trouble(Reason::BirthRecordMissing, message);
        }
        if let Some(damage) = &self.record_damage {
            let message =
                format!("ConfigMap {record} cannot be read, so no member can join until it is corrected: {damage}.");
            return trouble(Reason::BirthRecordDamaged, message);
        }
        let refused = self.status.seats.iter().find(|seat| seat.phase == SeatPhase::Refused);
        if let Some(seat) = refused {
            return trouble(
                Reason::SeatRefused,
                self.refused_copy().unwrap_or_else(|| sentence(seat)),
            );
        }
        if let Some(message) = self.lost_certificates() {
            return trouble(Reason::CertificatesLost, message);
        }
        if quorum == Quorum::Lost {
            return trouble(Reason::QuorumLost, self.lost_quorum());
        }
        // etcd's own words say more than that its container ends again and again.
        if let Some(seat) = self.without_start() {
            return trouble(Reason::EtcdDoesNotStart, sentence(seat));
        }
        if let Some(alarm) = self.alarm() {
            return Some(alarm);
        }
        if let Some((_, obstacle)) = self.obstructed().next() {
            return trouble(obstacle.reason, self.hindrances().join(" "));
        }
        if self.refusal.is_some() {
            return trouble(Reason::EvictionRefused, self.hindrances().join(" "));
        }
        if let Some(hold) = self.hold {
            return trouble(Reason::RolloutHeld, self.held_rollout(hold));
        }
        if let Some(message) = self.awaited_snapshot {
            return trouble(Reason::RestoreHeldUp, message.to_owned());
        }
        let noted = self.cluster.certificates.as_ref();
        if let Some((noted, problem)) = noted.and_then(|noted| Some((noted, noted.problem.as_ref()?))) {
            let end = noted.end.at;
            let message = if noted.awaits_certificates() {
                format!("{problem}. The cluster goes on without TLS until then.")
            } else {
                format!("{problem}. The cluster keeps the certificates that it has; the first of them ends at {end}.")
            };
            return trouble(Reason::CertificateUnusable, message);
        }
        if !progressing && !self.unready().is_empty() {
            return trouble(Reason::MembersNotReady, self.waiting_seats());
        }
        let message = self.unsettled_auth()?;
        trouble(Reason::AuthenticationUnsettled, message)
    }

    /// The sentence about authentication that the operator or the agents cannot bring where it should be.
    pub(super) fn unsettled_auth(&self) -> Option<String> {
        let published = self.status.auth.as_ref().map(|auth| auth.message.clone());
        let said = published.filter(|message| !message.is_empty());
        let problem = self.cluster.root_problem.as_ref();
        problem
            .map(|problem| format!("There is no password for etcd's user root: {problem}."))
            .or(said)
    }

    /// The beginning of a command for the cluster's namespace.
    fn kubectl(&self) -> String {
        let namespace = self
            .cluster
            .spec
            .namespace
            .iter()
            .map(|name| format!(" --namespace {name}"));
        format!("kubectl{}", namespace.collect::<String>())
    }

    /// The message about a cluster that was copied from another namespace together with its volumes.
    fn refused_copy(&self) -> Option<String> {
        let home = self
            .copied_from
            .filter(|_| self.status.cluster_id.is_none() && !self.cluster.spec.adopts)?;
        Some(format!(
            "This is a copy of a cluster in namespace {home}, and its volumes must not run as that cluster's members. To start a new cluster from their data: {} patch etcdcluster {} --type merge -p '{}'",
            self.kubectl(),
            self.names(),
            r#"{"spec":{"bootstrap":{"volumes":{},"restore":null,"join":null}}}"#
        ))
    }

    fn held_rollout(&self, hold: RolloutHold) -> String {
        let scale = format!("{} scale etcdcluster {} --replicas=3", self.kubectl(), self.names());
        match hold {
            RolloutHold::Ephemeral => format!(
                "Outdated pods are not replaced: storage is ephemeral, and with fewer than 3 members an eviction would lose the data or the quorum. Scale up, and down again when the cluster is ready: {scale}."
            ),
            RolloutHold::OldMembersDown(count) => format!(
                "Outdated pods are not replaced: {count} of the old members at spec.bootstrap.join.endpoints are not known to be live, and an eviction could cost the quorum. Start them, or set spec.bootstrap.join.retire."
            ),
            RolloutHold::TooFewVoters => format!(
                "Outdated pods are not replaced: the old cluster has no quorum without the one seat. Scale up first: {scale}."
            ),
        }
    }

    /// The certificates that nobody can make again whom the pods trust, and the way out: all pods get others at once.
    fn lost_certificates(&self) -> Option<String> {
        let noted = self
            .cluster
            .certificates
            .as_ref()
            .filter(|noted| !noted.stuck.is_empty())?;
        let names = self.names();
        let lost = noted.stuck.iter().map(|certificate| names.certificate(*certificate));
        let lost: Vec<String> = lost.chain([names.authority()]).collect();
        let scale = format!("{} scale etcdcluster {names}", self.kubectl());
        let remedy = match self.cluster.spec.pvc {
            Some(_) => format!(
                "All data is kept if every pod gets new certificates at once, which stops the cluster meanwhile: {scale} --replicas=0, and when the pods are gone {scale} --replicas={}.",
                self.plan.size
            ),
            None => format!(
                "Storage is ephemeral, so do not delete the pods or scale down: the data would be lost. Put the Secrets back from a copy, or save the data (kubectl muster snapshot {names} FILE) and restore it into another EtcdCluster."
            ),
        };
        Some(format!(
            "The Secrets {} are gone or no longer valid, and the pods trust no other authority. {remedy}",
            lost.join(" and "),
        ))
    }

    /// The cause of what is out of order: of a quorum that is lost, what keeps the other pods from running.
    pub(super) fn cause(&self, trouble: Option<&Trouble>) -> Option<Reason> {
        let reason = trouble?.reason;
        let obstacle = self.obstructed().next().filter(|_| reason == Reason::QuorumLost);
        Some(obstacle.map_or(reason, |(_, obstacle)| obstacle.reason))
    }

    /// A seat whose etcd ends before it serves, again and again.
    fn without_start(&self) -> Option<&SeatStatus> {
        let unready: Vec<String> = self.unready().iter().map(|seat| self.names().pod(*seat)).collect();
        let fails = |seat: &&SeatStatus| seat.reason == Reason::EtcdDoesNotStart.name();
        self.alive().filter(fails).find(|seat| unready.contains(&seat.name))
    }

    /// The wanted seats whose pods something keeps from running.
    fn obstructed(&self) -> impl Iterator<Item = (u32, &Obstacle)> {
        let unready = self.unready().into_iter();
        unready.filter_map(|seat| Some((seat, self.obstacles.get(&seat)?)))
    }

    /// The sentences of what Kubernetes does not do: run a pod, or evict one.
    pub(super) fn hindrances(&self) -> Vec<String> {
        let obstacles = self.obstructed().filter_map(|(seat, _)| self.seat_sentence(seat));
        let refusal = self
            .refusal
            .map(|refusal| format!("{}.", refusal.trim_end_matches('.')));
        obstacles.chain(refusal).collect()
    }

    /// The sentences of the seats that are not ready.
    pub(super) fn waiting_seats(&self) -> String {
        let unready = self.unready();
        let said: Vec<String> = unready.iter().filter_map(|seat| self.seat_sentence(*seat)).collect();
        if !said.is_empty() {
            return said.join(" ");
        }
        let names: Vec<String> = unready.iter().map(|seat| self.names().pod(*seat)).collect();
        match names.as_slice() {
            [] => "Every pod is ready.".to_owned(),
            [name] => format!("{name} is not ready."),
            _ => format!("{} are not ready.", names.join(", ")),
        }
    }

    /// The seats that miss the quorum, the sentences of the others, and the next command for a person.
    pub(super) fn lost_quorum(&self) -> String {
        let (lost, others): (Vec<&SeatStatus>, Vec<&SeatStatus>) =
            self.alive().partition(|seat| seat.quorum == Quorum::Lost);
        let names: Vec<&str> = lost.iter().map(|seat| seat.name.as_str()).collect();
        let voters = lost.iter().map(|seat| seat.voters).max().unwrap_or(0);
        // The sentence of one that is left has the command that fits how it stands.
        let first = lost.iter().min_by_key(|seat| seat.phase != SeatPhase::Voter);
        let own: String = first.iter().map(|seat| format!(" {}.", sentence(seat))).collect();
        // What an agent said before its pod stopped to run is of the past.
        let obstructed: Vec<String> = self.obstructed().map(|(seat, _)| self.names().pod(seat)).collect();
        let others = others.iter().filter(|seat| !obstructed.contains(&seat.name));
        let mut said: String = others.map(|seat| format!(" {}.", self.news(seat))).collect();
        for sentence in self.hindrances() {
            said += &format!(" {sentence}");
        }
        if self.plan.step == SizeStep::Rescue {
            return format!("{}{said}", self.plan.why);
        }
        let kubectl = self.kubectl();
        format!(
            "{} of {voters} voters answer without a quorum: {}. It is back as soon as enough of the others are: {kubectl} get pods --selector {}.{own}{said}",
            lost.len(),
            names.join(", "),
            muster_api::names::selector_text(&self.cluster.selector()),
        )
    }

    /// The sentence about a seat that is not ready: of Kubernetes, if that keeps its pod from running, else the agent's.
    pub(super) fn seat_sentence(&self, seat: u32) -> Option<String> {
        let pod = self.names().pod(seat);
        if let Some(obstacle) = self.obstacles.get(&seat).filter(|_| self.unready().contains(&seat)) {
            return Some(format!("{pod}: {}.", obstacle.clause));
        }
        self.status
            .seats
            .iter()
            .find(|entry| entry.name == pod)
            .map(|entry| self.news(entry))
    }

    /// A seat's own sentence, unless that is old.
    fn news(&self, seat: &SeatStatus) -> String {
        self.silence(seat).unwrap_or_else(|| sentence(seat))
    }
}

/// A seat's sentence, with the reason that its agent gives, which may be a word of another release.
fn sentence(seat: &SeatStatus) -> String {
    let reason = match seat.reason.as_str() {
        "" => String::new(),
        reason => format!(", {reason}"),
    };
    format!("{} ({}{reason}): {}", seat.name, seat.phase, seat.why)
}
