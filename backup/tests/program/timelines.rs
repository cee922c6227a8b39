//! Snapshots beside the segments of a continuous backup. Only names and sizes matter here, so the segments have no real content.

use muster_api::Reason;
use muster_api::catalog::Catalog;
use muster_bolt::sha256::Sha256;

use crate::bucket::Bucket;
use crate::etcd::{REVISION, member, snapshot};
use crate::world::CLUSTER;

#[tokio::test]
async fn list_shows_ranges_and_gaps_and_retention_keeps_their_base() {
    let bucket = Bucket::start(&[]).await;
    let (world, url) = (bucket.world(), member(snapshot(2)).start().await);
    let nightly = ["--schedule", "nightly", "--keep-last", "1"];
    let base = world.save(&url, &nightly).await;
    let instance = &Sha256::default().hexadecimal()[..8];
    let timeline = format!("20200101T000000000Z-{}-{instance}", base.cluster_id);
    for (first, last) in [(REVISION, 50), (60, 70)] {
        let name = format!("{first:019}-{last:019}-20200101T000000000Z-21000101T000000000Z-l-1-0000000000000000.seg1");
        let key = format!("etcd/{CLUSTER}/segments/{timeline}/{name}");
        bucket.state().objects.insert(key, "x".into());
    }
    let json = world.run(&["list", "--output", "json", CLUSTER]).await.unwrap();
    let catalog: Catalog = serde_json::from_str(&json).unwrap();
    assert_eq!(catalog.snapshots, std::slice::from_ref(&base));
    assert_eq!(catalog.timelines[0].id, timeline);
    for arguments in [&["list"][..], &["list", CLUSTER]] {
        let listed = world.run(arguments).await.unwrap();
        assert!(listed.starts_with(&catalog.snapshot_table()), "{listed}");
        let has = |state, revisions| listed.lines().any(|it| it.contains(state) && it.ends_with(revisions));
        assert!(has("restorable", "42-50") && has("gap", "50-70"), "{listed}");
    }

    let new = world.save(&url, &nightly).await;
    assert_eq!(new.pruned, [""; 0]);
    assert_eq!(bucket.keys().len(), 6);

    let failure = world.failure(&["resolve", "--latest-of", CLUSTER]).await;
    assert_eq!(failure.reason, Reason::TargetUnreachable.name());
    assert!(failure.message.contains(&format!("the key {}", new.key)), "{failure:?}");
}
