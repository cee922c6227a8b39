//! Tests of whom a cluster trusts, with real chains laid out as cert-manager's CA issuer writes them.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::tls::{RotationHold, TrustScope};
use muster_api::protocol::names::{Certificate, Names};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, Issuer, KeyPair,
    NameConstraints,
};

use super::Exposure;
use crate::pki::settings::TlsPlan;
use crate::pki::verify::{self, Maker};
use crate::pki::{
    Data, Issuance, PodTrust, Request, Secrets, SecretsPlan, Source, advance, key, later, short_names, take,
};

const DAY: Duration = Duration::from_secs(24 * 3600);

type Sources = BTreeMap<Certificate, Source>;

fn start() -> Timestamp {
    Timestamp::from_second(1_800_000_000).unwrap()
}

fn request() -> Request {
    Request::new(&Names::new("db"), "prod", "cluster.local", &TlsPlan::example())
}

#[derive(Clone)]
struct Ca {
    params: CertificateParams,
    key: String,
    own: String,
    /// What follows a leaf in `tls.crt`.
    chain: String,
    root: String,
}

fn lasting(mut params: CertificateParams, days: u32) -> CertificateParams {
    params.not_before = (SystemTime::from(start()) - DAY).into();
    params.not_after = (SystemTime::from(start()) + days * DAY).into();
    params
}

fn ca_params(name: &str, days: u32) -> CertificateParams {
    let mut params = lasting(CertificateParams::default(), days);
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

impl Ca {
    fn root(name: &str) -> Self {
        let (params, key) = (ca_params(name, 3650), KeyPair::generate().unwrap());
        let own = params.self_signed(&key).unwrap().pem();
        Self {
            params,
            key: key.serialize_pem(),
            root: own.clone(),
            own,
            chain: String::new(),
        }
    }

    fn sign(&self, params: &CertificateParams, key: &KeyPair) -> String {
        let issuer = Issuer::new(self.params.clone(), KeyPair::from_pem(&self.key).unwrap());
        params.signed_by(key, &issuer).unwrap().pem()
    }

    fn below_with(&self, params: CertificateParams, key: &KeyPair) -> Self {
        let own = self.sign(&params, key);
        let chain = format!("{own}{}", self.chain);
        Self {
            params,
            key: key.serialize_pem(),
            own,
            chain,
            root: self.root.clone(),
        }
    }

    fn below(&self, name: &str) -> Self {
        self.below_with(ca_params(name, 1000), &KeyPair::generate().unwrap())
    }

    fn issue(&self, request: &Request, certificate: Certificate) -> Source {
        let subject = request.subject(certificate);
        let mut params = lasting(
            CertificateParams::new(subject.names().into_iter().collect::<Vec<_>>()).unwrap(),
            90,
        );
        params
            .distinguished_name
            .push(DnType::CommonName, subject.common_name.unwrap_or("etcd".into()));
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth, ExtendedKeyUsagePurpose::ServerAuth];
        let key = KeyPair::generate().unwrap();
        let data = [
            (key::CERTIFICATE, self.sign(&params, &key) + &self.chain),
            (key::KEY, key.serialize_pem()),
            (key::TRUSTED, self.root.clone()),
        ];
        Source {
            name: certificate.folder().to_owned(),
            data: Some(data.map(|(key, text)| (key.to_owned(), text)).into()),
            issuance: Issuance::Done,
        }
    }

    fn sources(&self) -> Sources {
        Certificate::ALL
            .map(|which| (which, self.issue(&request(), which)))
            .into()
    }

    /// The same CA, whose Secrets have more CAs in `ca.crt`.
    fn listing(&self, other: &Self) -> Self {
        Self {
            root: format!("{}{}", self.root, other.own),
            ..self.clone()
        }
    }
}

/// A company's root with an intermediate for this cluster and one for another.
fn company() -> (Ca, Ca, Ca) {
    let root = Ca::root("company");
    (root.below("ours"), root.below("theirs"), root)
}

/// Whether the holder of `bundle` accepts the certificate in `shown`.
fn accepts(bundle: &str, shown: &Data, which: Certificate) -> bool {
    let (subject, trusted) = (request().subject(which), verify::authorities(bundle));
    verify::leaf(
        &shown[key::CERTIFICATE],
        &shown[key::KEY],
        &subject,
        &trusted,
        Maker::Other(start()),
    )
    .is_ok()
}

struct Cluster {
    request: Request,
    plan: SecretsPlan,
    now: Timestamp,
    /// The number of rolling restarts.
    restarts: usize,
}

