//! Tests of the extension, with real keys.

use muster_api::protocol::names::{Certificate, Names};

use super::*;
use crate::pki::settings::TlsPlan;
use crate::pki::{PodTrust, Request, SecretsPlan, advance};

const DAY: Duration = Duration::from_secs(24 * 3600);

fn day(number: u32) -> Timestamp {
    later(Timestamp::from_second(1_800_000_000).unwrap(), number * DAY)
}

fn request(host: &str) -> Request {
    let plan = TlsPlan {
        hosts: vec![host.into()],
        addresses: vec!["192.0.2.7".parse().unwrap()],
        ..TlsPlan::example()
    };
    Request::new(&Names::new("db"), "prod", "cluster.local", &plan)
}

/// The Secrets that a valid spec with this host gives on a day.
fn applied(before: &Secrets, host: &str, number: u32) -> SecretsPlan {
    advance(before, &request(host), &PodTrust::Nothing, None, day(number)).unwrap()
}

fn first() -> Secrets {
    applied(&Secrets::default(), "db.example", 0).secrets
}

fn data((certificate, key): (String, String)) -> Data {
    Data::from([(key::CERTIFICATE.into(), certificate), (key::KEY.into(), key)])
}

#[test]
fn certificates_that_are_due_are_renewed_as_the_spec_would_have_had_them() {
    let mut secrets = first();
    let cas = PresentCas::read(&secrets, "db", day(61));
    let mut extensions = Vec::new();
    for present in secrets.certificates.values_mut() {
        assert_eq!(cas.extend(present, None, &[], day(59)).unwrap().unwrap().pair, None);
        let extension = cas.extend(present, None, &[], day(61)).unwrap().unwrap();
        present.extend(data(extension.pair.clone().unwrap()));
        extensions.push(extension);
    }
    assert_eq!(applied(&secrets, "db.example", 62).secrets, secrets);

    let time = day(0);
    let before: CertificateState = format!("digest trust {} {time} {time}", day(62)).parse().unwrap();
    assert_eq!(before.next_extension(day(61)), Some(day(61)));
    let after = cas.state(before, &extensions, &[], day(61));
    assert_eq!((after.end.at, after.next_extension(day(61))), (day(151), Some(day(62))));
}

#[test]
fn an_external_certificate_gives_way_only_to_a_later_one_with_its_names_and_its_ca() {
    let server = |secrets: &Secrets| secrets.certificates[&Certificate::Server].clone();
    let issuer = first();
    let own = Secrets {
        authority: None,
        ..issuer.clone()
    };
    let cas = PresentCas::read(&own, "db", day(62));
    let renewed = server(&applied(&issuer, "db.example", 61).secrets);
    for (offer, is_taken) in [
        (server(&issuer), false),
        (server(&applied(&issuer, "other.example", 61).secrets), false),
        (server(&applied(&Secrets::default(), "db.example", 61).secrets), false),
        (renewed, true),
    ] {
        let extension = cas.extend(&server(&own), None, &[offer], day(62));
        assert_eq!(extension.unwrap().unwrap().pair.is_some(), is_taken);
    }
}

#[test]
fn only_the_holders_own_certificate_from_the_clusters_ca_is_signed_again() {
    let (secrets, stranger) = (first(), first());
    let of_user = |issuer: &Secrets, name| {
        let wanted = Wanted {
            common_name: name,
            life: DAY,
        };
        let key = &issuer.authority.as_ref().unwrap()[key::KEY];
        let made = issue::certificate(&wanted.subject(), DAY, "db CA", key, day(0)).unwrap();
        data((made.certificate, made.key))
    };
    let cas = PresentCas::read(&secrets, "db", day(61));
    for (present, is_renewed) in [
        (of_user(&secrets, Some("shop")), true),
        (of_user(&secrets, None), true),
        (of_user(&secrets, Some("admin")), false),
        (of_user(&stranger, Some("shop")), false),
        (secrets.certificates[&Certificate::Client].clone(), false),
        (Data::new(), false),
    ] {
        let extension = cas.extend(&present, Some("shop"), &[], day(61)).unwrap();
        assert_eq!(extension.and_then(|extension| extension.pair).is_some(), is_renewed);
    }
}
