//! Volumes that lack what a local file system has, or fail.

use muster_api::Reason;
use rustix::io::Errno;

use crate::buckets::round_trip;
use crate::etcd::{member, snapshot};
use crate::save::save;
use crate::world::World;

/// A world in which these calls fail. See `confine.c`.
fn failing(calls: &[&str], error: Errno) -> World {
    let mut world = World::new();
    for call in calls {
        fail(&mut world, call, error);
    }
    world
}

fn fail(world: &mut World, call: &str, error: Errno) {
    world.export(&format!("FAIL_{call}"), &error.raw_os_error().to_string());
}

#[tokio::test]
async fn a_volume_needs_no_hard_links() {
    let world = failing(&["LINK"], Errno::IO);
    let key = round_trip(&world).await;
    assert_eq!(world.files(), ["db.zst", "json"].map(|end| format!("{key}.{end}")));
}

#[tokio::test]
async fn a_volume_needs_neither_renames_nor_fsync() {
    let (data, file) = (snapshot(100), "fetched");
    let url = member(data.clone()).start().await;
    for error in [
        Errno::OPNOTSUPP,
        Errno::NOSYS,
        Errno::PERM,
        Errno::ACCESS,
        Errno::INVAL,
        Errno::XDEV,
    ] {
        let mut world = failing(&["LINK", "RENAME", "FOLDER_FSYNC"], error);
        if ![Errno::PERM, Errno::ACCESS].contains(&error) {
            fail(&mut world, "FSYNC", error);
        }
        let key = world.save(&url, &[]).await.key;
        assert_eq!(world.files(), ["db.zst", "json"].map(|end| format!("{key}.{end}")));
        let mut reader = World::with_store(&world.store());
        fail(&mut reader, "FOLDER_FSYNC", error);
        let file = reader.path(file);
        let fetch = ["fetch", "--key", &key, file.to_str().unwrap()];
        reader.run(&fetch).await.unwrap();
        assert!(std::fs::read(file).unwrap() == data);
    }
}

#[tokio::test]
async fn a_volume_that_fails_keeps_no_snapshot_and_is_not_called_a_bucket() {
    let url = member(snapshot(2)).start().await;
    for (call, error, reason) in [
        ("FSYNC", Errno::ACCESS, Reason::StoreRefused),
        ("FSYNC", Errno::PERM, Reason::StoreRefused),
        ("FSYNC", Errno::IO, Reason::StoreRefused),
        ("RENAME", Errno::ROFS, Reason::StoreRefused),
        ("RENAME", Errno::STALE, Reason::StoreSilent),
        ("CLOSE", Errno::NOSPC, Reason::StoreFull),
    ] {
        let world = failing(&[call], error);
        let failure = world.failure(&save(&url)).await;
        assert_eq!(failure.reason, reason.name(), "{failure:?}");
        assert!(failure.message.contains("the volume") && !failure.message.contains("bucket"));
        assert_eq!(world.files(), [""; 0]);
    }
}

#[tokio::test]
async fn a_folder_whose_name_cannot_be_synced_is_not_left_for_the_next_attempt() {
    let world = failing(&["FOLDER_FSYNC"], Errno::IO);
    let failure = world.failure(&save(&member(snapshot(2)).start().await)).await;
    assert_eq!(failure.reason, Reason::StoreRefused.name(), "{failure:?}");
    assert!(!world.path("store/prod").exists());
}

#[tokio::test]
async fn a_file_whose_name_cannot_be_synced_is_not_left_in_the_store() {
    let (mut world, url) = (World::new(), member(snapshot(2)).start().await);
    world.save(&url, &[]).await;
    let before = world.files();
    fail(&mut world, "FOLDER_FSYNC", Errno::IO);
    world.failure(&save(&url)).await;
    assert_eq!(world.files(), before);
}

#[tokio::test]
async fn a_fetch_fails_unless_the_file_and_its_folder_are_synced() {
    let url = member(snapshot(2)).start().await;
    for call in ["FSYNC", "FOLDER_FSYNC"] {
        let mut world = World::new();
        let key = world.save(&url, &[]).await.key;
        fail(&mut world, call, Errno::IO);
        let mut fetch = world.command(&["fetch", "--key", &key, "out.db"]);
        let output = fetch.current_dir(world.path("")).output().await.unwrap();
        let log = String::from_utf8_lossy(&output.stderr);
        assert!(log.contains("cannot write out.db: Input/output error"), "{call}: {log}");
        assert!(!output.status.success() && !world.path("out.db").exists());
    }
}
