//! Stores that refuse, are full, or say nothing; and snapshots that were damaged in one.

use muster_api::Reason;

use crate::etcd::{member, snapshot};
use crate::s3::{self, Ill};
use crate::save::save;
use crate::world::{CLUSTER, World};

#[tokio::test]
async fn the_reason_says_what_is_wrong_with_a_store() {
    // One that goes in a single request, and one in parts.
    let (small, large) = (
        member(snapshot(100)).start().await,
        member(snapshot(5000)).start().await,
    );
    let cases = [
        (Ill::Refuses(403, "AccessDenied"), Reason::StoreRefused),
        (Ill::Refuses(404, "NoSuchBucket"), Reason::StoreRefused),
        (Ill::RefusesData(403, "AccessDenied"), Reason::StoreRefused),
        (Ill::RefusesData(507, "InsufficientStorage"), Reason::StoreFull),
        (Ill::RefusesData(400, "QuotaExceeded"), Reason::StoreFull),
        (Ill::Refuses(503, "SlowDown"), Reason::StoreSilent),
        (Ill::Silent, Reason::StoreSilent),
    ];
    // The cases run concurrently, because some of them wait for a timeout.
    let checks = cases
        .iter()
        .flat_map(|&(ill, reason)| [&small, &large].map(|url| check_reason(url, ill, reason)));
    futures::future::join_all(checks).await;
}

#[tokio::test]
async fn a_setting_that_leads_to_other_credentials_is_refused_under_each_of_its_names() {
    let endpoint = s3::start(Ill::Refuses(403, "AccessDenied")).await;
    for (store, name) in [
        ("s3://bucket", "AWS_WEB_IDENTITY_TOKEN_FILE"),
        ("s3://bucket", "aws_endpoint_url_sts"),
        ("s3://bucket", "METADATA_ENDPOINT"),
        ("az://bucket", "azure_federated_token_file"),
        ("az://bucket", "MSI_ENDPOINT"),
        ("gs://bucket", "SERVICE_ACCOUNT_PATH"),
    ] {
        let world = World::new();
        world.set(
            if store.starts_with("gs") {
                "base_url"
            } else {
                "endpoint"
            },
            &endpoint,
        );
        world.set("skip_signature", "true");
        world.set(name, "/etc/muster/certificates/tls.key");
        let said = world
            .run(&["list", "--store", store, "--patience", "1"])
            .await
            .unwrap_err();
        assert!(said.contains(&format!("{name} redirects credentials")), "{said}");
    }
}

async fn check_reason(url: &str, ill: Ill, reason: Reason) {
    let world = World::new();
    world.set("AWS_ACCESS_KEY_ID", "a\n");
    world.set("AWS_SECRET_ACCESS_KEY", "b\n");
    world.set("AWS_ENDPOINT", &s3::start(ill).await);
    // Only a silence is waited for.
    let patience = if reason == Reason::StoreSilent { "1" } else { "60" };
    let store = ["--store", "s3://bucket/folder", "--patience", patience];
    let failure = world.failure(&[&save(url)[..], &store].concat()).await;
    assert_eq!(failure.reason, reason.name(), "{ill:?}: {failure:?}");
}

#[tokio::test]
async fn a_snapshot_that_was_damaged_in_the_store_becomes_no_file() {
    let world = World::new();
    let saved = world.save(&member(snapshot(100)).start().await, &[]).await;
    let data = world.path("store").join(format!("{}.db.zst", saved.key));
    let good = std::fs::read(&data).unwrap();
    let file = world.path("db.snapshot");
    let changed = |at: usize| {
        let mut bytes = good.clone();
        bytes[at] ^= 1;
        bytes
    };
    let end = good.len();
    let cut = [0, 1, 20, end / 2, end - 1].map(|end| good[..end].to_vec());
    for bytes in cut.into_iter().chain([0, 20, end / 2, end - 1].map(changed)) {
        std::fs::write(&data, bytes).unwrap();
        let said = world
            .run(&["fetch", "--latest-of", CLUSTER, file.to_str().unwrap()])
            .await
            .unwrap_err();
        assert!(said.contains(Reason::BackupUnreadable.name()), "{said}");
        assert!(!file.exists());
    }
    std::fs::remove_file(&data).unwrap();
    let said = world
        .run(&["fetch", "--key", &saved.key, file.to_str().unwrap()])
        .await
        .unwrap_err();
    assert!(said.contains(Reason::BackupMissing.name()), "{said}");
}
