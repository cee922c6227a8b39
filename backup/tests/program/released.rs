//! The stores that released commits wrote are still read.

use crate::seat::Seat;
use crate::world::World;

#[tokio::test]
async fn the_newest_snapshot_of_a_released_store_is_listed_and_restored() {
    for store in muster_test_compatibility::paths("stored/store") {
        let backup = muster_test_compatibility::read(&store.with_file_name("etcdbackup.json"));
        let backup: serde_json::Value = serde_json::from_str(&backup).unwrap();
        let saved = &backup["status"]["snapshot"];
        let (world, store) = (World::new(), format!("file://{}", store.display()));
        let listed = world.run(&["list", "--store", &store]).await.unwrap();
        assert!(listed.contains(saved["key"].as_str().unwrap()), "{listed}");
        let seat = Seat::start(&[], &[], None).await;
        let restore = [
            "restore",
            "--store",
            &store,
            "--latest-of",
            "prod/db",
            "--to",
            &seat.url,
        ];
        world.run(&restore).await.unwrap();
        assert_eq!(seat.talk.lock().unwrap().whole[0].len(), saved["size"]);
    }
}
