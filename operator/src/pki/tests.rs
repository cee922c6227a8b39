//! Tests of a cluster's TLS Secrets over its lifetime, with real keys.

use std::time::Duration;

use muster_api::protocol::names::Names;
use muster_api::protocol::workload::certificates_end;

use super::*;
use crate::pki::settings::TlsPlan;

const DAY: Duration = Duration::from_secs(24 * 3600);

fn request(hosts: &[&str]) -> Request {
    let plan = TlsPlan {
        hosts: hosts.iter().map(ToString::to_string).collect(),
        addresses: vec!["192.0.2.7".parse().unwrap()],
        ..TlsPlan::example()
    };
    Request::new(&Names::new("db"), "prod", "cluster.local", &plan)
}

fn now() -> Timestamp {
    Timestamp::from_second(1_800_000_000).unwrap()
}

fn made() -> SecretsPlan {
    advance(&Secrets::default(), &request(&[]), &PodTrust::Nothing, None, now()).unwrap()
}

/// The certificates that differ between the two sets of Secrets.
fn changed(before: &Secrets, after: &Secrets) -> Vec<Certificate> {
    let differs = |certificate: &Certificate| {
        let of = |secrets: &Secrets| secrets.certificates.get(certificate)?.get(key::CERTIFICATE).cloned();
        of(before) != of(after)
    };
    Certificate::ALL.into_iter().filter(differs).collect()
}

#[test]
fn a_new_cluster_has_an_authority_and_four_certificates_and_then_nothing_changes() {
    let first = made();
    assert_eq!(first.secrets.certificates.len(), 4);
    assert_eq!(first.next_check, later(now(), 60 * DAY));
    let (at, warning) = (later(now(), 90 * DAY), later(now(), 75 * DAY));
    assert_eq!(first.end, Expiry { at, warning });
    let running = PodTrust::With(first.trust.clone());
    let second = advance(&first.secrets, &request(&[]), &running, None, now()).unwrap();
    assert_eq!((second.secrets, second.trust), (first.secrets, first.trust));
}

/// The keys determine the cost of a handshake: P-384 signatures take 10 times as long.
#[test]
fn every_key_is_of_the_curve_that_is_cheap_everywhere() {
    let Secrets {
        authority,
        certificates,
    } = made().secrets;
    for data in authority.iter().chain(certificates.values()) {
        let made = rcgen::KeyPair::from_pem(&data[key::KEY]).unwrap();
        assert_eq!(made.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256);
    }
}

#[test]
fn the_certificate_of_a_server_alone_is_made_again_for_another_name() {
    let first = made();
    let running = PodTrust::With(first.trust.clone());
    let more = request(&["etcd.example.com", "*.example.org"]);
    let second = advance(&first.secrets, &more, &running, None, now()).unwrap();
    assert_eq!(changed(&first.secrets, &second.secrets), [Certificate::Server]);
    let third = advance(&second.secrets, &more, &running, None, now()).unwrap();
    assert_eq!(third.secrets, second.secrets);
}

#[test]
fn what_somebody_deletes_or_swaps_is_made_again() {
    let first = made();
    let running = PodTrust::With(first.trust.clone());
    let again = |change: &dyn Fn(&mut Secrets)| {
        let mut found = first.secrets.clone();
        change(&mut found);
        let after = advance(&found, &request(&[]), &running, None, now()).unwrap();
        assert_eq!(after.trust, first.trust);
        changed(&first.secrets, &after.secrets)
    };
    let peer = |secrets: &mut Secrets| {
        secrets.certificates.remove(&Certificate::Peer);
    };
    assert_eq!(again(&peer), [Certificate::Peer]);
    // The client certificate in the agent's Secret.
    let swapped = |secrets: &mut Secrets| {
        let client = secrets.certificates[&Certificate::Client].clone();
        secrets.certificates.insert(Certificate::Agent, client);
    };
    assert_eq!(again(&swapped), [Certificate::Agent]);
    let broken = |secrets: &mut Secrets| {
        let data = secrets.certificates.get_mut(&Certificate::Server).unwrap();
        data.insert(key::KEY.into(), "nonsense".into());
    };
    assert_eq!(again(&broken), [Certificate::Server]);
    let everything = |secrets: &mut Secrets| secrets.certificates.clear();
    assert_eq!(again(&everything), Certificate::ALL);
}

