//! Who can log in to an etcd that starts from a snapshot with a new root password. No agent runs beside it.

use muster_test_support::local_etcd::{LocalEtcd, programs};

use crate::volume::root_user::set_password;

async fn expect(etcd: &LocalEtcd, line: &str, words: &str) {
    let output = format!("{:?}", etcd.etcdctl(line).output().await.unwrap());
    assert!(output.contains(words), "{line}: {output}");
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn a_restored_etcd_demands_the_new_password_whether_or_not_the_snapshot_had_one() {
    let folder = tempfile::tempdir().unwrap();
    let (file, longest) = (folder.path().join("db"), "x".repeat(72));
    let mut etcd = LocalEtcd::builder(programs()).start().await.unwrap();
    expect(&etcd, "put key kept", "OK").await;
    expect(&etcd, "user add shop:own", "created").await;
    expect(&etcd, "user grant-role shop root", "granted").await;
    for (old, new) in [("none", "first"), ("first", longest.as_str())] {
        expect(
            &etcd,
            &format!("--user shop:own snapshot save {}", file.display()),
            "saved at",
        )
        .await;
        set_password(&file, new, "agents", &[]).unwrap();
        let restored = LocalEtcd::builder(programs()).snapshot(&file, &["--skip-hash-check"]);
        etcd = restored.start().await.unwrap();
        expect(&etcd, "get key", "user name is empty").await;
        expect(
            &etcd,
            &format!("--user root:{old} get key"),
            "invalid user ID or password",
        )
        .await;
        expect(&etcd, &format!("--user root:{new} get key"), "kept").await;
        expect(&etcd, "--user shop:own role get root", "Role root").await;
    }
}
