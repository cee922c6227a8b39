//! `save`, `list` and `fetch`.

use std::os::unix::fs::PermissionsExt as _;

use muster_api::Reason;

use crate::etcd::{End, Member, REVISION, member, snapshot};
use crate::world::{CLUSTER, World, closed_port, terminate};

#[tokio::test]
async fn a_snapshot_that_is_saved_comes_back_as_it_was() {
    let world = World::new();
    let data = snapshot(100);
    let url = member(data.clone()).start().await;
    let saved = world.save(&url, &["--schedule", "nightly"]).await;
    assert_eq!(
        (saved.size, saved.revision),
        (data.len() as u64, REVISION.cast_signed())
    );
    assert!(saved.stored_size < saved.size * 2 / 3, "{saved:?}");
    assert_eq!(
        world.files(),
        [format!("{}.db.zst", saved.key), format!("{}.json", saved.key)]
    );
    let listed = world.run(&["list", CLUSTER]).await.unwrap();
    assert!(listed.lines().nth(1).unwrap().starts_with(&saved.key), "{listed}");
    assert_eq!(world.run(&["list", "prod/other"]).await.unwrap().lines().count(), 1);
    let file = world.path("db.snapshot");
    let fetch = ["fetch", "--latest-of", CLUSTER, file.to_str().unwrap()];
    world.run(&fetch).await.unwrap();
    assert!(std::fs::read(&file).unwrap() == data);
    assert!(world.run(&fetch).await.unwrap_err().contains("exists"));
}

#[tokio::test]
async fn the_least_behind_follower_gives_the_snapshot() {
    let world = World::new();
    let (right, wrong) = (snapshot(2), snapshot(3));
    let of = |id, applied, learner, data: &_| Member {
        id,
        applied,
        learner,
        ..member(Clone::clone(data))
    };
    let members = [
        of(1, 9, false, &wrong),
        of(2, 7, false, &wrong),
        of(3, 8, false, &right),
        of(4, 9, true, &wrong),
    ];
    let (_socket, closed) = closed_port();
    let mut urls = vec![closed];
    for member in members {
        urls.push(member.start().await);
    }
    assert_eq!(world.save(&urls.join(","), &[]).await.size, right.len() as u64);
}

#[tokio::test]
async fn a_member_that_is_cut_off_gives_no_snapshot_while_another_has_all_writes() {
    let world = World::new();
    let (right, wrong) = (snapshot(2), snapshot(3));
    let leader = member(right.clone()).start().await;
    let follower = Member {
        id: 2,
        applied: 3,
        cut_off: true,
        ..member(wrong)
    };
    let urls = format!("{leader},{}", follower.start().await);
    assert_eq!(world.save(&urls, &[]).await.size, right.len() as u64);
}

#[tokio::test]
async fn without_a_quorum_the_member_with_most_is_saved_and_no_older_snapshot_goes() {
    let world = World::new();
    let nightly = ["--schedule", "nightly", "--keep-last", "1"];
    let good = world.save(&member(snapshot(2)).start().await, &nightly).await;
    let (most, less) = (snapshot(3), snapshot(4));
    let of = |id, applied, data| Member {
        id,
        applied,
        cut_off: true,
        ..member(data)
    };
    let urls = [of(1, 9, most.clone()).start().await, of(2, 8, less).start().await].join(",");
    let saved = world.save(&urls, &nightly).await;
    assert_eq!(saved.size, most.len() as u64);
    assert_eq!(saved.pruned, [""; 0]);
    assert!(
        world.files().contains(&format!("{}.json", good.key)),
        "{:?}",
        world.files()
    );
}

#[tokio::test]
async fn nothing_is_saved_of_members_that_differ() {
    let world = World::new();
    let one = member(snapshot(2)).start().await;
    let other = Member {
        id: 2,
        hash: 98,
        ..member(snapshot(2))
    };
    let failure = world.failure(&save(&format!("{one},{}", other.start().await))).await;
    assert_eq!(failure.reason, Reason::MembersDiffer.name());
    assert!(world.files().is_empty());
}

/// Starts a large database for each revision, and returns their URLs. The first is the preferred source, and has other content.
async fn at_revisions(revisions: &[u64]) -> String {
    let mut urls = Vec::new();
    for (id, revision) in (1..).zip(revisions) {
        let member = Member {
            id,
            leader: 2,
            size: 2 << 30,
            revision: *revision,
            ..member(snapshot(if id == 1 { 3 } else { 2 }))
        };
        urls.push(member.start().await);
    }
    urls.join(",")
}