/// Replaces pods and advances time until the CAs are stable. Returns the Secrets, and the digest of each CA bundle that
/// was trusted along the way.
fn settle(mut found: Secrets, wish: Option<&str>) -> (Secrets, Vec<String>) {
    let (mut trusts, mut time) = (Vec::<String>::new(), now());
    loop {
        let running = trusts
            .last()
            .map_or(PodTrust::Unknown, |trust| PodTrust::With(trust.clone()));
        let next = advance(&found, &request(&[]), &running, wish, time).unwrap();
        assert_eq!(next.stuck, []);
        found = next.secrets;
        // Kubernetes rejects a `kubernetes.io/tls` Secret without these keys.
        for data in found.certificates.values().chain(&found.authority) {
            assert!(data.contains_key(key::CERTIFICATE) && data.contains_key(key::KEY));
        }
        if trusts.last() != Some(&next.trust) {
            trusts.push(next.trust);
        } else if next.next_check > later(time, 2 * DAY) {
            return (found, trusts);
        } else {
            time = next.next_check;
        }
    }
}

#[test]
fn another_authority_comes_by_wish_or_when_somebody_deletes_or_replaces_the_present_one() {
    let first = made();
    let wished = settle(first.secrets.clone(), Some("today"));
    let mut lost = first.secrets.clone();
    lost.authority = None;
    let mut replaced = first.secrets.clone();
    let other = made().secrets.authority.unwrap();
    replaced.authority = Some(other.clone());
    for (secrets, trusts) in [wished, settle(lost, None), settle(replaced, None)] {
        // First both CAs, then only the new one.
        assert_eq!(
            trusts.iter().filter(|trust| **trust != first.trust).count(),
            2,
            "{trusts:?}"
        );
        assert_eq!(changed(&first.secrets, &secrets), Certificate::ALL);
        let authority = secrets.authority.unwrap();
        assert_eq!(verify::authorities(&authority[key::TRUSTED]).len(), 1);
        assert_ne!(authority[key::CERTIFICATE], other[key::CERTIFICATE]);
        // A server-side apply does not remove a key that was there when the Secret was created.
        assert_eq!(
            (&*authority[key::NEXT_CERTIFICATE], &*authority[key::NEXT_KEY]),
            ("", "")
        );
    }
}

#[test]
fn a_certificate_with_others_behind_it_is_none_of_the_operators() {
    let first = made();
    let mut found = first.secrets.clone();
    let data = found.certificates.get_mut(&Certificate::Server).unwrap();
    let chain = data[key::CERTIFICATE].repeat(2);
    data.insert(key::CERTIFICATE.into(), chain);
    let after = advance(&found, &request(&[]), &PodTrust::With(first.trust), None, now()).unwrap();
    assert_eq!(changed(&first.secrets, &after.secrets), [Certificate::Server]);
}

#[test]
fn names_that_few_clients_accept_are_signed_once() {
    let plan = TlsPlan {
        hosts: vec!["*.internal".into(), "10".into()],
        addresses: vec!["2001:db8::1".parse().unwrap()],
        ..TlsPlan::example()
    };
    let request = Request::new(&Names::new("db"), "2024", "cluster.local", &plan);
    let first = advance(&Secrets::default(), &request, &PodTrust::Nothing, None, now()).unwrap();
    let second = advance(&first.secrets, &request, &PodTrust::With(first.trust), None, now()).unwrap();
    assert_eq!((second.next_check, second.secrets), (first.next_check, first.secrets));
}

#[test]
fn certificates_of_a_clock_that_was_ahead_are_made_again() {
    let ahead = later(now(), DAY / 2);
    let first = advance(&Secrets::default(), &request(&[]), &PodTrust::Nothing, None, ahead).unwrap();
    let running = PodTrust::With(first.trust.clone());
    let second = advance(&first.secrets, &request(&[]), &running, None, now()).unwrap();
    assert_eq!(changed(&first.secrets, &second.secrets), Certificate::ALL);
}

#[test]
fn a_note_that_says_nothing_new_keeps_its_next_look() {
    let noted = |trust: &str, minutes: u64| CertificateState {
        request: "a".into(),
        trust: trust.into(),
        next_check: later(now(), Duration::from_secs(60 * minutes)),
        ..format!("a b {0} {0} {0}", now()).parse().unwrap()
    };
    assert_eq!(noted("b", 5).after(Some(noted("b", 1)), now()), noted("b", 1));
    assert_eq!(noted("b", 5).after(Some(noted("b", 0)), now()), noted("b", 5));
    assert_eq!(noted("b", 1).after(Some(noted("b", 5)), now()), noted("b", 1));
    assert_eq!(noted("b", 5).after(Some(noted("c", 1)), now()), noted("b", 5));
}

