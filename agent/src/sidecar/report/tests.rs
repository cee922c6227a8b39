//! Tests of the facts that the reports share.

use std::collections::BTreeSet;
use std::path::Path;

use muster_api::reasons::Place;
use muster_membership::{ClusterId, MemberId};

use super::*;

#[test]
fn voters_are_kept_while_etcd_is_down_and_reset_without_a_member() {
    let identity = Identity {
        member: MemberId(1),
        cluster: ClusterId(2),
    };
    let list = MemberList {
        cluster: ClusterId(2),
        members: Default::default(),
    };
    assert_eq!(voters(3, Some(identity), None), 3);
    assert_eq!(voters(3, Some(identity), Some(&list)), 0);
    assert_eq!(voters(3, None, None), 0);
}

#[test]
fn snapshot_bytes_are_counted_before_etcd_responds() {
    let data = tempfile::tempdir().unwrap();
    for (file, bytes) in [("snap/tmp123", 700), ("snap/db", 20), ("wal/0.wal", 64)] {
        let path = data.path().join("member").join(file);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, vec![0; bytes]).unwrap();
    }
    let status = |learner| EtcdStatus {
        identity: Identity {
            member: MemberId(1),
            cluster: ClusterId(2),
        },
        leader: None,
        learner,
        applied: 1,
    };
    assert_eq!(bytes_received(None, data.path()), 784);
    assert_eq!(bytes_received(Some(&status(true)), data.path()), 784);
    assert_eq!(bytes_received(Some(&status(false)), data.path()), 0);
    assert_eq!(bytes_received(None, &data.path().join("none")), 0);
}

/// The reasons that the source files under `folder` refer to.
fn named(folder: &Path) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(named(&path));
            continue;
        }
        let text = std::fs::read_to_string(&path).unwrap();
        let words = text.split("Reason::").skip(1).zip(text.split("Reason::"));
        found.extend(
            words
                .filter(|(_, before)| !before.ends_with("Archive"))
                .map(|(after, _)| {
                    let end = after.find(|letter: char| !letter.is_ascii_alphanumeric());
                    after[..end.unwrap_or(after.len())].to_owned()
                }),
        );
    }
    found.retain(|name| Reason::ALL.iter().any(|reason| reason.name() == name));
    found
}

fn listed(place: Place) -> BTreeSet<String> {
    let all = Reason::ALL.iter().filter(|reason| reason.places().contains(&place));
    all.map(|reason| reason.name().to_owned()).collect()
}

#[test]
fn the_reasons_of_the_core_are_those_that_the_table_has_for_seats() {
    let core = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/membership/src");
    let mut reasons = named(&core);
    // Only the agent knows the certificates, and why etcd has exited.
    reasons.extend([Reason::CertificateUnusable, Reason::VolumeFull].map(|reason| reason.name().to_owned()));
    assert_eq!(reasons, listed(Place::Seat));
}

#[test]
fn the_reasons_of_the_agents_events_are_those_that_the_table_has_for_them() {
    let folder = tempfile::tempdir().unwrap();
    for file in [
        "src/kubernetes/events/log.rs",
        "src/sidecar/report/warnings.rs",
        "src/upgrade_check/event.rs",
    ] {
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
        std::fs::copy(&source, folder.path().join(source.file_name().unwrap())).unwrap();
    }
    assert_eq!(named(folder.path()), listed(Place::AgentEvent));
}