impl Cluster {
    fn new(sources: &Sources) -> Self {
        Self::with(request(), sources)
    }

    fn with(request: Request, sources: &Sources) -> Self {
        let plan = take(&Secrets::default(), sources, &request, &PodTrust::Nothing, start());
        assert_eq!(plan.problem, None);
        Self {
            request,
            plan,
            now: start(),
            restarts: 0,
        }
    }

    /// A cluster from a release that trusted every CA in `ca.crt`.
    fn upgraded(sources: &Sources) -> Self {
        let mut old = request();
        old.trust = Some(TrustScope::Root);
        Self {
            request: request(),
            ..Self::with(old, sources)
        }
    }

    fn bundle(&self, which: Certificate) -> &str {
        &self.plan.secrets.certificates[&which][key::TRUSTED]
    }

    /// Checks the Secrets twice a day. Pods and clients that are one step behind must still be able to connect.
    fn run(&mut self, sources: &Sources, days: u32) {
        for _ in 0..2 * days {
            self.now = later(self.now, DAY / 2);
            let running = PodTrust::With(self.plan.trust.clone());
            let next = take(&self.plan.secrets, sources, &self.request, &running, self.now);
            assert_eq!((&next.stuck, &next.problem), (&vec![], &None));
            let (before, after) = (&self.plan.secrets.certificates, &next.secrets.certificates);
            for (one, other) in [(before, after), (after, before)] {
                for (checker, shown) in [
                    (Certificate::Peer, Certificate::Agent),
                    (Certificate::Server, Certificate::Client),
                    (Certificate::Client, Certificate::Server),
                ] {
                    if let (Some(checker), Some(data)) = (one.get(&checker), other.get(&shown)) {
                        assert!(
                            accepts(&checker[key::TRUSTED], data, shown),
                            "{shown:?} at {}",
                            self.now
                        );
                    }
                }
            }
            self.restarts += usize::from(next.trust != self.plan.trust);
            self.plan = next;
        }
    }

    /// Whether the pods accept a client of this CA. All their ports must agree.
    fn admits(&self, ca: &Ca) -> bool {
        let client = ca.issue(&request(), Certificate::Client).data.unwrap();
        let [server, peer, agent] = Certificate::MOUNTED.map(|which| self.bundle(which));
        assert!(server == peer && peer == agent);
        accepts(server, &client, Certificate::Client)
    }
}

#[test]
fn a_new_cluster_trusts_its_issuer_alone_and_its_clients_get_the_root() {
    let (ours, theirs, root) = company();
    let deep = theirs.below("deep");
    let leaf_only = Ca {
        chain: String::new(),
        ..ours.listing(&ours)
    };
    for issuer in [&ours, &deep, &leaf_only] {
        let sources = issuer.sources();
        let mut cluster = Cluster::new(&sources);
        let first = cluster.plan.secrets.clone();
        cluster.run(&sources, 2);
        assert_eq!(cluster.plan.secrets, first);
        assert_eq!(cluster.bundle(Certificate::Server), issuer.own);
        assert!(cluster.admits(issuer) && !cluster.admits(&theirs) && !cluster.admits(&root));
        assert!(cluster.bundle(Certificate::Client).contains(&root.own));
        assert_eq!((cluster.plan.exposure, cluster.plan.rotation), (None, None));
    }
}

#[test]
fn the_root_is_trusted_on_request_and_with_a_warning_for_a_migration() {
    let (ours, theirs, _) = company();
    for (trust, joins, admitted, exposure) in [
        (Some(TrustScope::Root), false, true, None),
        (None, true, true, Some(Exposure::Root)),
        (Some(TrustScope::Issuer), true, false, None),
    ] {
        let (mut asked, sources) = (request(), ours.sources());
        (asked.trust, asked.joins) = (trust, joins);
        let mut cluster = Cluster::with(asked, &sources);
        cluster.request.joins = false;
        cluster.run(&sources, 2);
        assert_eq!(
            (cluster.admits(&theirs), cluster.plan.exposure, cluster.restarts),
            (admitted, exposure, 0)
        );
    }
}

