//! Simulates TLS switches during which pods are replaced, all pods terminate at once, and the StatefulSet is deleted.

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSetStatus};
use k8s_openapi::apimachinery::pkg::runtime::RawExtension;
use kube::ResourceExt;
use muster_api::crd::auth::AuthStatus;
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::crd::status::Role;
use muster_api::crd::tls::{PlaintextClients, Tls};
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::names::Names;
use muster_api::protocol::workload::{AuthWish, CONFIRM_MEMBERS, PEER_LISTENER, POD_TEMPLATE};
use muster_api::values::id::HexId;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::json;

use super::*;
use crate::cluster::build::{self, birth_record};
use crate::cluster::desired::tests::{defaults, desired};
use crate::cluster::desired::{DesiredCluster, ExistingData, Prerequisites, ResolvedSpec};
use crate::cluster::observe::PodView;
use crate::cluster::plan::pod_template::Template;
use crate::cluster::plan::size::SizePlan;
use crate::k8s::template_digest;

const ID: HexId = HexId(7);
const KINDS: [Transport; 3] = [Transport::Plain, Transport::Both, Transport::Tls];

fn spec(wanted: Transport) -> EtcdClusterSpec {
    let tls = |plaintext_clients| Tls {
        plaintext_clients,
        ..Tls::default()
    };
    EtcdClusterSpec {
        tls: match wanted {
            Transport::Plain => None,
            Transport::Both => Some(tls(PlaintextClients::Accepted)),
            Transport::Tls => Some(tls(PlaintextClients::Refused)),
        },
        ..EtcdClusterSpec::of_size(3)
    }
}

fn cluster(wanted: Transport) -> DesiredCluster {
    let mut valid = desired("db", &spec(wanted)).unwrap();
    valid.spec.owner = Some(Default::default());
    valid
}

/// The desired state of a running cluster whose spec asks for `wanted`.
fn switched(
    wanted: Transport,
    certificates: Option<CertificateState>,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
) -> DesiredCluster {
    let existing = ExistingData {
        reached: reached(observed),
        ..ExistingData::default()
    };
    let resolved = ResolvedSpec {
        spec: cluster(wanted).spec,
        versions: Default::default(),
    };
    let prerequisites = Prerequisites {
        certificates,
        ..Prerequisites::default()
    };
    DesiredCluster::new(
        observed,
        published,
        &existing,
        resolved,
        prerequisites,
        defaults("agent"),
    )
}

fn noted() -> CertificateState {
    let text = "request authorities 2026-01-01T00:00:00Z 2026-01-01T00:00:00Z 2026-01-01T00:00:00Z";
    text.parse().unwrap()
}

/// The pod template that the operator builds for a transport.
fn template(kind: Transport) -> Template {
    let mut valid = cluster(kind);
    valid.trust = kind.has_tls().then(|| "authorities".into());
    build::template(&valid, "agent")
}

fn reached(observed: &ObservedCluster) -> MemberTransport {
    let ObservedCluster {
        set, revision, record, ..
    } = observed;
    MemberTransport::of(set.as_ref(), revision.as_ref(), record.as_ref(), &[], true, true)
}

/// A cluster of three members.
#[derive(Debug, Clone)]
struct World {
    wanted: Transport,
    template: Transport,
    set_exists: bool,
    /// The revision of the template. Pods of an earlier one are outdated.
    revision: u32,
    pods: [(Transport, u32); 3],
    urls: [PeerListener; 3],
    published: [PeerListener; 3],
    listener: Option<String>,
    recorded: Transport,
    /// The UID of the StatefulSet.
    uid: u32,
    question: Option<String>,
    confirmed: Option<String>,
}

impl World {
    fn at_rest(kind: Transport) -> Self {
        Self {
            wanted: kind,
            template: kind,
            set_exists: true,
            revision: 1,
            pods: [(kind, 1); 3],
            urls: [kind.at_rest(); 3],
            published: [kind.at_rest(); 3],
            listener: (kind == Transport::Both).then(|| PeerListener::Transit.to_string()),
            recorded: kind,
            uid: 0,
            question: None,
            confirmed: None,
        }
    }

