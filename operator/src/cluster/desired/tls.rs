//! The switch of a cluster between plain text and TLS, while it runs. No client.
//!
//! ```text
//!   spec.tls         mode: Disabled ──▶ plaintextClients: Accepted ──▶ without it
//!   pods             plain          ──▶ both                       ──▶ TLS
//!   members' URLs    http, 2380     ──▶ https, 2385                ──▶ https, 2380
//! ```
//!
//! and back. Pods of the next kind are made only when the members are reached at a place where pods of both kinds listen.
//! So a step can be interrupted anywhere, all pods may end at once, and every two members can talk. Agents change the
//! URLs, at the operator's wish: an annotation of the StatefulSet. Until then the pods follow the spec in everything else.

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::birth::BirthRecord;
use muster_api::status::{EtcdClusterStatus, MemberStatus};
use muster_api::tls::{PlaintextClients, Tls};
use muster_api::transport::{PeerListener, Transport};
use muster_api::workload::{self, PEER_LISTENER};

use crate::cluster::observe::stateful_set::{last_applied_template, revision};
use crate::cluster::observe::{ObservedCluster, PodView};
use crate::cluster::spec::ValidSpec;
use crate::cluster::spec::invalid::{TransportSkip, UnknownTransport};
use crate::k8s::template;
use crate::pki::CertificateState;

#[cfg(test)]
mod tests;

/// The ways in which the members of a cluster's data may be reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MemberTransport {
    /// There is no data. Pods that are about to make some are of this kind, and others are to be.
    NoData(Transport),
    /// By pods of this kind.
    ByPods(Transport),
    /// By what the birth record says, or the members' URLs: no pod template does.
    ByRecord(Transport),
    /// There is data, and nothing says how its members are reached.
    Unknown,
}

impl Default for MemberTransport {
    /// A new cluster.
    fn default() -> Self {
        Self::NoData(Transport::Tls)
    }
}

impl MemberTransport {
    /// `former` is the revision of the pod template before somebody changed it. With `formed` there may be a cluster, and with
    /// `holds_data` there are signs of one.
    pub(crate) fn of(
        set: Option<&StatefulSet>,
        former: Option<&ControllerRevision>,
        record: Option<&ConfigMap>,
        members: &[MemberStatus],
        formed: bool,
        holds_data: bool,
    ) -> Self {
        let template = set.and_then(|set| last_applied_template(set, former));
        let present = template.map(|template| template::transport(&template));
        if !formed {
            return Self::NoData(present.unwrap_or(Transport::Tls));
        }
        let recorded = || Some(BirthRecord::from_data(record?.data.as_ref()?).ok()?.transport);
        let known = || recorded().or_else(|| of_members(members)).map(Self::ByRecord);
        let unsaid = if holds_data { Self::Unknown } else { Self::default() };
        present.map(Self::ByPods).or_else(known).unwrap_or(unsaid)
    }

    /// The field `spec.tls` of a cluster whose spec has none: a new one has TLS, and another stays as it is.
    ///
    /// # Errors
    /// Nothing says how that is.
    pub(crate) fn unnamed(self) -> Result<Option<Tls>, UnknownTransport> {
        let from = match self {
            Self::NoData(from) | Self::ByPods(from) | Self::ByRecord(from) => from,
            Self::Unknown => return Err(UnknownTransport),
        };
        Ok(from.has_tls().then(|| Tls {
            plaintext_clients: match from {
                Transport::Both => PlaintextClients::Accepted,
                Transport::Plain | Transport::Tls => PlaintextClients::Refused,
            },
            ..Tls::default()
        }))
    }

    /// True if pods that accept both have to be made again before any that follow them: their StatefulSet was deleted on the
    /// way to plain text, which needs certificates to its end.
    pub(crate) fn comes_before(self, wanted: Transport) -> bool {
        self == Self::ByRecord(Transport::Both) && !wanted.has_tls()
    }

    /// Refuses pods of a kind that cannot follow.
    ///
    /// # Errors
    /// There is a step in between, or certificates are needed that the spec does not ask for.
    pub(crate) fn check(self, wanted: Transport) -> Result<(), TransportSkip> {
        let (from, possible) = match self {
            Self::NoData(_) | Self::Unknown => return Ok(()),
            Self::ByPods(from) => (from, true),
            Self::ByRecord(from) => (from, wanted.has_tls() || !from.has_tls()),
        };
        if possible && from.on_the_way_to(wanted).is_some() {
            Ok(())
        } else {
            Err(TransportSkip { from })
        }
    }

