//! `save --verify` against a cluster with authentication.

use muster_api::protocol::backup_result::BackupResult;
use muster_test_support::authority::TestAuthority;
use muster_test_support::local_etcd::{LocalEtcd, programs};

use super::archiving::issue;
use super::members::output;
use crate::world::World;

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_snapshot_with_authentication_is_compared_before_it_counts_as_verified() {
    let world = World::with_path(std::env::var("MUSTER_ETCD").unwrap());
    issue(&world, "etcd", &TestAuthority::new().unwrap());
    let etcd = LocalEtcd::builder(programs()).tls(world.path("etcd")).authentication();
    let etcd = etcd.start().await.unwrap();
    output(&mut etcd.etcdctl("put a 1")).await;
    let url = etcd.url(0);
    std::fs::create_dir(world.path("scratch")).unwrap();
    let certificates = format!("--certificates={}", world.path("etcd").display());
    let verify = format!("--verify={}", world.path("scratch").display());
    let flags = [&certificates, "--server-name=db", &verify];
    let mut save = world.command(&[&crate::save::save(&url)[..], &flags].concat());
    let log = String::from_utf8(save.output().await.unwrap().stderr).unwrap();
    assert!(log.contains("its data matches"), "{log}");
    assert!(matches!(world.result(), BackupResult::Saved(snapshot) if snapshot.verified));
}