#[test]
fn a_note_is_read_as_it_was_written() {
    let noted = CertificateState {
        request: "a".into(),
        trust: "b".into(),
        next_check: now(),
        end: Expiry {
            at: later(now(), 2 * DAY),
            warning: later(now(), DAY),
        },
        stuck: vec![Certificate::Peer, Certificate::Client],
        problem: Some("Secret a is not there; Secret b | c".into()),
        rotation: Some("held-sign@2027-01-16T08:00:00Z".parse().unwrap()),
        exposure: Some(Exposure::Root),
        issuers: vec!["c".into(), "d".into()],
    };
    // `certificates_end` reads the expiry from the same annotation.
    let mut set = StatefulSet::default();
    set.annotations_mut().insert(CERTIFICATES.into(), noted.to_string());
    assert_eq!(certificates_end(&set), Some(noted.end.at));
    assert_eq!(noted.to_string().parse(), Ok(noted));
    for text in [
        "",
        "a b",
        "a b soon",
        "a b 2027-01-15T08:00:00Z",
        "a b 2027-01-15T08:00:00Z 2027-01-15T08:00:00Z 2027-01-15T08:00:00Z moon",
    ] {
        assert_eq!(text.parse::<CertificateState>(), Err(()), "{text}");
    }
}

/// External Secrets, signed by a new CA of this name.
fn brought(authority: &str) -> BTreeMap<Certificate, Source> {
    let signer = issue::authority(authority, now()).unwrap();
    let sources = Certificate::MOUNTED.map(|certificate| {
        let subject = request(&[]).subject(certificate);
        let made = issue::certificate(&subject, 90 * DAY, authority, &signer.key, now()).unwrap();
        let data = [
            (key::CERTIFICATE, made.certificate),
            (key::KEY, made.key),
            (key::TRUSTED, signer.certificate.clone()),
        ];
        let source = Source {
            name: certificate.folder().to_owned(),
            data: Some(data.map(|(key, text)| (key.to_owned(), text)).into()),
            issuance: Issuance::Done,
        };
        (certificate, source)
    });
    sources.into()
}

/// Adopts external certificates for a simulated week, replacing pods whenever needed. Returns the Secrets, and the
/// digest of each CA bundle that was trusted along the way.
fn taken(mut found: Secrets, sources: &BTreeMap<Certificate, Source>, trust: &str) -> (Secrets, Vec<String>) {
    let (mut trusts, mut time) = (vec![trust.to_owned()], now());
    while time < later(now(), 7 * DAY) {
        let running = PodTrust::With(trusts.last().unwrap().clone());
        let next = take(&found, sources, &request(&[]), &running, time);
        assert_eq!((next.stuck, next.problem), (vec![], None));
        found = next.secrets;
        if trusts.last() != Some(&next.trust) {
            trusts.push(next.trust);
        }
        time = next.next_check;
    }
    (found, trusts)
}

#[test]
fn certificates_of_others_take_the_place_of_the_operators_and_make_room_for_them_again() {
    let first = made();
    let sources = brought("company");
    let (found, trusts) = taken(first.secrets.clone(), &sources, &first.trust);
    assert_eq!(
        trusts.len(),
        3,
        "both authorities, and then the new one alone: {trusts:?}"
    );
    // The client certificate has no external source, but its Secret still gets the current CA bundle.
    let clients = &found.certificates[&Certificate::Client];
    assert_eq!(
        clients[key::TRUSTED],
        found.certificates[&Certificate::Server][key::TRUSTED]
    );
    for (certificate, source) in &sources {
        let (data, source) = (&found.certificates[certificate], source.data.as_ref().unwrap());
        assert!(
            [key::CERTIFICATE, key::KEY]
                .iter()
                .all(|key| data[*key] == source[*key])
        );
        assert_eq!(verify::authorities(&data[key::TRUSTED]).len(), 1);
    }
    // The old CA is no longer trusted. With its key, it would sign again after a switch back.
    assert_eq!(found.authority.as_ref().unwrap()[key::KEY], "");
    let (again, _) = settle(found, None);
    assert_eq!(again.certificates.len(), 4);
    assert!(!again.authority.unwrap()[key::KEY].is_empty());
}