    /// True if there are members, and none has ever used TLS.
    pub(crate) fn knows_no_tls(self) -> bool {
        matches!(self, Self::ByPods(Transport::Plain) | Self::ByRecord(Transport::Plain))
    }
}

/// The kind of pods that can reach members with these URLs.
fn of_members(members: &[MemberStatus]) -> Option<Transport> {
    let listeners = members.iter().map(|member| PeerListener::of_url(&member.peer_url));
    let listeners: Vec<PeerListener> = listeners.collect::<Option<_>>()?;
    let kinds = [Transport::Plain, Transport::Both, Transport::Tls];
    let fits = |kind: &Transport| listeners.iter().all(|listener| kind.listeners().contains(listener));
    kinds.into_iter().find(fits).filter(|_| !listeners.is_empty())
}

/// The annotation's text on a StatefulSet that was made again, over data whose members may have been moved.
const UNKNOWN: &str = "unknown";

/// The progress of a switch.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TransportPlan {
    /// The kind of pods to make now.
    pub(crate) pods: Transport,
    /// The annotation with the listener at which agents are to have their members reached. None if nobody has been moved
    /// since the pods are of this kind.
    pub(crate) listener: Option<String>,
    /// The sentence about what has to come before pods of the kind that is wanted.
    pub(crate) waits: Option<String>,
    /// The question for a newer member list that is to be on the StatefulSet.
    pub(crate) question: Option<String>,
    /// The kind of pods to note in the birth record, if it has another one.
    pub(crate) to_record: Option<Transport>,
}

/// The facts that a switch depends on, besides the observed objects.
pub(super) struct SwitchInput<'a> {
    pub(super) spec: &'a ValidSpec,
    pub(super) reached: MemberTransport,
    pub(super) certificates: Option<&'a CertificateState>,
}

/// Plans the next step of a switch.
pub(super) fn plan(
    input: &SwitchInput<'_>,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
) -> TransportPlan {
    let (before, set) = match (input.reached, &observed.set) {
        (MemberTransport::NoData(_) | MemberTransport::Unknown, _) => {
            return without_pods(input, observed, input.spec.transport);
        }
        (MemberTransport::ByPods(before), Some(set)) => (before, set),
        (MemberTransport::ByPods(from) | MemberTransport::ByRecord(from), _) => {
            return without_pods(input, observed, from);
        }
    };
    let scene = Switch {
        input,
        before,
        wanted: input.spec.transport,
        annotation: set.annotations().get(PEER_LISTENER),
        members: &published.members,
        asks_for_users: published.auth.as_ref().map(|auth| auth.enabled),
    };
    let question = workload::question_for(set);
    let asked = question.is_some() && workload::question(set) == question.as_deref();
    let waits = scene.waits(asked && published.members_confirmed == question);
    let pods = if waits.is_some() { before } else { scene.wanted };
    let present = revision(set);
    let current = |pod: &PodView| pod.ready && !pod.terminating && pod.revision.as_deref() == present;
    let serves = |seat| observed.pods.iter().any(|pod| pod.seat == seat && current(pod));
    let all_serve = present.is_some() && (0..workload::replicas(set)).all(serves);
    TransportPlan {
        pods,
        listener: scene.listener(all_serve),
        question: question.filter(|_| waits.is_some()),
        waits,
        to_record: to_record(observed, pods),
    }
}

/// The plan where no pod template says how members are reached: they may be as pods of the kind `from` are.
fn without_pods(input: &SwitchInput<'_>, observed: &ObservedCluster, from: Transport) -> TransportPlan {
    let wanted = input.spec.transport;
    let waits = awaits_certificates(input).filter(|_| !from.has_tls());
    let listens = |listener| wanted.listeners().contains(listener);
    let follows = waits.is_none() && from.listeners().iter().all(listens);
    let pods = if follows { wanted } else { from };
    let data = !matches!(input.reached, MemberTransport::NoData(_));
    TransportPlan {
        pods,
        listener: (data && from.has_tls()).then(|| UNKNOWN.to_owned()),
        waits,
        question: None,
        to_record: to_record(observed, pods),
    }
}

