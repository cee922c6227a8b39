//! Tests with real certificates in a pod's folders.

use muster_api::crd::tls::trust_digest;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, CustomExtension, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyPair, KeyUsagePurpose, date_time_ymd,
};

use super::files::loaded_file;
use super::reload::{Reload, Rotation, reload};
use super::*;
use crate::pod::certificates::Certificates;

type Ca = CertifiedIssuer<'static, KeyPair>;

/// 2030-01-01.
const NOW: Duration = Duration::from_secs(1_893_456_000);

fn ca_params(name: &str, until: i32) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.distinguished_name.push(DnType::CommonName, name);
    params.not_after = date_time_ymd(until, 1, 1);
    params
}

fn ca() -> Ca {
    CertifiedIssuer::self_signed(ca_params("company", 2040), KeyPair::generate().unwrap()).unwrap()
}

/// A certificate with only the usage that etcd needs.
fn leaf(certificate: Certificate, signer: &Ca, until: i32) -> String {
    let mut params = CertificateParams::default();
    params.not_after = date_time_ymd(until, 1, 1);
    params.extended_key_usages = vec![if certificate == Certificate::Agent {
        ExtendedKeyUsagePurpose::ClientAuth
    } else {
        ExtendedKeyUsagePurpose::ServerAuth
    }];
    params.signed_by(&KeyPair::generate().unwrap(), signer).unwrap().pem()
}

struct Pod {
    dir: tempfile::TempDir,
    certificates: Certificates,
}

impl Pod {
    /// A pod whose etcd has started with certificates of `signer`, and with this bundle.
    fn started(signer: &Ca, bundle: &str) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let certificates = Certificates::of_folder("db.ns.svc", dir.path());
        let pod = Self { dir, certificates };
        for certificate in Certificate::MOUNTED {
            std::fs::create_dir(pod.dir.path().join(certificate.folder())).unwrap();
            std::fs::write(pod.dir.path().join(loaded_file(certificate)), bundle).unwrap();
        }
        pod.issue_all(signer, bundle);
        pod
    }

    fn mount(&self, certificate: Certificate, chain: &str, bundle: &str) {
        std::fs::write(self.certificates.path(certificate, "tls.crt"), chain).unwrap();
        std::fs::write(self.certificates.path(certificate, "ca.crt"), bundle).unwrap();
    }

    fn issue_all(&self, signer: &Ca, bundle: &str) {
        for certificate in Certificate::MOUNTED {
            self.mount(certificate, &leaf(certificate, signer, 2040), bundle);
        }
    }

    fn files(&self) -> Files {
        Files::read(&self.certificates, Some(self.dir.path()))
    }

    fn unusable(&self) -> Option<Unusable> {
        find_unusable(&self.files(), NOW)
    }

    fn needs_restart(&self) -> bool {
        reload(&self.files(), Rotation::External, NOW).is_some()
    }

    fn cause(&self) -> Option<Cause> {
        self.unusable().map(|unusable| unusable.cause)
    }
}

#[test]
fn a_new_key_of_the_ca_needs_a_restart_once_all_certificates_have_it() {
    let (old, new) = (ca(), ca());
    for first in Certificate::MOUNTED {
        let pod = Pod::started(&old, &old.pem());
        assert_eq!(pod.cause(), None);
        pod.mount(first, &leaf(first, &new, 2040), &new.pem());
        let half_way = pod.unusable().unwrap().to_string();
        assert!(half_way.contains("one CA must sign all three"), "{half_way}");
        pod.issue_all(&new, &new.pem());
        assert_eq!(pod.cause(), Some(Cause::NotLoaded));
        assert!(pod.unusable().unwrap().to_string().contains("the CA CN=company"));
        assert_eq!(
            find_unusable(&Files::read(&pod.certificates, None), NOW),
            None,
            "etcd is not running"
        );
    }
}

#[test]
fn a_rotation_in_which_etcd_has_loaded_both_cas_is_no_fault() {
    let (old, new) = (ca(), ca());
    let both = old.pem() + &new.pem();
    let before = Pod::started(&old, &old.pem());
    before.issue_all(&old, &both);
    assert_eq!(before.cause(), None);
    let after = Pod::started(&old, &both);
    for bundle in [both, new.pem()] {
        after.issue_all(&new, &bundle);
        assert_eq!(after.cause(), None);
    }
}

