//! Comparisons of real members, which are sound or have been given other data: `make replay`.

use std::path::PathBuf;
use std::time::Duration;

use etcd_client::{Client, ConnectOptions, DeleteOptions};
use futures::future::join_all;
use muster_compare::{Hashes, Member, Pause, Scope, compare};
use muster_membership::comparison::Likeness::{self, Differs, SameEvents, SameHash};
use muster_membership::{ClusterId, Identity, MemberId};
use muster_test_support::local_etcd::{LocalEtcd, programs};
use muster_test_support::process::output;
use muster_test_support::wait::{secs, until};
use tempfile::TempDir;

type Outcome<T = ()> = Result<T, Box<dyn std::error::Error>>;

struct Connected {
    client: Client,
    identity: Identity,
}

impl Member for Connected {
    fn identity(&self) -> Identity {
        self.identity
    }

    async fn ask<T: Send, F>(
        &self,
        within: Duration,
        request: impl FnOnce(Client) -> F + Clone + Send + Sync,
    ) -> Result<T, String>
    where
        F: Future<Output = Result<T, etcd_client::Error>> + Send,
    {
        // The future is large, and a comparison would otherwise contain many of them.
        let answer = tokio::time::timeout(within, Box::pin(request(self.client.clone()))).await;
        let answer = answer.map_err(|elapsed| elapsed.to_string())?;
        answer.map_err(|error| error.to_string())
    }
}

/// Three members that serve.
struct Cluster {
    etcd: LocalEtcd,
    members: Vec<Connected>,
}

impl Cluster {
    async fn of(etcd: LocalEtcd) -> Outcome<Self> {
        let mut members = Vec::new();
        for index in 0..3 {
            let mut client = etcd.client(index).await;
            let header = client.status().await?.take_header().ok_or("no header")?;
            let identity = Identity {
                member: MemberId(header.member_id()),
                cluster: ClusterId(header.cluster_id()),
            };
            members.push(Connected { client, identity });
        }
        Ok(Self { etcd, members })
    }

    async fn empty() -> Outcome<Self> {
        Self::of(LocalEtcd::builder(programs()).members(3).start().await?).await
    }

    /// Each member has had the writes of its own keys.
    async fn forked(keys: [&[&str]; 3]) -> Outcome<Self> {
        let folder = tempfile::tempdir()?;
        let mut files = Vec::new();
        for keys in keys {
            files.push(snapshot(&folder, keys).await?);
        }
        let mut etcd = Self::empty().await?.etcd;
        etcd.reset_each(&[&files[0], &files[1], &files[2]]).await;
        Self::of(etcd).await
    }

    async fn put(&self, key: &str, bytes: usize) -> Outcome<i64> {
        let answer = self.members[0].client.clone().put(key, vec![b'v'; bytes], None).await?;
        Ok(answer.header().ok_or("no header")?.revision())
    }

    /// Compares two members without hashes.
    async fn events(&self, one: usize, other: usize, resumed_at: Option<i64>) -> Outcome<Likeness> {
        let scope = Scope {
            resumed_at,
            hashes: None,
        };
        Ok(compare(&self.members[one], &self.members[other], scope).await?.likeness)
    }

    /// Does `work` while two keys are overwritten with one value, which makes neighboring revisions as alike as they can be.
    async fn under_writes<T>(&self, work: impl Future<Output = Outcome<T>>) -> Outcome<T> {
        self.put("busy-0", 1).await?;
        let write = async |writer: usize| -> Outcome {
            loop {
                self.put(&format!("busy-{}", writer % 2), 1).await?;
            }
        };
        tokio::select! {
            result = work => result,
            failures = join_all((0..16).map(write)) => Err(format!("{failures:?}").into()),
        }
    }
}