#[test]
fn more_authorities_than_can_be_trusted_together_are_refused_and_nobody_is_forgotten() {
    let good = brought("company");
    let first = take(&Secrets::default(), &good, &request(&[]), &PodTrust::Nothing, now());
    let mut crowd = good.clone();
    for (certificate, source) in &mut crowd {
        let others = (0..8).map(|n| {
            issue::authority(&format!("{certificate:?} {n}"), now())
                .unwrap()
                .certificate
        });
        let data = source.data.as_mut().unwrap();
        let all: String = others.chain([data[key::TRUSTED].clone()]).collect();
        data.insert(key::TRUSTED.into(), all);
    }
    for running in [PodTrust::With(first.trust.clone()), PodTrust::Nothing] {
        let next = take(&first.secrets, &crowd, &request(&[]), &running, now());
        assert_eq!(next.trust, first.trust);
        assert!(next.problem.unwrap().contains("more than the maximum"), "{running:?}");
    }
}

#[test]
fn a_new_cluster_takes_what_is_there_at_once_and_says_what_is_not() {
    let mut sources = brought("company");
    let take = |sources: &_| take(&Secrets::default(), sources, &request(&[]), &PodTrust::Nothing, now());
    let all = take(&sources);
    assert_eq!((all.secrets.certificates.len(), all.problem), (3, None));
    // So does a cluster whose pods already mount them.
    let stuck = |running| super::take(&Secrets::default(), &sources, &request(&[]), &running, now()).stuck;
    assert_eq!((stuck(PodTrust::Sources).len(), stuck(PodTrust::Unknown).len()), (0, 3));
    sources.get_mut(&Certificate::Peer).unwrap().data = None;
    let some = take(&sources);
    assert!(!some.secrets.certificates.contains_key(&Certificate::Peer));
    assert_eq!(some.problem.unwrap(), "Secret peer does not exist");
}

#[test]
fn what_cannot_be_used_is_told_with_its_flaw_and_what_was_taken_stays() {
    let good = brought("company");
    let first = take(&Secrets::default(), &good, &request(&[]), &PodTrust::Nothing, now());
    let running = PodTrust::With(first.trust.clone());
    let told = |change: &dyn Fn(&mut BTreeMap<Certificate, Source>)| {
        let mut sources = good.clone();
        change(&mut sources);
        let next = take(&first.secrets, &sources, &request(&[]), &running, now());
        assert_eq!((next.trust, next.secrets), (first.trust.clone(), first.secrets.clone()));
        next.problem.unwrap()
    };
    let swap = |sources: &mut BTreeMap<Certificate, Source>, from, to| {
        let data = sources[&from].data.clone();
        sources.get_mut(&to).unwrap().data = data;
    };
    let other = brought("other");
    for (change, sentence) in [
        (
            &(|sources: &mut _| swap(sources, Certificate::Server, Certificate::Agent)) as &dyn Fn(&mut _),
            "Secret agent has a certificate with the common name \"\", but \"muster-member-",
        ),
        (
            &|sources: &mut _| swap(sources, Certificate::Peer, Certificate::Agent),
            "Secret agent has a certificate that must not list DNS names",
        ),
        (
            &|sources: &mut _| swap(sources, Certificate::Agent, Certificate::Server),
            "Secret server has a certificate without the server auth usage; it is used as the server certificate, \
             but would fit as the agent certificate",
        ),
        (
            &|sources: &mut BTreeMap<Certificate, Source>| {
                let data = sources.get_mut(&Certificate::Peer).unwrap().data.as_mut().unwrap();
                let theirs = other[&Certificate::Peer].data.as_ref().unwrap();
                data.insert(key::TRUSTED.into(), theirs[key::TRUSTED].clone());
            },
            "Secret peer has a certificate that lacks the client auth usage or is not signed by a CA in its ca.crt",
        ),
        (
            &|sources: &mut BTreeMap<Certificate, Source>| {
                let data = sources.get_mut(&Certificate::Peer).unwrap().data.as_mut().unwrap();
                data.insert(key::KEY.into(), "nonsense".into());
            },
            "Secret peer has no matching certificate and key in tls.crt and tls.key",
        ),
        (
            &|sources: &mut BTreeMap<Certificate, Source>| {
                let data = sources.get_mut(&Certificate::Peer).unwrap().data.as_mut().unwrap();
                data.remove(key::TRUSTED);
            },
            "Secret peer has no CA certificate in ca.crt",
        ),
    ] {
        let said = told(change);
        assert!(said.starts_with(sentence), "{said}");
    }
    let more = request(&["etcd.example.com", "a.example", "b.example", "c.example", "d.example"]);
    let next = take(&first.secrets, &good, &more, &running, now());
    let all = "Secret server has a certificate that is not valid for etcd.example.com, a.example, b.example and 2 more; it is \
               used as the server certificate";
    assert_eq!(next.problem.unwrap(), all);
    let late = later(now(), 91 * DAY);
    let ended = take(&first.secrets, &good, &request(&[]), &running, late)
        .problem
        .unwrap();
    assert!(
        ended.starts_with("Secret server has a certificate that expired at "),
        "{ended}"
    );
}

