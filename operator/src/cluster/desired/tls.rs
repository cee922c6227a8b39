//! The switch of a running cluster between plain text and TLS, in either direction.
//!
//! ```text
//!   spec.tls    mode: Disabled ◀──▶ plaintextClients: Accepted ◀──▶ plaintextClients: Refused
//!   pods        Plain          ◀──▶ Both                       ◀──▶ Tls
//!   peer URLs   http, 2380     ◀──▶ https, 2385                ◀──▶ https, 2380
//! ```
//!
//! The pods get the next transport only when all peer URLs point to a listener that both the old and the new pods have.
//! So any two members can communicate even if a step is interrupted or all pods terminate at once. The agents update
//! the peer URLs to the listener that the operator names in an annotation of the StatefulSet. Until then, the pods
//! follow the spec in everything else.

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::crd::status::{EtcdClusterStatus, MemberStatus};
use muster_api::crd::tls::{PlaintextClients, Tls};
use muster_api::protocol::transport::{PeerListener, Transport};
use muster_api::protocol::workload::{self, PEER_LISTENER};

use crate::cluster::observe::birth_record::parsed;
use crate::cluster::observe::stateful_set::{last_applied_template, revision};
use crate::cluster::observe::{ObservedCluster, PodView};
use crate::cluster::spec::{Invalid, ValidSpec};
use crate::k8s::template;
use crate::pki::CertificateState;

#[cfg(test)]
mod tests;

/// The transport of a cluster's existing members, and where it is known from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MemberTransport {
    /// There is no data. Holds the transport of the pod template, or TLS if there is none.
    NoData(Transport),
    /// From the pod template.
    ByPods(Transport),
    /// From the birth record or the peer URLs, because there is no pod template.
    ByRecord(Transport),
    /// There is data, but its transport is unknown.
    Unknown,
}

impl Default for MemberTransport {
    /// A new cluster.
    fn default() -> Self {
        Self::NoData(Transport::Tls)
    }
}

impl MemberTransport {
    /// Determines the transport. `former` is the revision of the pod template before an edit by others. `formed` means
    /// that an etcd cluster may exist, and `holds_data` that there are signs of one.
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
        let recorded = || Some(parsed(record)?.transport);
        let known = || recorded().or_else(|| of_members(members)).map(Self::ByRecord);
        let unsaid = if holds_data { Self::Unknown } else { Self::default() };
        present.map(Self::ByPods).or_else(known).unwrap_or(unsaid)
    }

    /// The value for a spec that omits `spec.tls`: a new cluster gets TLS, and an existing one keeps its transport.
    ///
    /// # Errors
    /// The transport is unknown.
    pub(crate) fn default_tls(self) -> Result<Option<Tls>, Invalid> {
        let from = match self {
            Self::NoData(from) | Self::ByPods(from) | Self::ByRecord(from) => from,
            Self::Unknown => return Err(Invalid::UnknownTransport),
        };
        Ok(from.has_tls().then(|| Tls {
            plaintext_clients: match from {
                Transport::Both => PlaintextClients::Accepted,
                Transport::Plain | Transport::Tls => PlaintextClients::Refused,
            },
            ..Tls::default()
        }))
    }

    /// Whether pods with [`Transport::Both`] have to be recreated before `wanted` applies. That is so if the
    /// StatefulSet was deleted during a switch to plain text, which needs certificates until it is complete.
    pub(crate) fn comes_before(self, wanted: Transport) -> bool {
        self == Self::ByRecord(Transport::Both) && !wanted.has_tls()
    }

    /// Rejects a transport that cannot follow the present one.
    ///
    /// # Errors
    /// `wanted` skips a step, or the pods to recreate need certificates that the spec does not ask for.
    pub(crate) fn check(self, wanted: Transport) -> Result<(), Invalid> {
        let (from, possible) = match self {
            Self::NoData(_) | Self::Unknown => return Ok(()),
            Self::ByPods(from) => (from, true),
            Self::ByRecord(from) => (from, wanted.has_tls() || !from.has_tls()),
        };
        if possible && from.on_the_way_to(wanted).is_some() {
            Ok(())
        } else {
            Err(Invalid::Transport(from))
        }
    }

    /// Whether there are members, and they use plain text only.
    pub(crate) fn is_plaintext(self) -> bool {
        matches!(self, Self::ByPods(Transport::Plain) | Self::ByRecord(Transport::Plain))
    }
}

/// The first transport whose listeners cover the peer URLs of all members.
fn of_members(members: &[MemberStatus]) -> Option<Transport> {
    let listeners = members.iter().map(|member| PeerListener::of_url(&member.peer_url));
    let listeners: Vec<PeerListener> = listeners.collect::<Option<_>>()?;
    let kinds = [Transport::Plain, Transport::Both, Transport::Tls];
    let fits = |kind: &Transport| listeners.iter().all(|listener| kind.listeners().contains(listener));
    kinds.into_iter().find(fits).filter(|_| !listeners.is_empty())
}

