//! A failed restore offers the key of an earlier snapshot exactly where that helps.

use crate::disasters::save;
use crate::encryption::key;
use crate::etcd::{member, snapshot};
use crate::world::{CLUSTER, World};

/// The key that a message offers.
pub(crate) fn offered(message: &str) -> Option<&str> {
    let (_, rest) = message.split_once("restore the key ")?;
    rest.split_whitespace().next()
}

fn damage(world: &World, file: &str) {
    let path = world.path("store").join(file);
    let mut stored = std::fs::read(&path).unwrap();
    let middle = stored.len() / 2;
    stored[middle] ^= 1;
    std::fs::write(path, stored).unwrap();
}

#[tokio::test]
async fn the_offered_keys_lead_past_damaged_snapshots_to_the_last_sound_one() {
    let (world, data) = (World::new(), snapshot(3));
    let sound = save(&world, 4, member(data.clone()), &[]).await;
    for revision in [5, 6] {
        let saved = save(&world, revision, member(snapshot(5)), &[]).await;
        damage(&world, &format!("{}.db.zst", saved.key));
    }
    let file = world.path("db.snapshot");
    let fetch = async |flag: &str, source: &str| world.run(&["fetch", flag, source, file.to_str().unwrap()]).await;
    let newest = fetch("--latest-of", CLUSTER).await.unwrap_err();
    let second = fetch("--key", offered(&newest).expect(&newest)).await.unwrap_err();
    assert_eq!(offered(&second), Some(&*sound.key), "{second}");
    fetch("--key", &sound.key).await.unwrap();
    assert!(std::fs::read(&file).unwrap() == data);
}

#[tokio::test]
#[ignore = "make long-tests: needs age, which Go builds"]
async fn an_encrypted_snapshot_gets_a_fallback_for_damage_but_not_for_its_identity() {
    let world = World::new();
    let ((secret, public), (other, _)) = (key(), key());
    let url = member(snapshot(100)).start().await;
    let older = world.save(&url, &["--recipient", &public]).await;
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    let newest = world.save(&url, &["--recipient", &public]).await;
    let file = world.path("db.snapshot");
    let fetch = ["fetch", "--latest-of", CLUSTER, file.to_str().unwrap()];
    for identity in [None, Some(other.as_str()), Some("no key")] {
        identity.inspect(|identity| world.set("age-identity", identity));
        let said = world.run(&fetch).await.unwrap_err();
        assert_eq!(offered(&said), None, "{said}");
    }
    world.set("age-identity", &secret);
    damage(&world, &format!("{}.db.zst.age", newest.key));
    let said = world.run(&fetch).await.unwrap_err();
    assert_eq!(offered(&said), Some(&*older.key), "{said}");
}