#[test]
fn what_cert_manager_has_begun_is_waited_for_and_what_it_says_later_is_told() {
    let certificate = |conditions: serde_json::Value| {
        let owners = serde_json::json!([{ "manager": "muster-operator", "time": now().to_string() }]);
        let object = serde_json::json!({
            "apiVersion": "cert-manager.io/v1", "kind": "Certificate",
            "metadata": { "name": "a", "generation": 2, "managedFields": owners },
            "status": { "conditions": conditions },
        });
        serde_json::from_value(object).unwrap()
    };
    let ready = |status: &str, generation: i64| {
        let time = now().to_string();
        serde_json::json!([{ "type": "Ready", "status": status, "observedGeneration": generation,
            "message": "Issuer ca not found", "lastTransitionTime": time }])
    };
    let minute = later(now(), Duration::from_secs(60));
    assert_eq!(
        Issuance::of(&certificate(serde_json::json!([])), now()),
        Issuance::Begun
    );
    assert_eq!(Issuance::of(&certificate(ready("True", 2)), now()), Issuance::Done);
    assert_eq!(Issuance::of(&certificate(ready("True", 1)), now()), Issuance::Begun);
    assert_eq!(Issuance::of(&certificate(ready("False", 2)), now()), Issuance::Begun);
    let said = Issuance::Waits("Issuer ca not found".into());
    assert_eq!(Issuance::of(&certificate(ready("False", 2)), minute), said);
    // cert-manager is not running.
    let silence = Issuance::Waits("the Certificate has not been processed yet".into());
    for conditions in [serde_json::json!([]), ready("True", 1)] {
        assert_eq!(Issuance::of(&certificate(conditions), minute), silence);
    }
    let earlier = Timestamp::UNIX_EPOCH;
    assert_eq!(
        Issuance::of(&certificate(ready("False", 2)), earlier),
        said,
        "a clock that was ahead"
    );
}

#[test]
fn a_key_beside_an_authority_stays_where_it_is() {
    let mut sources = brought("company");
    let secret = issue::authority("company", now()).unwrap().key;
    for source in sources.values_mut() {
        let data = source.data.as_mut().unwrap();
        let all = format!("{secret}{}", data[key::TRUSTED]);
        data.insert(key::TRUSTED.into(), all);
    }
    let taken = take(&Secrets::default(), &sources, &request(&[]), &PodTrust::Nothing, now());
    assert_eq!((taken.secrets.certificates.len(), taken.problem), (3, None));
    for data in taken.secrets.certificates.values() {
        assert!(!data[key::TRUSTED].contains("PRIVATE"), "{data:?}");
    }
}

#[test]
fn who_returns_to_the_operators_certificates_in_the_middle_of_a_change_leaves_nobody_out() {
    let first = made();
    let running = PodTrust::With(first.trust.clone());
    let both = take(&first.secrets, &brought("company"), &request(&[]), &running, now());
    assert_ne!(both.trust, first.trust);
    let back = advance(
        &both.secrets,
        &request(&[]),
        &PodTrust::With(both.trust.clone()),
        None,
        now(),
    )
    .unwrap();
    assert_eq!((back.trust, back.stuck), (both.trust, vec![]));
}

#[test]
fn the_next_moment_is_a_look_or_a_warning_that_lies_ahead() {
    let noted: CertificateState = "a b 1970-01-01T00:00:02Z 1970-01-01T00:00:05Z 1970-01-01T00:00:06Z"
        .parse()
        .unwrap();
    let at = |second| Timestamp::from_second(second).unwrap();
    assert_eq!(
        [1, 2, 5].map(|now| noted.next(at(now))),
        [Some(at(2)), Some(at(5)), None]
    );
}