    fn observed(&self) -> (ObservedCluster, EtcdClusterStatus) {
        let valid = cluster(self.template);
        let size = SizePlan::steady(3);
        let mut set = build::stateful_set(&valid, &size, template(self.template));
        set.status = Some(StatefulSetStatus {
            update_revision: Some(self.revision.to_string()),
            observed_generation: Some(self.revision.into()),
            ..StatefulSetStatus::default()
        });
        set.metadata.uid = Some(self.uid.to_string());
        set.metadata.generation = Some(self.revision.into());
        if let Some(question) = &self.question {
            set.annotations_mut().insert(CONFIRM_MEMBERS.into(), question.clone());
        }
        if let Some(listener) = &self.listener {
            set.annotations_mut().insert(PEER_LISTENER.into(), listener.clone());
        }
        let record = BirthRecord {
            transport: self.recorded,
            ..BirthRecord::formed("", ID)
        };
        let pods = (0..3).zip(self.pods).map(|(seat, (_, revision))| PodView {
            seat,
            ready: true,
            revision: Some(revision.to_string()),
            ..PodView::default()
        });
        let observed = ObservedCluster {
            cluster: EtcdCluster::new("db", spec(self.wanted)),
            set: self.set_exists.then_some(set),
            record: Some(birth_record::build(&valid, &record)),
            pods: pods.collect(),
            pvcs: Vec::new(),
            revision: None,
            obstacles: Default::default(),
            legacy_selector: false,
        };
        let members = (0..3).zip(self.published).map(|(seat, listener)| MemberStatus {
            id: HexId(seat.into()),
            name: format!("db-{seat}"),
            peer_url: Names::new("db").peer_url(listener, seat, "ns", "cluster.local"),
            role: Role::Voter,
            started: true,
        });
        let published = EtcdClusterStatus {
            cluster_id: Some(ID),
            members: members.collect(),
            members_confirmed: self.confirmed.clone(),
            auth: Some(AuthStatus {
                enabled: false,
                message: String::new(),
                users: None,
            }),
            ..EtcdClusterStatus::default()
        };
        (observed, published)
    }

    /// One reconciliation, which may be interrupted after the birth record.
    fn reconcile(&mut self, interrupted: bool) {
        let (observed, published) = self.observed();
        let reached = reached(&observed);
        let wanted = if reached.comes_before(self.wanted) {
            Transport::Both
        } else {
            self.wanted
        };
        if reached.check(wanted).is_err() {
            return;
        }
        let next = switched(wanted, wanted.has_tls().then(noted), &observed, &published).switch;
        self.recorded = next.to_record.unwrap_or(self.recorded);
        if interrupted {
            return;
        }
        self.uid += u32::from(!self.set_exists);
        self.set_exists = true;
        (self.listener, self.question) = (next.listener, next.question);
        if self.template != next.pods {
            self.template = next.pods;
            self.revision += 1;
        }
    }

    fn replace(&mut self, seat: usize) {
        if self.set_exists {
            self.pods[seat] = (self.template, self.revision);
        }
    }

    /// Simulates `note_own_url` of the agent.
    fn change_url(&mut self, seat: usize) {
        let (kind, _) = self.pods[seat];
        let named = self.listener.as_ref().and_then(|text| text.parse().ok());
        let named = named.filter(|listener| kind.listeners().contains(listener));
        self.urls[seat] = named.unwrap_or(self.urls[seat]);
    }

    /// Publishes a member list that was read after the operator's confirmation request.
    fn publish(&mut self) {
        self.published = self.urls;
        self.confirmed = self.question.clone().or(self.confirmed.take());
    }

    fn step(&mut self, step: u8) {
        let seat = usize::from(step / 16 % 3);
        match step % 16 {
            0..=3 => self.reconcile(false),
            4 => self.reconcile(true),
            5..=7 => self.replace(seat),
            8 => (0..3).for_each(|seat| self.replace(seat)),
            9..=11 => self.change_url(seat),
            12 => self.publish(),
            13 => self.published = self.urls,
            14 => self.wanted = KINDS[seat],
            _ => self.set_exists = false,
        }
    }

    /// Runs the operator, the rollout and the agents for enough rounds to converge.
    fn go_on(&mut self) {
        for _ in 0..8 {
            self.reconcile(false);
            (0..3).for_each(|seat| self.replace(seat));
            (0..3).for_each(|seat| self.change_url(seat));
            self.publish();
        }
    }

    /// Whether every member can reach every other.
    fn is_whole(&self) -> bool {
        let listens = |(pod, url): (&(Transport, u32), &PeerListener)| pod.0.listeners().contains(url);
        let all_have_certificates = self.pods.iter().all(|(kind, _)| kind.has_tls());
        let is_plain = |url: &PeerListener| *url == PeerListener::Plain;
        self.pods.iter().zip(&self.urls).all(listens) && (all_have_certificates || self.urls.iter().all(is_plain))
    }
}

#[test]
fn a_template_that_somebody_changed_says_nothing_about_the_members() {
    let (mut observed, _) = World::at_rest(Transport::Tls).observed();
    let set = observed.set.as_mut().unwrap();
    let note = template_digest::to_record(set).unwrap();
    set.annotations_mut().insert(POD_TEMPLATE.into(), note);
    let before = set.spec.as_ref().unwrap().template.clone();
    set.spec.as_mut().unwrap().template = template(Transport::Plain).pod;
    assert_eq!(reached(&observed), MemberTransport::ByRecord(Transport::Tls));
    observed.revision = Some(ControllerRevision {
        data: Some(RawExtension(json!({ "spec": { "template": before } }))),
        ..ControllerRevision::default()
    });
    assert_eq!(reached(&observed), MemberTransport::ByPods(Transport::Tls));
}