#[test]
fn an_upgrade_keeps_the_root_and_warns_until_the_spec_narrows_it() {
    let (ours, theirs, _) = company();
    for (issuer, restarts) in [(ours.clone(), 2), (ours.listing(&ours), 1)] {
        let sources = issuer.sources();
        let mut cluster = Cluster::upgraded(&sources);
        let before = cluster.plan.secrets.clone();
        cluster.run(&sources, 2);
        assert_eq!(
            (&cluster.plan.secrets, cluster.plan.exposure),
            (&before, Some(Exposure::Root))
        );
        cluster.request.trust = Some(TrustScope::Issuer);
        cluster.run(&sources, 1);
        assert!(
            cluster.admits(&theirs) && cluster.plan.rotation.is_some(),
            "clients get a day"
        );
        cluster.request.hold = Some(RotationHold::BeforeRetiring);
        cluster.run(&sources, 2);
        assert!(cluster.admits(&theirs));
        cluster.request.hold = None;
        cluster.run(&sources, 1);
        assert_eq!(
            (cluster.admits(&theirs), cluster.plan.exposure, cluster.restarts),
            (false, None, restarts)
        );
        cluster.request.trust = Some(TrustScope::Root);
        cluster.run(&sources, 2);
        assert!(cluster.admits(&theirs));
    }
}

#[test]
fn an_upgrade_during_a_rotation_replaces_no_further_pod() {
    let (ours, theirs, _) = company();
    let mut cluster = Cluster::upgraded(&Ca::root("former").sources());
    let sources = ours.sources();
    (cluster.request.trust, cluster.request.hold) = (Some(TrustScope::Root), Some(RotationHold::BeforeSigning));
    cluster.run(&sources, 1);
    cluster.request.trust = None;
    cluster.run(&sources, 1);
    assert_eq!((cluster.restarts, cluster.admits(&theirs)), (1, true));
}

#[test]
#[ignore = "make long-tests: a slow simulation"]
fn another_issuer_takes_over_without_an_outage_and_never_opens_the_root() {
    let (ours, theirs, root) = company();
    let same_key = root.below_with(ca_params("ours", 2000), &KeyPair::from_pem(&ours.key).unwrap());
    let elsewhere = Ca::root("other").below("ours");
    for next in [same_key, root.below("ours"), ours.below("deeper"), elsewhere] {
        let (mut cluster, sources) = (Cluster::new(&ours.sources()), next.sources());
        for _ in 0..4 {
            cluster.run(&sources, 1);
            assert!(!cluster.admits(&theirs));
            let served = &cluster.plan.secrets.certificates[&Certificate::Server][key::CERTIFICATE];
            let needed = if served.contains(&next.own) {
                &next.root
            } else {
                &root.own
            };
            assert!(
                cluster.bundle(Certificate::Client).contains(needed),
                "OpenSSL needs the root"
            );
        }
        assert_eq!((cluster.bundle(Certificate::Server), cluster.restarts), (&*next.own, 2));
        assert_eq!(verify::authorities(cluster.bundle(Certificate::Client)).len(), 2);
    }
}

#[test]
fn a_cluster_that_moves_from_the_root_to_an_intermediate_is_set_apart() {
    let (ours, theirs, root) = company();
    let mut cluster = Cluster::new(&root.sources());
    cluster.run(&ours.sources(), 3);
    assert!(cluster.admits(&ours) && !cluster.admits(&theirs));
}

#[test]
fn certificates_and_clients_may_have_different_issuers() {
    let (ours, theirs, root) = company();
    let (servers, clients, private) = (root.below("servers"), root.below("clients"), Ca::root("private"));
    let mut sources = ours.sources();
    sources.remove(&Certificate::Client);
    let mut with_server = |ca: &Ca| {
        sources.insert(Certificate::Server, ca.issue(&request(), Certificate::Server));
        Cluster::new(&sources)
    };
    let cluster = with_server(&servers.listing(&clients));
    assert_eq!(
        [&ours, &servers, &clients, &theirs].map(|ca| cluster.admits(ca)),
        [true, true, true, false]
    );
    assert_eq!(cluster.plan.exposure, None);
    let cluster = with_server(&servers.listing(&private));
    assert!(cluster.admits(&private) && !cluster.admits(&theirs));
    assert_eq!(cluster.plan.exposure, Some(Exposure::OtherRoot));
    // A root that signs a certificate itself has to be trusted.
    let cluster = with_server(&root);
    assert_eq!(
        (cluster.admits(&theirs), cluster.plan.exposure),
        (true, Some(Exposure::Root))
    );
}

#[test]
fn lost_secrets_come_back_with_the_anchors_that_the_pods_have() {
    let sources = company().0.sources();
    for cluster in [Cluster::new(&sources), Cluster::upgraded(&sources)] {
        for lost in [&Certificate::MOUNTED[..], &Certificate::ALL] {
            let mut found = cluster.plan.secrets.clone();
            found.certificates.retain(|which, _| !lost.contains(which));
            let running = PodTrust::With(cluster.plan.trust.clone());
            let next = take(&found, &sources, &request(), &running, start());
            assert_eq!((&next.trust, next.secrets.certificates.len()), (&cluster.plan.trust, 4));
        }
    }
}