/// The sentence about certificates that pods cannot be made without.
fn awaits_certificates(input: &SwitchInput<'_>) -> Option<String> {
    let awaits = input.certificates.is_some_and(CertificateState::awaits_certificates);
    awaits.then(|| "The pods go on without TLS until there are certificates for them.".into())
}

/// A cluster whose pods are of one kind, or are becoming so, and the kind that is wanted.
struct Switch<'a> {
    input: &'a SwitchInput<'a>,
    before: Transport,
    wanted: Transport,
    /// The StatefulSet's text with the listener that agents have their members moved to.
    annotation: Option<&'a String>,
    members: &'a [MemberStatus],
    /// True if etcd's authentication is on; none if nobody has said it yet.
    asks_for_users: Option<bool>,
}

impl Switch<'_> {
    /// The listener that agents have their members moved to.
    fn named(&self) -> Option<PeerListener> {
        self.annotation?.parse().ok()
    }

    /// A member that is not reached at `listener` yet.
    fn behind(&self, listener: PeerListener) -> Option<&MemberStatus> {
        let of_seat = |member: &&MemberStatus| self.input.spec.names.seat_of_peer_url(&member.peer_url).is_some();
        let mut members = self.members.iter().filter(of_seat);
        members.find(|member| PeerListener::of_url(&member.peer_url) != Some(listener))
    }

    /// The sentence about what has to come before pods of the new kind. `confirmed` is true if the members are known as they
    /// were when the operator asked: what is published may be of any age.
    fn waits(&self, confirmed: bool) -> Option<String> {
        let way = self.before.on_the_way_to(self.wanted);
        let way = way.filter(|_| self.before != self.wanted)?;
        if !self.before.has_tls() {
            return awaits_certificates(self.input);
        }
        // Nobody was moved since the cluster used plain text alone: the first step can be taken back, quorum or not.
        if self.annotation.is_none() && way == PeerListener::Plain {
            return None;
        }
        if !self.wanted.has_tls() && self.asks_for_users != Some(false) {
            let next = match (self.asks_for_users, self.input.spec.auth) {
                (Some(_), None) => "set spec.auth to {enabled: false}, or turn it off with etcdctl",
                _ => "an agent is to say that it is",
            };
            return Some(format!(
                "etcd's authentication has to be off before agents lose the certificates that it knows them by: {next}."
            ));
        }
        if self.members.is_empty() {
            return Some("The pods are of the same kind as before until the members are known.".into());
        }
        let place = format!(
            "Members are to be reached {} at port {} before the next pods are made",
            match way {
                PeerListener::Plain => "in plain text",
                PeerListener::Transit | PeerListener::Tls => "over TLS",
            },
            way.port()
        );
        match self.behind(way) {
            Some(member) => Some(format!(
                "{place}; the next one is still reached at {}.",
                member.peer_url
            )),
            None if self.named().is_some_and(|named| named != way) => Some(format!(
                "{place}, and a move to another port has begun: it has to end before it is taken back. Members tell what it waits for."
            )),
            None => (!confirmed).then(|| format!("{place}, and an agent is to confirm that they are.")),
        }
    }

    /// The listener that the StatefulSet is to name. It changes only when all pods are of one kind and serve, since others may
    /// not be able to follow; and when every agent has followed the last wish, so that none that hears of wishes late
    /// carries out one that was withdrawn.
    fn listener(&self, all_serve: bool) -> Option<String> {
        // One that the pods lack, which somebody else has written, is followed by nobody.
        let named = self.named().filter(|named| self.before.listeners().contains(named));
        let is_followed = named.is_none_or(|named| self.behind(named).is_none());
        if !all_serve || self.members.is_empty() || !is_followed {
            return self.annotation.cloned();
        }
        let way = self.before.on_the_way_to(self.wanted)?;
        let is_usual = self.before != Transport::Both && way == self.before.at_rest() && self.behind(way).is_none();
        (!is_usual).then(|| way.to_string())
    }
}

fn to_record(observed: &ObservedCluster, pods: Transport) -> Option<Transport> {
    let record = observed.record.as_ref()?.data.as_ref()?;
    let recorded = BirthRecord::from_data(record).ok()?.transport;
    (recorded != pods).then_some(pods)
}