#[tokio::test]
async fn a_member_whose_revision_is_not_the_majoritys_gives_no_snapshot() {
    for odd in [41, 43] {
        let saved = World::new().save(&at_revisions(&[odd, 42, 42]).await, &[]).await;
        assert_eq!((saved.revision, saved.size), (42, snapshot(2).len() as u64));
    }
}

#[tokio::test]
async fn a_large_member_with_other_events_at_the_same_revision_gives_no_snapshot() {
    let mut urls = Vec::new();
    for (id, last_key, pages) in [(1, "other", 3), (2, "key", 2), (3, "key", 2)] {
        let member = Member {
            id,
            leader: 2,
            size: 2 << 30,
            last_key,
            ..member(snapshot(pages))
        };
        urls.push(member.start().await);
    }
    let saved = World::new().save(&urls.join(","), &[]).await;
    assert_eq!(saved.size, snapshot(2).len() as u64);
}

#[tokio::test]
async fn nothing_is_saved_if_revisions_differ_and_no_majority_is_known() {
    let (_socket, down) = closed_port();
    let with_one_down = format!("{},{down}", at_revisions(&[43, 42]).await);
    for urls in [with_one_down, at_revisions(&[43, 42, 41]).await] {
        let world = World::new();
        assert_eq!(world.failure(&save(&urls)).await.reason, Reason::MembersDiffer.name());
        assert!(world.files().is_empty());
        assert!(world.save(&urls, &["--doubtful"]).await.doubtful);
    }
}

#[tokio::test]
async fn the_revision_of_another_cluster_or_of_a_member_that_is_cut_off_fails_no_backup() {
    let behind = Member {
        id: 2,
        leader: 2,
        revision: 7,
        ..member(snapshot(3))
    };
    let stranger = Member {
        cluster: 6,
        ..behind.clone()
    };
    let cut_off = Member {
        cut_off: true,
        ..behind
    };
    for other in [stranger, cut_off] {
        let urls = format!("{},{}", at_revisions(&[42]).await, other.start().await);
        assert_eq!(World::new().save(&urls, &[]).await.revision, 42);
    }
}

#[tokio::test]
async fn hashes_after_different_compactions_say_nothing() {
    let world = World::new();
    let one = member(snapshot(2)).start().await;
    let other = Member {
        id: 2,
        hash: 98,
        compacted: 2,
        ..member(snapshot(2))
    };
    world.save(&format!("{one},{}", other.start().await), &[]).await;
}

/// A member that compares a large one answers nobody for seconds.
#[tokio::test]
async fn large_databases_are_not_compared() {
    let world = World::new();
    let large = Member {
        size: 2 << 30,
        ..member(snapshot(2))
    };
    let other = Member {
        id: 2,
        hash: 98,
        ..large.clone()
    };
    let urls = format!("{},{}", large.start().await, other.start().await);
    world.save(&urls, &[]).await;
}

#[tokio::test]
async fn without_a_voter_there_is_no_snapshot() {
    let world = World::new();
    let learner = Member {
        leader: 2,
        learner: true,
        ..member(snapshot(2))
    };
    let (_socket, closed) = closed_port();
    for endpoints in [closed, learner.start().await] {
        let failure = world.failure(&save(&endpoints)).await;
        assert_eq!(failure.reason, Reason::NoMemberAnswers.name());
    }
}

#[tokio::test]
async fn a_stream_that_breaks_off_or_is_damaged_leaves_nothing() {
    let world = World::new();
    let data = snapshot(100);
    let mut damaged = data.to_vec();
    damaged[5000] ^= 1;
    let whole = data.len();
    let ends = [0, 1, 512, 544, whole / 2, whole - 33, whole - 32, whole - 1].map(End::Early);
    let broken = ends.map(|end| Member {
        end,
        ..member(data.clone())
    });
    let silent = Member {
        end: End::Silent(whole - 32),
        ..member(data.clone())
    };
    for member in broken.into_iter().chain([member(damaged.into()), silent]) {
        let end = member.end;
        let failure = world
            .failure(&[&save(&member.start().await)[..], &["--patience", "1"]].concat())
            .await;
        assert_eq!(failure.reason, Reason::SnapshotFailed.name(), "{end:?}: {failure:?}");
        assert_eq!(world.files(), [""; 0], "{end:?}");
    }
}

#[tokio::test]
async fn a_run_that_is_told_to_end_leaves_nothing() {
    let world = World::new();
    // So much that the upload begins before the end.
    let data = snapshot(5000);
    let url = Member {
        end: End::Silent(data.len() - 32),
        ..member(data)
    }
    .start()
    .await;
    let child = world.command(&save(&url)).spawn().unwrap();
    // The upload has begun.
    while !world.files().iter().any(|name| name.contains(".db.zst")) {
        tokio::task::yield_now().await;
    }
    let output = terminate(child).await;
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(world.files(), [""; 0]);
    assert!(format!("{:?}", world.result()).contains(Reason::BackupInterrupted.name()));
}

