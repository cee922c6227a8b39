//! Users' certificates through renewals and a CA rotation, and at the agents' ports.

use std::io::Cursor;
use std::sync::Arc;

use muster_api::Names;
use muster_http::credentials::{client_config_of, server_config};
use rustls::{ClientConnection, ServerConnection};

use super::*;
use crate::pki::settings::TlsPlan;
use crate::pki::{PodTrust, SecretsPlan, advance};

const DAY: Duration = Duration::from_secs(24 * 3600);
const SHOP: Wanted<'static> = Wanted {
    common_name: Some("Zoë, \"y\""),
    life: Duration::from_secs(365 * 24 * 3600),
};
const NAMELESS: Wanted<'static> = Wanted {
    common_name: None,
    ..SHOP
};

fn request() -> Request {
    Request::new(&Names::new("db"), "ns", "cluster.local", &TlsPlan::example())
}

/// The cluster's Secrets at one time.
struct Stage {
    plan: SecretsPlan,
    now: Timestamp,
}

impl Stage {
    fn first() -> Self {
        let now = Timestamp::now();
        let plan = advance(&Secrets::default(), &request(), &PodTrust::Nothing, None, now).unwrap();
        Self { plan, now }
    }

    /// The next step of a rotation, 2 days later.
    fn next(&self) -> Self {
        let (now, pods) = (later(self.now, DAY * 2), PodTrust::With(self.plan.trust.clone()));
        let plan = advance(&self.plan.secrets, &request(), &pods, Some("now"), now).unwrap();
        Self { plan, now }
    }

    fn trust(&self) -> UserTrust {
        UserTrust::read(&self.plan.secrets, &request(), &self.plan.trust, self.now).unwrap()
    }

    fn issue(&self, wanted: Wanted<'_>) -> Data {
        let (certificate, key) = self
            .trust()
            .renew(&Data::new(), wanted, self.now)
            .unwrap()
            .pair
            .unwrap();
        [(key::CERTIFICATE.into(), certificate), (key::KEY.into(), key)].into()
    }
}

#[test]
fn a_certificate_is_reissued_when_it_is_due_or_no_longer_fits() {
    let stage = Stage::first();
    let (trust, present) = (stage.trust(), stage.issue(SHOP));
    let reissues = |wanted, days| {
        let renewal = trust.renew(&present, wanted, later(stage.now, DAY * days)).unwrap();
        renewal.pair.is_some()
    };
    assert!(!reissues(SHOP, 0) && !reissues(SHOP, 243));
    assert!(reissues(SHOP, 244));
    assert!(reissues(NAMELESS, 0));
    assert!(reissues(Wanted { life: DAY, ..SHOP }, 0));
}

#[test]
fn a_user_trusts_the_new_ca_first_and_gets_its_certificate_before_the_old_ca_is_retired() {
    let first = Stage::first();
    let present = first.issue(SHOP);
    let trusting = first.next();
    let signing = trusting.next();
    let retired = signing.next();
    let seen = |stage: &Stage, present: &Data| {
        let trust = stage.trust();
        let reissued = trust.renew(present, SHOP, stage.now).unwrap().pair.is_some();
        (verify::authorities(&trust.bundle).len(), reissued)
    };
    assert_eq!(seen(&trusting, &present), (2, false));
    assert_eq!(seen(&signing, &present), (2, true));
    assert_eq!(seen(&retired, &signing.issue(SHOP)), (1, false));
    let digests = [&first, &trusting, &signing, &retired].map(|stage| stage.trust().digest());
    assert_eq!(BTreeSet::from(digests).len(), 4);
}

#[test]
fn an_issued_certificate_of_a_new_ca_waits_for_the_cluster_and_one_of_the_old_ca_is_reissued() {
    let first = Stage::first();
    let trusting = first.next();
    let signing = trusting.next();
    let (old, new) = (first.issue(SHOP), signing.issue(SHOP));
    let takes = |stage: &Stage, present: &Data| stage.trust().adopt(present, Some(&new), SHOP, signing.now);
    for stage in [&first, &trusting] {
        let renewal = takes(stage, &old);
        assert!(renewal.pair.is_none() && renewal.problem.is_none());
    }
    assert!(takes(&first, &Data::new()).problem.unwrap().contains("does not trust"));
    assert!(takes(&trusting, &Data::new()).pair.is_some() && takes(&signing, &old).pair.is_some());
    let behind = |stage: &Stage, issued: &Data| stage.trust().is_left_behind(issued, SHOP, signing.now);
    assert!(behind(&signing, &old) && behind(&signing.next(), &old));
    assert!(!behind(&trusting, &old) && !behind(&trusting, &new) && !behind(&signing, &new));
}

#[test]
fn an_issued_certificate_with_another_common_name_is_not_taken() {
    let stage = Stage::first();
    let renewal = stage
        .trust()
        .adopt(&Data::new(), Some(&stage.issue(SHOP)), NAMELESS, stage.now);
    assert!(renewal.pair.is_none() && renewal.problem.unwrap().contains("common name"));
}

#[test]
fn secrets_that_changed_since_their_check_sign_nothing() {
    let (mut stage, stranger) = (Stage::first(), Stage::first());
    assert!(UserTrust::read(&stranger.plan.secrets, &request(), &stage.plan.trust, stage.now).is_none());
    stage.plan.secrets.authority = stranger.plan.secrets.authority;
    assert!(!stage.trust().can_sign());
}

#[test]
fn the_agents_ports_accept_the_clusters_own_certificates_and_no_users() {
    muster_http::crypto::install();
    let stage = Stage::first();
    let own = &stage.plan.secrets.certificates;
    let folder = std::env::temp_dir().join(format!("muster-user-ports-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    for (file, text) in &own[&Certificate::Peer] {
        std::fs::write(folder.join(file), text).unwrap();
    }
    let config = Arc::new(server_config(&folder).unwrap());
    std::fs::remove_dir_all(&folder).unwrap();
    let accepts = |data: &Data| {
        let (certificate, key) = (data[key::CERTIFICATE].as_bytes(), data[key::KEY].as_bytes());
        let client = client_config_of(stage.trust().bundle.as_bytes(), certificate, key).unwrap();
        let mut client = ClientConnection::new(client.into(), "db.ns.svc".try_into().unwrap()).unwrap();
        let mut server = ServerConnection::new(config.clone()).unwrap();
        while server.is_handshaking() {
            let (mut sent, mut answer) = (Vec::new(), Vec::new());
            assert!(client.write_tls(&mut sent).unwrap() > 0);
            server.read_tls(&mut sent.as_slice()).unwrap();
            if server.process_new_packets().is_err() {
                return false;
            }
            server.write_tls(&mut answer).unwrap();
            let mut answer = Cursor::new(answer);
            while answer.position() < answer.get_ref().len() as u64 {
                client.read_tls(&mut answer).unwrap();
                client.process_new_packets().unwrap();
            }
        }
        true
    };
    assert!(accepts(&own[&Certificate::Agent]) && accepts(&own[&Certificate::Client]));
    assert!(!accepts(&stage.issue(SHOP)) && !accepts(&stage.issue(NAMELESS)));
}
