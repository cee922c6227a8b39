//! Buckets that work, each in its own way.

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;

use crate::bucket::{Bucket, CHECKSUM, Quirk, parameter};
use crate::etcd::{member, snapshot};
use crate::save::save;
use crate::world::{CLUSTER, World};

const NIGHTLY: [&str; 4] = ["--schedule", "nightly", "--keep-last", "1"];
const DENIED: (u16, &str) = (403, "AccessDenied");

const LOCKED: Quirk = |request, _| {
    let lacks = request.method == "PUT" && !request.headers.contains_key(CHECKSUM);
    lacks.then_some((400, "Content-MD5 OR x-amz-checksum- HTTP header is required"))
};
const NO_CHECKSUMS: Quirk = |request, _| request.headers.get(CHECKSUM).map(|_| (400, "InvalidArgument"));
const NO_CHECKSUMS_OF_PARTS: Quirk = |request, _| {
    let algorithm = request.headers.get("x-amz-checksum-algorithm");
    algorithm.map(|_| (501, "NotImplemented"))
};
const NO_CONDITIONS: Quirk = |request, _| request.headers.get("if-none-match").map(|_| (501, "NotImplemented"));
/// Ceph, for a user who may list only a prefix.
const PREFIX_ONLY: Quirk = |request, exists| {
    let reads = ["GET", "HEAD"].contains(&request.method.as_str());
    let may = exists || parameter(request, "prefix").is_some_and(|prefix| prefix.starts_with("etcd/"));
    (reads && !may).then_some(DENIED)
};

/// Saves a small snapshot and one in parts, which takes its place and is fetched.
pub(crate) async fn round_trip(world: &World) -> String {
    let data = snapshot(5000);
    let old = world.save(&member(snapshot(2)).start().await, &NIGHTLY).await;
    let new = world.save(&member(data.clone()).start().await, &NIGHTLY).await;
    assert_eq!(new.pruned, [old.key]);
    let file = world.path("fetched");
    let fetch = ["fetch", "--latest-of", CLUSTER, file.to_str().unwrap()];
    world.run(&fetch).await.unwrap();
    assert!(std::fs::read(file).unwrap() == data);
    new.key
}

async fn works_without_settings(quirks: &[Quirk]) {
    let bucket = Bucket::start(quirks).await;
    let key = round_trip(&bucket.world()).await;
    assert_eq!(bucket.keys(), ["db.zst", "json"].map(|end| format!("etcd/{key}.{end}")));
}

async fn fetch_error(world: &World, choice: [&str; 2]) -> String {
    let file = world.path("fetched");
    let fetch = ["fetch", choice[0], choice[1], file.to_str().unwrap()];
    world.run(&fetch).await.unwrap_err()
}

#[tokio::test]
async fn a_bucket_with_object_lock_and_without_bulk_deletion_works() {
    works_without_settings(&[LOCKED]).await;
}

#[tokio::test]
async fn a_bucket_without_checksums_works() {
    tokio::join!(
        works_without_settings(&[NO_CHECKSUMS]),
        works_without_settings(&[NO_CHECKSUMS_OF_PARTS])
    );
}

#[tokio::test]
async fn a_bucket_without_conditional_writes_works() {
    works_without_settings(&[NO_CONDITIONS, LOCKED]).await;
}

#[tokio::test]
async fn a_checksum_that_is_chosen_stays() {
    let url = member(snapshot(2)).start().await;
    for (quirk, value, words) in [
        (LOCKED, "none", "remove AWS_CHECKSUM_ALGORITHM"),
        (NO_CHECKSUMS, "SHA256", "InvalidArgument"),
        (LOCKED, "md5", "must be sha256, crc64nvme or none"),
    ] {
        let world = Bucket::start(&[quirk]).await.world();
        world.set("AWS_CHECKSUM_ALGORITHM", value);
        let failure = world.failure(&save(&url)).await;
        assert!(failure.message.contains(words), "{failure:?}");
    }
}

#[tokio::test]
async fn data_that_arrive_damaged_are_not_sent_again_without_a_checksum() {
    let bucket = Bucket::start(&[|request, _| request.headers.get(CHECKSUM).map(|_| (400, "BadDigest"))]).await;
    let url = member(snapshot(2)).start().await;
    let failure = bucket.world().failure(&save(&url)).await;
    assert!(failure.message.contains("BadDigest"), "{failure:?}");
    assert_eq!(bucket.keys(), [""; 0]);
}