#[test]
fn pods_go_on_in_plain_text_until_there_are_certificates() {
    let (observed, published) = World::at_rest(Transport::Plain).observed();
    let switch = |trust: &str| {
        let noted = CertificateState {
            trust: trust.into(),
            ..noted()
        };
        let valid = switched(Transport::Both, Some(noted), &observed, &published);
        (valid.switch.pods, valid.switch.waits.is_some(), valid.trust)
    };
    assert_eq!(switch(CertificateState::AWAITED), (Transport::Plain, true, None));
    assert_eq!(switch("digest"), (Transport::Both, false, Some("digest".into())));
}

#[test]
fn without_a_template_the_record_says_how_members_are_reached_and_then_their_urls() {
    let (observed, published) = World::at_rest(Transport::Plain).observed();
    let by = |record: Option<&ConfigMap>, members: &[MemberStatus]| {
        MemberTransport::of(None, None, record, members, true, true)
    };
    let plain = MemberTransport::ByRecord(Transport::Plain);
    assert_eq!(by(observed.record.as_ref(), &[]), plain);
    assert_eq!(by(None, &published.members), plain);
    for kind in KINDS {
        let (_, published) = World::at_rest(kind).observed();
        assert_eq!(by(None, &published.members), MemberTransport::ByRecord(kind));
    }
    assert_eq!(by(None, &[]), MemberTransport::Unknown);
    assert_eq!(MemberTransport::Unknown.default_tls(), Err(Invalid::UnknownTransport));
    assert_eq!(
        MemberTransport::of(None, None, None, &[], true, false),
        MemberTransport::default(),
        "a new cluster"
    );
}

#[test]
fn a_cluster_that_is_about_to_be_founded_keeps_the_kind_of_its_pods() {
    let (observed, _) = World::at_rest(Transport::Plain).observed();
    let reached = |set| MemberTransport::of(set, None, None, &[], false, true).default_tls();
    assert_eq!(reached(observed.set.as_ref()), Ok(None));
    assert_eq!(reached(None), Ok(Some(Tls::default())));
}

/// The annotation was edited by hand.
#[test]
fn a_listener_that_no_pod_has_is_no_move_to_wait_for() {
    for (kind, listener) in [
        (Transport::Plain, PeerListener::Transit),
        (Transport::Plain, PeerListener::Tls),
        (Transport::Tls, PeerListener::Plain),
    ] {
        let mut world = World::at_rest(kind);
        world.listener = Some(listener.to_string());
        for wanted in [kind, Transport::Both, Transport::Tls, Transport::Both, Transport::Plain] {
            world.wanted = wanted;
            world.go_on();
            assert_eq!(world.urls, [wanted.at_rest(); 3], "{kind:?} to {wanted:?}, {listener}");
        }
    }
}

/// etcd could not identify agents that have no certificate.
#[test]
fn tls_stays_until_authentication_is_known_to_be_off() {
    let (observed, published) = World::at_rest(Transport::Both).observed();
    let wanted = |auth: Option<AuthStatus>| {
        let published = EtcdClusterStatus {
            auth,
            ..published.clone()
        };
        let valid = switched(Transport::Plain, None, &observed, &published);
        (valid.auth_wish, valid.switch.waits.unwrap_or_default())
    };
    let on = AuthStatus {
        enabled: true,
        message: String::new(),
        users: None,
    };
    for (known, next) in [
        (None, "an agent to confirm that it is disabled"),
        (Some(on), "set spec.auth"),
    ] {
        let (wish, waits) = wanted(known);
        // The operator does not disable authentication that a user has enabled.
        assert!(wish == AuthWish::Tell && waits.contains(next), "{waits}");
    }
    assert!(!wanted(published.auth.clone()).1.contains("authentication"));
}

proptest! {
    #![proptest_config(ProptestConfig {
        failure_persistence: None, cases: 1_000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default()
    })]

    #[test]
    #[ignore = "make long-tests: a slow search"]
    fn members_reach_each_other_at_every_moment_of_a_switch(
        kind in 0..3_usize,
        steps in proptest::collection::vec(any::<u8>(), 0..60),
    ) {
        let mut world = World::at_rest(KINDS[kind]);
        for step in steps {
            world.step(step);
            prop_assert!(world.is_whole(), "{world:?}");
        }
    }

    #[test]
    #[ignore = "make long-tests: a slow search"]
    fn a_switch_comes_to_its_end_whatever_has_happened(
        kind in 0..3_usize,
        steps in proptest::collection::vec(any::<u8>(), 0..60),
    ) {
        let mut world = World::at_rest(KINDS[kind]);
        steps.into_iter().for_each(|step| world.step(step));
        // This sequence is valid from every state. Without a StatefulSet it starts with the recorded transport.
        let first = if world.set_exists { world.wanted } else { world.recorded };
        for wanted in [first, Transport::Both, KINDS[kind]] {
            world.wanted = wanted;
            world.go_on();
        }
        prop_assert_eq!(world.urls, [KINDS[kind].at_rest(); 3]);
        prop_assert_eq!((world.template, world.recorded), (KINDS[kind], KINDS[kind]));
    }
}