/// The value of [`PEER_LISTENER`] on a recreated StatefulSet, whose members' peer URLs may have been changed.
const UNKNOWN: &str = "unknown";

/// The progress of a switch to or from TLS.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TransportPlan {
    /// The transport of the pods that are created now.
    pub(crate) pods: Transport,
    /// The value of [`PEER_LISTENER`]: the listener that the agents are to point their peer URLs to. `None` if the URLs
    /// are the usual ones for the pods' transport.
    pub(crate) listener: Option<String>,
    /// The status message about what has to happen before the pods get the transport in the spec.
    pub(crate) waits: Option<String>,
    /// The value of [`workload::CONFIRM_MEMBERS`], which asks the leader's agent for a fresh member list.
    pub(crate) question: Option<String>,
    /// The transport to write to the birth record, if that has another one.
    pub(crate) to_record: Option<Transport>,
}

/// The facts that a switch depends on, besides the observed objects.
pub(super) struct SwitchInput<'a> {
    pub(super) spec: &'a ValidSpec,
    pub(super) reached: MemberTransport,
    /// Whether the agents can log in with root's password.
    pub(super) has_password: bool,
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
        auth_enabled: published.auth.as_ref().map(|auth| auth.enabled),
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

/// The plan without data or without a pod template. `from` is the transport that the members are assumed to use.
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

/// The status message while the pods wait for their certificates.
fn awaits_certificates(input: &SwitchInput<'_>) -> Option<String> {
    let awaits = input.certificates.is_some_and(CertificateState::awaits_certificates);
    awaits.then(|| "The pods keep running without TLS until their certificates are issued.".into())
}

/// A switch from `before`, the transport of the pod template, to `wanted`.
struct Switch<'a> {
    input: &'a SwitchInput<'a>,
    before: Transport,
    wanted: Transport,
    /// The present value of [`PEER_LISTENER`].
    annotation: Option<&'a String>,
    members: &'a [MemberStatus],
    /// Whether etcd's authentication is enabled; `None` until an agent reports it.
    auth_enabled: Option<bool>,
}

impl Switch<'_> {
    /// The listener in the annotation.
    fn named(&self) -> Option<PeerListener> {
        self.annotation?.parse().ok()
    }

    /// A seat's member whose peer URL does not point to `listener` yet.
    fn behind(&self, listener: PeerListener) -> Option<&MemberStatus> {
        let of_seat = |member: &&MemberStatus| self.input.spec.names.seat_of_peer_url(&member.peer_url).is_some();
        let mut members = self.members.iter().filter(of_seat);
        members.find(|member| PeerListener::of_url(&member.peer_url) != Some(listener))
    }

    /// The status message about what has to happen before the pods get the new transport. The published members may be
    /// stale; `confirmed` means that they were read after the operator's request.
    fn waits(&self, confirmed: bool) -> Option<String> {
        let way = self.before.on_the_way_to(self.wanted);
        let way = way.filter(|_| self.before != self.wanted)?;
        if !self.before.has_tls() {
            return awaits_certificates(self.input);
        }
        // No peer URL has changed since the cluster used plain text only, so undoing the first step needs no quorum.
        if self.annotation.is_none() && way == PeerListener::Plain {
            return None;
        }
        if !self.wanted.has_tls() && self.auth_enabled != Some(false) && !self.input.has_password {
            let next = match (self.auth_enabled, self.input.spec.auth) {
                (Some(_), None) => "set spec.auth.enabled to true to give them the root password, or to false",
                (_, Some(true)) => "they get the root password first",
                _ => "waiting for an agent to confirm that it is disabled",
            };
            return Some(format!(
                "Without TLS, etcd's authentication would lock the agents out: {next}."
            ));
        }
        if self.members.is_empty() {
            return Some("The pods keep their TLS settings until the member list is known.".into());
        }
        let place = format!(
            "Peer URLs must use {} on port {} before the pods are updated",
            match way {
                PeerListener::Plain => "plain text",
                PeerListener::Transit | PeerListener::Tls => "TLS",
            },
            way.port()
        );
        match self.behind(way) {
            Some(member) => Some(format!(
                "{place}; the next member to switch still uses {}.",
                member.peer_url
            )),
            None if self.named().is_some_and(|named| named != way) => Some(format!(
                "{place}, but a switch to another port must finish before it can be reverted. See status.seats for \
                 its progress."
            )),
            None => (!confirmed).then(|| format!("{place}; waiting for an agent to confirm that they do.")),
        }
    }

    /// The next value of [`PEER_LISTENER`]. It changes only when all pods are up to date and ready, since others may
    /// lack the listener. All agents must also have applied the previous value, or one that sees it late could apply it
    /// after it was withdrawn.
    fn listener(&self, all_serve: bool) -> Option<String> {
        // The agents ignore a listener that the pods lack. Only an edit by others can name one.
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
    let recorded = parsed(observed.record.as_ref())?.transport;
    (recorded != pods).then_some(pods)
}