#[tokio::test]
async fn a_refused_deletion_fails_no_backup_and_keeps_no_other_snapshot() {
    let bucket = Bucket::start(&[|request, _| (request.method == "DELETE").then_some(DENIED)]).await;
    let (world, url) = (bucket.world(), member(snapshot(2)).start().await);
    for _ in 0..3 {
        assert_eq!(world.save(&url, &NIGHTLY).await.pruned, [""; 0]);
    }
    // A hold on the snapshot whose deletion is asked for first.
    let is_deletion = |it: &&hyper::http::request::Parts| it.method == "DELETE" && it.uri.path().ends_with(".json");
    let first = bucket.state().requests.iter().find(is_deletion).unwrap().uri.clone();
    static HELD: std::sync::OnceLock<hyper::Uri> = std::sync::OnceLock::new();
    HELD.set(first).unwrap();
    bucket.state().quirks =
        vec![|request, _| (request.method == "DELETE" && Some(&request.uri) == HELD.get()).then_some(DENIED)];
    assert_eq!(world.save(&url, &NIGHTLY).await.pruned.len(), 2);
}

#[tokio::test]
async fn permissions_for_a_prefix_are_enough() {
    works_without_settings(&[PREFIX_ONLY]).await;
}

#[tokio::test]
async fn a_snapshot_that_may_not_be_read_is_not_called_missing() {
    let bucket = Bucket::start(&[PREFIX_ONLY]).await;
    let world = bucket.world();
    let saved = world.save(&member(snapshot(2)).start().await, &[]).await;
    for key in ["prod/db/20200101T000000Z-1", "other.db"] {
        let said = fetch_error(&world, ["--key", key]).await;
        assert!(said.contains(Reason::BackupMissing.name()), "{said}");
    }
    let refusals: [Quirk; 3] = [
        |_, exists| exists.then_some(DENIED),
        |_, _| Some(DENIED),
        |_, _| Some((404, "NoSuchBucket")),
    ];
    for quirk in refusals {
        bucket.state().quirks = vec![quirk];
        for choice in [["--key", &saved.key], ["--latest-of", CLUSTER]] {
            let said = fetch_error(&world, choice).await;
            assert!(said.contains(Reason::StoreRefused.name()), "{said}");
        }
    }
}

#[tokio::test]
async fn a_snapshot_that_may_not_be_read_is_not_overwritten() {
    let bucket = Bucket::start(&[PREFIX_ONLY, |request, _| (request.method == "HEAD").then_some(DENIED)]).await;
    let world = bucket.world();
    world.set("AWS_CONDITIONAL_PUT", "disabled");
    // Whichever key the run takes, it has a snapshot.
    for second in 0..3600 {
        let time = (Timestamp::now() + SignedDuration::from_secs(second)).strftime("%Y%m%dT%H%M%SZ");
        let entry = format!("etcd/{CLUSTER}/{time}-{}.json", crate::etcd::REVISION);
        bucket.state().objects.insert(entry, "old".into());
    }
    let failure = world.failure(&save(&member(snapshot(2)).start().await)).await;
    assert_eq!(failure.reason, Reason::StoreRefused.name());
    assert!(bucket.state().objects.values().all(|data| data == "old"));
}

#[tokio::test]
async fn a_missing_snapshot_and_an_empty_list_name_delete_markers() {
    let bucket = Bucket::start(&[]).await;
    let world = bucket.world();
    let saved = world.save(&member(snapshot(2)).start().await, &[]).await;
    for end in ["db.zst", "json"] {
        bucket.state().objects.remove(&format!("etcd/{}.{end}", saved.key));
        for choice in [["--key", &saved.key], ["--latest-of", CLUSTER]] {
            let said = fetch_error(&world, choice).await;
            assert!(
                said.contains("BackupMissing") && said.contains("delete marker"),
                "{said}"
            );
        }
    }
    let listed = world.command(&["list"]).output().await.unwrap();
    assert!(listed.status.success() && String::from_utf8_lossy(&listed.stderr).contains("delete marker"));
}

#[tokio::test]
async fn a_wrong_region_is_named() {
    let quirks: [Quirk; 2] = [
        |_, _| Some((301, "PermanentRedirect")),
        |_, _| Some((400, "AuthorizationHeaderMalformed")),
    ];
    let url = member(snapshot(2)).start().await;
    for quirk in quirks {
        let failure = Bucket::start(&[quirk]).await.world().failure(&save(&url)).await;
        assert!(failure.message.contains("set AWS_REGION"), "{failure:?}");
    }
}
