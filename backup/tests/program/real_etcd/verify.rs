//! `save --verify` against a cluster with authentication.

use std::process::Stdio;

use muster_api::backup_result::BackupResult;
use muster_test_support::authority::TestAuthority;

use super::archiving::issue;
use super::members::{Port, output, program};
use crate::world::World;

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_snapshot_with_authentication_is_compared_before_it_counts_as_verified() {
    let world = World::with_path(std::env::var("MUSTER_ETCD").unwrap());
    issue(&world, "etcd", &TestAuthority::new().unwrap());
    let (client, peer) = (Port::reserve(), Port::reserve());
    let url = format!("https://{}", client.address());
    let mut etcd = program("etcd");
    etcd.current_dir(world.path("etcd"));
    etcd.args(["--unsafe-no-fsync", "--client-cert-auth"]);
    etcd.args(["--cert-file=tls.crt", "--key-file=tls.key", "--trusted-ca-file=ca.crt"]);
    etcd.args(["--listen-client-urls", &url, "--advertise-client-urls", &url]);
    etcd.arg(format!("--listen-peer-urls=http://{}", peer.address()));
    let _etcd = etcd.stderr(Stdio::null()).spawn().unwrap();
    for line in [
        "put a 1",
        "user add root --no-password",
        "user grant-role root root",
        "auth enable",
    ] {
        let mut etcdctl = program("etcdctl");
        etcdctl.current_dir(world.path("etcd"));
        etcdctl.args(["--endpoints", &url, "--dial-timeout=30s", "--command-timeout=30s"]);
        etcdctl.args(["--cert=tls.crt", "--key=tls.key", "--cacert=ca.crt"]);
        output(etcdctl.args(line.split(' '))).await;
    }
    std::fs::create_dir(world.path("scratch")).unwrap();
    let certificates = format!("--certificates={}", world.path("etcd").display());
    let verify = format!("--verify={}", world.path("scratch").display());
    let flags = [&certificates, "--server-name=db", &verify];
    let mut save = world.command(&[&crate::save::save(&url)[..], &flags].concat());
    let log = String::from_utf8(save.output().await.unwrap().stderr).unwrap();
    assert!(log.contains("its data matches"), "{log}");
    assert!(matches!(world.result(), BackupResult::Saved(snapshot) if snapshot.verified));
}
