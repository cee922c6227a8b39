//! Watches through the JSON gateway of a restored etcd, with requests that `luajit` and `lua-cjson` write.

use std::path::Path;
use std::process::Command;

use muster_api::values::revision::{RevisionScale, first_revision};

use crate::server::Server;

/// The keys `010`, `030`, `060` and `090` in base64, and the keys that are written directly after them.
const WATCHED_AFTER: [&str; 4] = ["MDEw", "MDMw", "MDYw", "MDkw"];
const NEXT: [&str; 4] = ["MDEx", "MDMx", "MDYx", "MDkx"];

/// Restores a snapshot at `time`, writes 200 keys, and returns what each watch delivers first.
async fn first_events(scale: Option<RevisionScale>, time: &str) -> Vec<String> {
    let mut source = Server::start(None).await;
    source.client.put("k", "v", None).await.unwrap();
    let data = u64::try_from(source.revision().await).unwrap();
    let first = first_revision(data, &[], scale, time.parse().unwrap());
    let flags = format!("--bump-revision={} --mark-compacted", first - data);
    let mut restored = Server::start(Some((source.snapshot().path(), &flags))).await;
    assert_eq!(u64::try_from(restored.revision().await), Ok(first));
    for key in 0..200 {
        restored.client.put(format!("{key:03}"), "v", None).await.unwrap();
    }
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/etcd/watch.lua");
    let mut luajit = Command::new("luajit");
    let output = luajit.arg(script).arg(&restored.url).args(WATCHED_AFTER).output();
    let output = output.expect("luajit must be installed: run hack/prerequisites.sh tests");
    assert!(output.status.success(), "{output:?}");
    let events = String::from_utf8(output.stdout).unwrap();
    events.lines().map(str::to_owned).collect()
}

#[tokio::test]
#[ignore = "needs etcd and luajit: make replay"]
async fn a_lua_client_misses_no_write_after_a_restore_for_30_years() {
    for time in ["2027-01-01T00:00:00Z", "2057-01-01T00:00:00Z"] {
        assert_eq!(first_events(None, time).await, NEXT, "{time}");
    }
}

#[tokio::test]
#[ignore = "needs etcd and luajit: make replay"]
async fn on_the_long_scale_a_lua_client_watches_from_the_wrong_revision() {
    let events = first_events(Some(RevisionScale::Long), "2027-01-01T00:00:00Z").await;
    let wrong = events.iter().zip(NEXT).filter(|(event, next)| event != next);
    assert_eq!(wrong.count(), NEXT.len(), "{events:?}");
}