#[test]
fn the_client_secret_keeps_the_ca_from_being_discarded_when_the_others_are_overwritten() {
    let made = |found: &Secrets, running| advance(found, &request(), &running, None, start()).unwrap();
    let [own, other] = [(); 2].map(|()| made(&Secrets::default(), PodTrust::Nothing));
    let mut found = own.secrets.clone();
    found.certificates.remove(&Certificate::Peer);
    for which in [Certificate::Server, Certificate::Agent] {
        found
            .certificates
            .insert(which, other.secrets.certificates[&which].clone());
    }
    let repaired = made(&found, PodTrust::With(own.trust.clone()));
    assert_eq!(repaired.secrets.authority, own.secrets.authority);
    assert_eq!((repaired.trust, repaired.stuck), (own.trust, vec![]));
}

#[test]
fn a_switch_to_the_operators_ca_does_not_take_the_root_from_the_client_secret() {
    let (ours, theirs, _) = company();
    let mut cluster = Cluster::new(&ours.sources());
    let running = PodTrust::With(cluster.plan.trust.clone());
    cluster.plan = advance(&cluster.plan.secrets, &request(), &running, None, start()).unwrap();
    assert!(cluster.admits(&ours) && !cluster.admits(&theirs));
    assert!(
        cluster.bundle(Certificate::Client).contains(&ours.root),
        "etcd still serves the old certificate"
    );
}

#[test]
fn certificates_expire_with_their_intermediate() {
    let brief = Ca::root("company").below_with(ca_params("ours", 30), &KeyPair::generate().unwrap());
    assert_eq!(Cluster::new(&brief.sources()).plan.end.at, later(start(), 30 * DAY));
}

#[test]
fn the_server_certificate_gains_the_short_names_without_a_restart() {
    let old = request().without_short_names();
    let first = advance(&Secrets::default(), &old, &PodTrust::Nothing, None, start()).unwrap();
    let running = PodTrust::With(first.trust.clone());
    let next = advance(&first.secrets, &request(), &running, None, start()).unwrap();
    let of = |plan: &SecretsPlan, which| plan.secrets.certificates[&which][key::CERTIFICATE].clone();
    let names = verify::names(&of(&next, Certificate::Server)).unwrap();
    for name in ["db-0.db-peer", "db-0.db-peer.prod", "db-8.db-peer.prod.svc"] {
        assert!(names.contains(name), "{name}");
    }
    assert_eq!(
        (of(&next, Certificate::Peer), &next.trust),
        (of(&first, Certificate::Peer), &first.trust)
    );
}

#[test]
fn short_names_are_given_up_only_if_the_issuer_has_never_granted_them() {
    let (ours, _, root) = company();
    let mut sources = ours.sources();
    let (granted, with) = (
        Cluster::new(&sources).plan.secrets,
        sources[&Certificate::Server].clone(),
    );
    let without = ours.issue(&request().without_short_names(), Certificate::Server);
    sources.insert(Certificate::Server, without.clone());
    let lacking = Cluster::new(&sources).plan.secrets;
    let mut params = ca_params("constrained", 1000);
    params.name_constraints = Some(NameConstraints {
        permitted_subtrees: Vec::new(),
        excluded_subtrees: vec![GeneralSubtree::DnsName("db-0.db-peer".into())],
    });
    let forbidden = root
        .below_with(params, &KeyPair::generate().unwrap())
        .issue(&request(), Certificate::Server);
    let refused = |own, issued, denied| short_names::are_refused(&request(), own, issued, denied, start());
    assert!(refused(&lacking, &without, true) && refused(&lacking, &forbidden, false));
    assert!(!refused(&lacking, &without, false) && !refused(&lacking, &with, true));
    assert!(!refused(&granted, &without, true));
}

#[test]
fn the_plan_shows_whose_anchors_admit_its_certificates_and_whether_the_server_has_a_name() {
    let (ours, theirs, root) = company();
    let [moved, sibling, left] = [ours, theirs, root].map(|ca| Cluster::new(&ca.sources()).plan);
    let admits = |one: &SecretsPlan, other: &SecretsPlan| other.issuers.iter().any(|id| one.anchors.contains(id));
    assert!(admits(&left, &moved));
    assert!(!admits(&moved, &left) && !admits(&sibling, &moved));
}
