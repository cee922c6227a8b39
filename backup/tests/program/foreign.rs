//! Snapshots that another tool has put into the store.

use std::io::Write as _;

use muster_api::Reason;

use crate::seat::Seat;
use crate::world::World;

const SNAPSHOT: &[u8] = include_bytes!("../../../tests/corpus/database/etcd-3.6.16.db");

fn put(world: &World, key: &str, content: &[u8]) {
    let path = world.path("store").join(key);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, content).unwrap();
}

#[tokio::test]
async fn an_object_without_an_entry_is_restored_by_its_path() {
    let mut zip = zip::ZipWriter::new_stream(vec![]);
    zip.start_file("snapshot", zip::write::SimpleFileOptions::default())
        .unwrap();
    zip.write_all(SNAPSHOT).unwrap();
    let zip = zip.finish().unwrap().into_inner();
    let world = World::new();
    for (key, content) in [("cron/März 12:00 [1].db", SNAPSHOT), ("k3s/on-demand", &zip)] {
        put(&world, key, content);
        let seat = Seat::start(&[], &[], None).await;
        world.run(&["restore", "--key", key, "--to", &seat.url]).await.unwrap();
        let talk = seat.talk.lock().unwrap();
        assert!(talk.whole == [SNAPSHOT], "{key}");
        assert_eq!(talk.source.key.as_deref(), Some(key));
    }
}

#[tokio::test]
async fn a_bare_database_needs_skip_hash_check() {
    let world = World::new();
    put(&world, "member/snap/db", &SNAPSHOT[..SNAPSHOT.len() - 32]);
    let seat = Seat::start(&[], &[], None).await;
    let failure = world
        .failure(&["restore", "--key", "member/snap/db", "--to", &seat.url])
        .await;
    assert_eq!(failure.reason, Reason::BackupUnreadable.name());
    assert!(failure.message.contains("skipHashCheck"), "{failure:?}");
    let file = world.path("fetched");
    let fetch = [
        "fetch",
        "--key",
        "member/snap/db",
        "--skip-hash-check",
        file.to_str().unwrap(),
    ];
    world.run(&fetch).await.unwrap();
    assert!(std::fs::read(file).unwrap() == SNAPSHOT);
}