#[test]
fn a_ca_that_keeps_its_key_works_until_the_copy_that_etcd_has_loaded_expires() {
    let key = KeyPair::generate().unwrap().serialize_pem();
    let until =
        |year| CertifiedIssuer::self_signed(ca_params("company", year), KeyPair::from_pem(&key).unwrap()).unwrap();
    for (loaded_until, cause) in [(2031, None), (2029, Some(Cause::NotLoaded))] {
        let (loaded, renewed) = (until(loaded_until), until(2040));
        let pod = Pod::started(&loaded, &loaded.pem());
        pod.issue_all(&renewed, &renewed.pem());
        assert_eq!(pod.cause(), cause);
        assert_eq!(
            pod.needs_restart(),
            cause.is_none(),
            "after the expiry, the others would refuse a restarted member"
        );
    }
}

#[test]
fn etcd_restarts_only_for_cas_that_it_can_use_and_needs() {
    use Reload::{Corrected, MountedLate, Renewed};
    let key = KeyPair::generate().unwrap().serialize_pem();
    let until =
        |year| CertifiedIssuer::self_signed(ca_params("company", year), KeyPair::from_pem(&key).unwrap()).unwrap();
    let signer = until(2035);
    let [own, renewed, shortened, other] = [signer.pem(), until(2040).pem(), until(2031).pem(), ca().pem()];
    let (both_copies, with_other) = (renewed.clone() + &own, own.clone() + &other);
    let joined = renewed.trim_end().to_owned() + &own;
    let [of_own, of_joined] = [&own, &joined].map(|bundle| trust_digest(bundle.as_bytes()));
    // Who rotates, and whether etcd has yet to serve.
    let (serves, never_served) = ((Rotation::External, false), (Rotation::External, true));
    let expects = |digest| (Rotation::Operator(Some(digest)), false);
    #[rustfmt::skip]
    let table = [
        ("unchanged", serves, &own, &own, None),
        ("renewed", serves, &own, &renewed, Some(Renewed)),
        ("both copies", serves, &own, &both_copies, Some(Renewed)),
        ("shortened", serves, &own, &shortened, None),
        ("a new key", serves, &own, &other, None),
        ("a further CA", serves, &own, &with_other, None),
        ("renewed, but another CA is dropped", serves, &with_other, &renewed, Some(Renewed)),
        ("renewed, but damaged", serves, &own, &joined, None),
        ("its open connections still work", serves, &other, &own, None),
        ("unchanged", never_served, &own, &own, None),
        ("the certificates do not verify", never_served, &own, &other, None),
        ("corrected", never_served, &other, &own, Some(Corrected)),
        ("repaired", never_served, &joined, &own, Some(Corrected)),
        ("corrected, but damaged", never_served, &other, &joined, None),
        ("the expected one is loaded", expects(&of_own), &own, &own, None),
        ("the operator replaces the pod for the next", expects(&of_own), &own, &renewed, None),
        ("the expected one is not there yet", expects(&of_own), &other, &renewed, None),
        ("the expected one has arrived", expects(&of_own), &other, &own, Some(MountedLate)),
        ("the expected one is damaged", expects(&of_joined), &own, &joined, None),
        ("nothing is expected", (Rotation::Operator(None), true), &other, &own, None),
    ];
    for (what, (rotation, is_unproven), loaded, mounted, expected) in table {
        let pod = Pod::started(&signer, loaded);
        pod.issue_all(&signer, mounted);
        let files = Files {
            is_unproven,
            ..pod.files()
        };
        assert_eq!(reload(&files, rotation, NOW), expected, "{what}");
    }
}