async fn snapshot(folder: &TempDir, keys: &[&str]) -> Outcome<PathBuf> {
    let etcd = LocalEtcd::builder(programs()).start().await?;
    for key in keys {
        etcd.client(0).await.put(*key, "value", None).await?;
    }
    let file = folder.path().join(format!("{}.db", keys.join("-")));
    output(&mut etcd.etcdctl(&format!("snapshot save {}", file.display()))).await?;
    Ok(file)
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn one_missing_write_is_found_every_time_under_writes_that_never_pause() -> Outcome {
    let cluster = Cluster::forked([&["a"], &["a", "b"], &["a", "b"]]).await?;
    let rounds = async {
        for _ in 0..10 {
            assert_eq!(cluster.events(0, 1, None).await?, Differs);
            assert_eq!(cluster.events(2, 0, None).await?, Differs);
            assert_eq!(cluster.events(1, 2, None).await?, SameEvents);
        }
        Ok(())
    };
    cluster.under_writes(rounds).await
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn other_writes_at_equal_revisions_are_found_from_the_resumption_and_by_hashes_of_any_size() -> Outcome {
    let cluster = Cluster::forked([&["a", "odd"], &["a", "b"], &["a", "b"]]).await?;
    assert_eq!(cluster.events(0, 1, None).await?, Differs, "it is the present revision");
    cluster.put("later", 1).await?;
    assert_eq!(cluster.events(0, 1, None).await?, SameEvents);
    // At revision 2, the other write was still in the member's WAL.
    for resumed_at in [2, 3] {
        assert_eq!(cluster.events(0, 1, Some(resumed_at)).await?, Differs);
        assert_eq!(cluster.events(1, 2, Some(resumed_at)).await?, SameEvents);
    }
    for _ in 0..40 {
        cluster.put("large", 1 << 20).await?;
    }
    let hashes = Hashes::at(cluster.put("last", 1).await?);
    let [odd, one, other] = &cluster.members[..] else {
        unreachable!("there are three")
    };
    assert_eq!(
        cluster.events(1, 2, Some(3)).await?,
        SameEvents,
        "the response is too large"
    );
    assert_eq!(cluster.events(0, 1, None).await?, SameEvents);
    assert!(hashes.compare(odd, one, Pause::Unnoticed).await.is_err());
    assert_eq!(hashes.compare(odd, one, Pause::Any).await?, Differs);
    assert_eq!(hashes.compare(one, other, Pause::Any).await?, SameHash);
    Ok(())
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn a_new_or_restored_store_has_no_events_to_wait_for() -> Outcome {
    assert_eq!(Cluster::empty().await?.events(0, 1, Some(1)).await?, SameEvents);
    let folder = tempfile::tempdir()?;
    let file = snapshot(&folder, &["a"]).await?;
    let builder = LocalEtcd::builder(programs()).members(3);
    let restored = builder.snapshot(&file, &["--bump-revision=1000", "--mark-compacted"]);
    let cluster = Cluster::of(restored.start().await?).await?;
    assert_eq!(cluster.events(0, 1, None).await?, SameEvents);
    let first = cluster.put("first", 1).await?;
    assert_eq!(cluster.events(0, 1, Some(first - 1)).await?, SameEvents);
    Ok(())
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn a_compaction_at_a_deletion_raises_no_alarm() -> Outcome {
    let cluster = Cluster::empty().await?;
    let mut client = cluster.members[0].client.clone();
    let mut round = async || -> Outcome {
        cluster.put("gone", 1).await?;
        let deleted = client.delete("", Some(DeleteOptions::new().with_all_keys())).await?;
        let revision = deleted.header().ok_or("no header")?.revision();
        let hashes = Hashes::at(revision);
        let scope = Scope {
            resumed_at: Some(revision),
            hashes: Some(&hashes),
        };
        let (compacted, by_events, by_hashes) = tokio::join!(
            client.compact(revision, None),
            cluster.events(0, 1, Some(revision)),
            compare(&cluster.members[1], &cluster.members[2], scope)
        );
        compacted?;
        assert!(!by_events?.differs() && !by_hashes?.likeness.differs());
        Ok(())
    };
    for _ in 0..10 {
        round().await?;
    }
    let rounds = async {
        for _ in 0..10 {
            round().await?;
        }
        Ok(())
    };
    cluster.under_writes(rounds).await?;
    let revision = cluster.put("last", 1).await?;
    cluster.etcd.compact(revision).await;
    assert_eq!(cluster.events(0, 1, Some(revision - 1)).await?, SameEvents);
    Ok(())
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn with_authentication_only_root_compares() -> Outcome {
    let mut cluster = Cluster::forked([&["a", "odd"], &["a", "b"], &["a", "b"]]).await?;
    let mut client = cluster.members[0].client.clone();
    for user in ["root", "reader"] {
        client.user_add(user, "secret", None).await?;
        client.role_add(user).await?;
        client.user_grant_role(user, user).await?;
    }
    let lowest_key = etcd_client::Permission::read("\0");
    client.role_grant_permission("reader", lowest_key).await?;
    client.auth_enable().await?;
    for (user, expected) in [("root", "Ok(Differs)"), ("reader", "permission denied")] {
        for (index, member) in cluster.members.iter_mut().enumerate() {
            let options = ConnectOptions::new().with_user(user, "secret");
            let login = async || Ok(Client::connect([cluster.etcd.url(index)], Some(options.clone())).await?);
            member.client = until("authentication to be enabled", secs(60), login).await?;
        }
        let result = format!("{:?}", cluster.events(0, 1, None).await);
        assert!(result.contains(expected), "{user}: {result}");
    }
    Ok(())
}