#[tokio::test]
async fn runs_of_the_same_second_do_not_share_a_name() {
    let world = World::new();
    let url = member(snapshot(2)).start().await;
    let one = save(&url);
    let (first, second) = tokio::join!(world.run(&one), world.run(&one));
    assert_eq!((first.is_ok(), second.is_ok()), (true, true), "{first:?} {second:?}");
    assert_eq!(world.files().len(), 4, "{:?}", world.files());
}

#[tokio::test]
async fn retention_deletes_old_snapshots_of_the_schedule_and_old_remains() {
    let world = World::new();
    let url = member(snapshot(2)).start().await;
    let by_hand = world.save(&url, &[]).await;
    let nightly = ["--schedule", "nightly", "--keep-last", "1"];
    let old = world.save(&url, &nightly).await;
    let folder = world.path("store").join(CLUSTER);
    for (name, days) in [
        ("20200101T000000Z-1.db.zst", 2),
        ("20200101T000000Z-2.db.zst.age", 2),
        ("20200101T000000Z-3.begun", 2),
        ("20200101T000000Z-4.db.zst#1", 2),
        ("20200101T000000Z-4.json#1", 2),
        ("20200101T000000Z-5.db.zst", 0),
        ("of-another-tool.db.zst", 2),
    ] {
        let file = std::fs::File::create(folder.join(name)).unwrap();
        let then = std::time::SystemTime::now() - std::time::Duration::from_secs(days * 86_400);
        file.set_modified(then).unwrap();
    }
    let new = world.save(&url, &nightly).await;
    assert_eq!(new.pruned, [old.key]);
    let mut left = vec![
        format!("{CLUSTER}/20200101T000000Z-5.db.zst"),
        format!("{CLUSTER}/of-another-tool.db.zst"),
    ];
    for key in [by_hand.key, new.key] {
        left.extend([format!("{key}.db.zst"), format!("{key}.json")]);
    }
    left.sort();
    assert_eq!(world.files(), left);
}

/// etcd itself, and what it says to a good snapshot, is in the end-to-end scenario `backup-claim`.
#[tokio::test]
async fn a_snapshot_that_etcd_does_not_take_is_not_kept() {
    let url = member(snapshot(100)).start().await;
    let scripts = [
        ("echo 'Error: no snapshot' >&2; exit 1", "", "no snapshot"),
        ("echo '{\"revision\":41}'", "", "revision 41"),
        (
            "echo '{\"revision\":42}'; touch \"$3\"",
            "echo 'cannot open the data' >&2; exit 2",
            "cannot open the data",
        ),
    ];
    for (etcdutl, etcd, words) in scripts {
        let programs = tempfile::tempdir().unwrap();
        for (name, script) in [("etcdutl", etcdutl), ("etcd", etcd)] {
            let file = programs.path().join(name);
            std::fs::write(&file, format!("#!/bin/sh\n{script}\n")).unwrap();
            std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o755)).unwrap();
        }
        let path = format!("{}:{}", programs.path().display(), std::env::var("PATH").unwrap());
        let world = World::with_path(path);
        let folder = programs.path().to_str().unwrap();
        let failure = world.failure(&[&save(&url)[..], &["--verify", folder]].concat()).await;
        assert_eq!(failure.reason, Reason::SnapshotFailed.name(), "{failure:?}");
        assert!(failure.message.contains(words), "{failure:?}");
        assert_eq!(world.files(), [""; 0]);
        assert_eq!(
            std::fs::read_dir(folder).unwrap().count(),
            2,
            "the scratch folder stays"
        );
    }
}

#[tokio::test]
async fn without_etcdutl_no_snapshot_is_taken_and_the_remedy_is_named() {
    let url = member(snapshot(100)).start().await;
    let empty = tempfile::tempdir().unwrap();
    let folder = empty.path().to_str().unwrap();
    let world = World::with_path(folder.to_owned());
    let failure = world.failure(&[&save(&url)[..], &["--verify", folder]].concat()).await;
    assert_eq!(failure.reason, Reason::InvalidBackup.name(), "{failure:?}");
    for words in ["none was taken", "no etcdutl", "spec.image"] {
        assert!(failure.message.contains(words), "{failure:?}");
    }
    assert_eq!(world.files(), [""; 0]);
}

/// The arguments that save the cluster of these endpoints.
pub(crate) fn save(endpoints: &str) -> [&str; 5] {
    ["save", "--cluster", CLUSTER, "--endpoints", endpoints]
}