#[test]
fn whatever_looks_like_a_certificate_and_is_none_is_a_fault() {
    let (signer, other) = (ca(), ca().pem());
    let own = signer.pem();
    let lines = Vec::from_iter(other.split_inclusive('\n'));
    let without_line = |lost: usize| [&lines[..lost], &lines[lost + 1..]].concat().concat();
    let mut damaged = Vec::from_iter((0..lines.len()).map(|lost| own.clone() + &without_line(lost)));
    damaged.extend([
        own.trim_end().to_owned() + &other,
        format!("{own}  {other}"),
        format!("\u{feff}{own}"),
    ]);
    let cause = |bundle: &str| {
        let pod = Pod::started(&signer, &own);
        pod.issue_all(&signer, bundle);
        pod.cause()
    };
    for bundle in damaged {
        assert_eq!(
            cause(&bundle),
            Some(Cause::FaultyCa(Certificate::Server, DAMAGED)),
            "{bundle}"
        );
    }
    let commented_out = String::from_iter(lines.iter().map(|line| format!("# {line}")));
    for bundle in [
        own.trim_end().to_owned(),
        (own.clone() + &other).replace('\n', "\r\n"),
        format!("subject=CN=company\n{own}\n\n{commented_out}"),
    ] {
        assert_eq!(cause(&bundle), None, "{bundle}");
    }
}

#[test]
fn the_server_certificate_may_move_to_a_ca_that_only_the_agents_trust() {
    let (old, new) = (ca(), ca());
    let pod = Pod::started(&old, &old.pem());
    pod.mount(
        Certificate::Agent,
        &leaf(Certificate::Agent, &old, 2040),
        &(old.pem() + &new.pem()),
    );
    pod.mount(Certificate::Server, &leaf(Certificate::Server, &new, 2040), &old.pem());
    assert_eq!(pod.cause(), None);
}

#[test]
fn either_an_intermediate_or_its_root_may_be_trusted() {
    let root = ca();
    let key = KeyPair::generate().unwrap();
    let intermediate = CertifiedIssuer::signed_by(ca_params("issuer", 2040), key, &root).unwrap();
    for bundle in [root.pem(), intermediate.pem()] {
        let pod = Pod::started(&root, &bundle);
        for certificate in Certificate::MOUNTED {
            let chain = leaf(certificate, &intermediate, 2040) + &intermediate.pem();
            pod.mount(certificate, &chain, &bundle);
        }
        assert_eq!(pod.cause(), None);
    }
}

#[test]
fn an_expired_or_missing_certificate_is_not_blamed_on_the_ca() {
    let ca = ca();
    for (chain, words) in [
        (
            leaf(Certificate::Peer, &ca, 2029),
            "peer certificate from the CA CN=company has expired",
        ),
        ("no PEM".to_owned(), "peer certificate is missing"),
    ] {
        let pod = Pod::started(&ca, &ca.pem());
        pod.mount(Certificate::Peer, &chain, &ca.pem());
        let message = pod.unusable().unwrap().to_string();
        assert!(message.contains(words), "{message}");
    }
}

fn add_critical(params: &mut CertificateParams, id: &[u64]) {
    // An empty sequence.
    let mut extension = CustomExtension::from_oid_content(id, vec![0x30, 0]);
    extension.set_criticality(true);
    params.custom_extensions.push(extension);
}

#[test]
fn a_renewed_ca_that_go_would_reject_is_named_and_restarts_nothing() {
    type Change = fn(&mut CertificateParams);
    let faults: [(&str, Change); 8] = [
        ("CA:TRUE", |ca| ca.is_ca = IsCa::NoCa),
        ("CA:TRUE", |ca| ca.is_ca = IsCa::ExplicitNoCa),
        ("keyCertSign", |ca| {
            ca.key_usages = vec![KeyUsagePurpose::DigitalSignature]
        }),
        ("not valid yet", |ca| ca.not_before = date_time_ymd(2031, 1, 1)),
        ("unknown critical", |ca| add_critical(ca, &[1, 2, 3, 4])),
        ("marked critical", |ca| add_critical(ca, &[2, 5, 29, 35])),
        ("without clientAuth", |ca| {
            ca.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth]
        }),
        ("without serverAuth", |ca| {
            ca.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth]
        }),
    ];
    let key = KeyPair::generate().unwrap();
    let loaded = CertifiedIssuer::self_signed(
        ca_params("company", 2035),
        KeyPair::from_pem(&key.serialize_pem()).unwrap(),
    )
    .unwrap();
    let sound = ca_params("company", 2040).self_signed(&key).unwrap().pem();
    let mut bundles = vec![("PEM block", sound.clone() + &key.serialize_pem())];
    for (words, change) in faults {
        let mut params = ca_params("company", 2040);
        change(&mut params);
        bundles.push((words, params.self_signed(&key).unwrap().pem()));
    }
    for (words, bundle) in bundles {
        let pod = Pod::started(&loaded, &loaded.pem());
        pod.issue_all(&loaded, &bundle);
        let message = pod.unusable().expect(words).to_string();
        assert!(
            message.contains(words) && message.contains("correct ca.crt"),
            "{message}"
        );
        pod.issue_all(&loaded, &sound);
        assert!(pod.needs_restart() && pod.cause().is_none(), "{words}");
    }
}

