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
        let key = saved["key"].as_str().unwrap();
        let restore = ["restore", "--store", &store, "--key", key, "--to", &seat.url];
        world.run(&restore).await.unwrap();
        assert_eq!(seat.talk.lock().unwrap().whole[0].len(), saved["size"]);
        let newest = [
            "restore",
            "--store",
            &store,
            "--latest-of",
            "prod/db",
            "--to",
            &seat.url,
        ];
        world.run(&newest).await.unwrap();
        assert!(seat.talk.lock().unwrap().source.revision >= saved["revision"].as_i64());
    }
}

/// Each store has two timelines: the cluster was rolled back to revision 2, and then wrote with 16- or 14-digit revisions.
#[tokio::test]
async fn each_point_of_a_released_continuous_backup_has_its_keys() {
    for path in muster_test_compatibility::paths("stored/points.json") {
        let points: Vec<serde_json::Value> = serde_json::from_str(&muster_test_compatibility::read(&path)).unwrap();
        let keys = |point: &serde_json::Value| serde_json::from_value::<Vec<String>>(point["keys"].clone()).unwrap();
        let store = format!("file://{}", path.with_file_name("store").display());
        for point in &points {
            let world = World::with_store(&store);
            let (file, until) = (world.path("fetched.db"), point["until"].as_str().unwrap());
            let fetch = [
                "fetch",
                "--latest-of",
                "prod/db",
                "--until",
                until,
                file.to_str().unwrap(),
            ];
            world.run(&fetch).await.unwrap();
            let database = String::from_utf8_lossy(&std::fs::read(file).unwrap()).into_owned();
            for key in points.iter().flat_map(keys) {
                assert_eq!(database.contains(&key), keys(point).contains(&key), "{key} at {until}");
            }
        }
    }
}

#[tokio::test]
async fn a_released_backup_opens_with_each_kind_of_key() {
    for folder in muster_test_compatibility::paths("stored/encrypted") {
        for kind in ["classic", "post-quantum"] {
            let world = World::with_store(&format!("file://{}", folder.join("store").display()));
            world.set(
                "age-identity",
                &muster_test_compatibility::read(&folder.join("age-identity")),
            );
            let file = world.path("fetched.db");
            let fetch = ["fetch", "--latest-of", &format!("prod/{kind}"), file.to_str().unwrap()];
            world.run(&fetch).await.unwrap();
            let database = String::from_utf8_lossy(&std::fs::read(&file).unwrap()).into_owned();
            for place in ["snapshot", "segment"] {
                assert!(database.contains(&format!("/{kind}/in-{place}")), "{kind}, {place}");
            }
        }
    }
}

/// The CronJob of a release with a password saved two snapshots, and `/shop/later` was written between them.
#[tokio::test]
async fn the_store_of_a_released_chart_restores_its_latest_snapshot_with_the_password() {
    for store in muster_test_compatibility::paths("stored/chart-store") {
        let world = World::with_store(&format!("file://{}", store.display()));
        let listed = world.run(&["list"]).await.unwrap();
        assert_eq!(listed.matches("prod/shop-etcd/").count(), 2, "{listed}");
        let seat = Seat::start(&[], &[], None).await;
        let restore = ["restore", "--latest-of", "prod/shop-etcd", "--to", &seat.url];
        world.run(&restore).await.unwrap();
        let database = String::from_utf8_lossy(&seat.talk.lock().unwrap().whole[0]).into_owned();
        // A bcrypt hash begins with `$2a$`.
        for text in ["/shop/kept", "/shop/later", "$2a$"] {
            assert!(database.contains(text), "{text} is missing from {}", store.display());
        }
    }
}

#[tokio::test]
async fn a_source_that_a_release_has_pinned_is_not_restored_again_unasked() {
    for path in muster_test_compatibility::paths("stored/pin.txt") {
        let world = World::with_store(&format!("file://{}", path.with_file_name("chart-store").display()));
        let pin = muster_test_compatibility::read(&path);
        let key = pin.trim();
        let seat = Seat::start(&[], &[], None).await;
        let restore = [
            "restore",
            "--key",
            key,
            "--pin",
            key,
            "--own-name",
            "prod/shop-etcd",
            "--to",
            &seat.url,
        ];
        let refusal = world.run(&restore).await.unwrap_err();
        assert!(
            refusal.contains("may be left over from an earlier restore"),
            "{refusal}"
        );
    }
}
