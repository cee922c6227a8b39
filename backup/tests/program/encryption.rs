//! Snapshots that are encrypted with age.

use std::process::Command;

use muster_api::Reason;

use crate::etcd::{End, Member, member, snapshot};
use crate::save::save;
use crate::world::{CLUSTER, World, age};

/// A new pair: the secret key's file as text, and the public key.
pub(crate) fn key() -> (String, String) {
    let output = Command::new(age().join("age-keygen")).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let public = text
        .lines()
        .find_map(|line| line.strip_prefix("# public key: "))
        .unwrap()
        .to_owned();
    (text, public)
}

#[tokio::test]
#[ignore = "make long-tests: needs age, which Go builds"]
async fn only_the_right_key_opens_an_encrypted_snapshot() {
    let world = World::new();
    let data = snapshot(100);
    let url = member(data.clone()).start().await;
    let ((secret, public), (other, _)) = (key(), key());
    let saved = world.save(&url, &["--recipient", &public]).await;
    assert!(saved.encrypted);
    let stored = std::fs::read(world.path("store").join(format!("{}.db.zst.age", saved.key))).unwrap();
    assert!(stored.starts_with(b"age-encryption.org/v1\n"));
    let file = world.path("db.snapshot");
    let fetch = ["fetch", "--key", &saved.key, file.to_str().unwrap()];
    assert!(world.run(&fetch).await.unwrap_err().contains("age-identity"));
    world.set("age-identity", &other);
    let said = world.run(&fetch).await.unwrap_err();
    assert!(
        said.contains(Reason::BackupUnreadable.name()) && said.contains("no identity matched"),
        "{said}"
    );
    assert!(!file.exists());
    world.set("age-identity", &secret);
    world.run(&fetch).await.unwrap();
    assert!(std::fs::read(&file).unwrap() == data);
}

#[tokio::test]
#[ignore = "make long-tests: needs age, which Go builds"]
async fn a_key_that_is_none_and_a_stream_that_breaks_off_leave_nothing() {
    let world = World::new();
    let data = snapshot(100);
    let url = member(data.clone()).start().await;
    let failure = world
        .failure(&[&save(&url)[..], &["--recipient", "age1nobody"]].concat())
        .await;
    assert_eq!(failure.reason, Reason::InvalidBackup.name());
    assert!(
        failure.message.contains("Invalid recipient 'age1nobody'"),
        "{failure:?}"
    );
    let url = Member {
        end: End::Early(data.len() - 1),
        ..member(data)
    }
    .start()
    .await;
    let failure = world
        .failure(&[&save(&url)[..], &["--recipient", &key().1]].concat())
        .await;
    assert_eq!(failure.reason, Reason::SnapshotFailed.name(), "{failure:?}");
    assert_eq!(world.files(), [""; 0]);
    assert!(world.run(&["fetch", "--latest-of", CLUSTER, "x"]).await.is_err());
}