#[test]
fn a_faulty_ca_beside_a_sound_one_is_neither_a_fault_nor_a_renewal() {
    let key = KeyPair::generate().unwrap();
    let mut params = ca_params("company", 2045);
    params.is_ca = IsCa::ExplicitNoCa;
    let faulty = params.self_signed(&key).unwrap().pem();
    let sound = CertifiedIssuer::self_signed(ca_params("company", 2040), key).unwrap();
    let pod = Pod::started(&sound, &sound.pem());
    pod.issue_all(&sound, &(faulty + &sound.pem()));
    assert!(pod.cause().is_none() && !pod.needs_restart());
}

#[test]
fn a_path_length_counts_the_intermediates_below_the_ca() {
    let mut params = ca_params("company", 2040);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    let root = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    let pod = Pod::started(&root, &root.pem());
    let with_root = leaf(Certificate::Peer, &root, 2040) + &root.pem();
    pod.mount(Certificate::Peer, &with_root, &root.pem());
    assert_eq!(pod.cause(), None);
    let issuer = CertifiedIssuer::signed_by(ca_params("issuer", 2040), KeyPair::generate().unwrap(), &root).unwrap();
    let chain = leaf(Certificate::Peer, &issuer, 2040) + &issuer.pem();
    pod.mount(Certificate::Peer, &chain, &root.pem());
    assert!(pod.unusable().unwrap().to_string().contains("path length"));
}

#[test]
fn a_path_length_above_255_is_no_fault() {
    let mut params = ca_params("company", 2040);
    params.is_ca = IsCa::NoCa;
    // CA:TRUE, pathlen:1000
    let constraints = vec![0x30, 7, 1, 1, 0xff, 2, 2, 3, 0xe8];
    params.custom_extensions = vec![CustomExtension::from_oid_content(&[2, 5, 29, 19], constraints)];
    let root = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    assert_eq!(Pod::started(&root, &root.pem()).cause(), None);
}

#[test]
fn an_unsupported_algorithm_is_named_and_the_ca_is_not_blamed() {
    let signer = ca();
    let pod = Pod::started(&signer, &signer.pem());
    let now = std::time::UNIX_EPOCH.elapsed().unwrap() + Duration::from_hours(1);
    for (ca_curve, curve, digest, name) in [
        ("P-384", "P-256", "sha256", None),
        ("P-256", "P-521", "sha256", Some("secp521r1")),
        ("P-521", "P-256", "sha512", Some("secp521r1")),
        ("P-256", "P-256", "sha512", Some("ecdsa-with-SHA512")),
    ] {
        let pair = muster_test_support::authority::OpensslPair::new(ca_curve, curve, digest).unwrap();
        for certificate in Certificate::MOUNTED {
            pod.mount(certificate, &pair.leaf.certificate, &pair.ca);
        }
        let said = find_unusable(&Files::read(&pod.certificates, None), now).map(|unusable| unusable.to_string());
        assert_eq!(said.is_some(), name.is_some(), "{said:?}");
        if let Some((said, name)) = said.zip(name) {
            assert!(said.contains(&format!("unsupported algorithm {name}")), "{said}");
        }
    }
}
