//! A store on a file system that is really full: a small tmpfs in a mount namespace of its own.

use std::io::ErrorKind;
use std::process::Stdio;
use std::time::Duration;

use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_bolt::sha256::Sha256;
use tokio::io::AsyncReadExt as _;
use tokio::process::{Child, Command};

use crate::disasters::save;
use crate::etcd::{Member, member, snapshot};
use crate::world::{CLUSTER, World, closed_port};

const NIGHTLY: &str = "--schedule=nightly";
const KEEP_ONE: [&str; 2] = [NIGHTLY, "--keep-last=1"];

/// A world whose store lasts as long as the process.
async fn small_world() -> (World, Child) {
    let world = World::new();
    let folder = world.path("mount");
    std::fs::create_dir(&folder).unwrap();
    let mut command = Command::new("unshare");
    command.args((!rustix::process::geteuid().is_root()).then_some("--map-root-user"));
    command.args([
        "--mount",
        "sh",
        "-ec",
        r#"mount -t tmpfs -o size=4m tmpfs "$0"; echo; exec cat"#,
    ]);
    let mut holder = command
        .arg(&folder)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let signal = holder.stdout.as_mut().unwrap().read_u8().await;
    signal.expect("mounting a tmpfs needs root or user namespaces");
    let mounted = format!("/proc/{}/root{}", holder.id().unwrap(), folder.display());
    std::os::unix::fs::symlink(mounted, world.path("store")).unwrap();
    (world, holder)
}

fn fill(world: &World) {
    let written = std::fs::write(world.path("store/filler"), vec![1; 4 << 20]);
    assert_eq!(written.unwrap_err().kind(), ErrorKind::StorageFull);
}

fn voter() -> Member {
    member(snapshot(50))
}

fn has(world: &World, snapshot: &SavedSnapshot) -> bool {
    world.files().iter().filter(|it| it.starts_with(&snapshot.key)).count() == 2
}

/// Tries a backup that does not fit, and returns the message.
async fn does_not_fit(world: &World, member: Member, more: &[&str]) -> String {
    let url = member.start().await;
    let failure = world.failure(&[&crate::save::save(&url)[..], more].concat()).await;
    assert_eq!(failure.reason, Reason::StoreFull.name(), "{failure:?}");
    failure.message
}

#[tokio::test]
#[ignore = "make long-tests: it mounts a tmpfs"]
async fn keeping_fewer_snapshots_frees_a_full_volume() {
    let (world, _holder) = small_world().await;
    let first = save(&world, 4, voter(), &[NIGHTLY]).await;
    let second = save(&world, 5, voter(), &[NIGHTLY]).await;
    fill(&world);
    let before = world.files();
    does_not_fit(&world, voter(), &[NIGHTLY]).await;
    let message = does_not_fit(&world, voter(), &[NIGHTLY, "--keep-last=2"]).await;
    assert_eq!(world.files(), before);
    let new = world.save(&voter().start().await, &KEEP_ONE).await;
    assert_eq!(new.pruned, [first.key, second.key]);
    assert!(message.contains("This schedule keeps 2 ("), "{message}");
}

#[tokio::test]
#[ignore = "make long-tests: it mounts a tmpfs"]
async fn a_full_volume_keeps_the_newest_good_snapshot_and_what_others_need() {
    let (world, _holder) = small_world().await;
    let predecessor = save(&world, 2, Member { cluster: 4, ..voter() }, &[NIGHTLY]).await;
    let weekly = save(&world, 3, voter(), &["--schedule=weekly"]).await;
    let base = save(&world, 4, voter(), &[NIGHTLY]).await;
    let excess = save(&world, 5, voter(), &[NIGHTLY]).await;
    let good = save(&world, 6, voter(), &[NIGHTLY]).await;
    let truncated = save(&world, 7, voter(), &[NIGHTLY]).await;
    save(&world, 8, voter(), &[NIGHTLY, "--doubtful"]).await;
    std::fs::write(world.path(&format!("store/{}.db.zst", truncated.key)), "x").unwrap();
    segment(&world, (5, "000000"), (9, "010000"));
    fill(&world);
    let message = does_not_fit(&world, member(snapshot(1000)), &KEEP_ONE).await;
    let left = [&predecessor, &weekly, &base, &excess, &good].map(|it| has(&world, it));
    assert_eq!(left, [true, true, true, false, true]);
    assert!(message.contains(&predecessor.key), "{message}");
}

#[tokio::test]
#[ignore = "make long-tests: it mounts a tmpfs"]
async fn a_second_restore_makes_room_but_keeps_the_newest_of_each_predecessor() {
    let (world, _holder) = small_world().await;
    let restored = |cluster: u64| Member {
        cluster,
        revision: cluster * 1_000_000_000_000,
        ..voter()
    };
    let first = save(&world, 2, voter(), &[NIGHTLY]).await;
    let mut second = Vec::new();
    for writes in 0..3 {
        second.push(save(&world, restored(6).revision + writes, restored(6), &[NIGHTLY]).await);
    }
    fill(&world);
    let keep_three = [NIGHTLY, "--keep-last=3"];
    does_not_fit(&world, restored(7), &[NIGHTLY, "--keep-last=3", "--doubtful"]).await;
    let newest = world.path(&format!("store/{}.db.zst", second[2].key));
    let aside = world.path("store/aside");
    std::fs::rename(&newest, &aside).unwrap();
    does_not_fit(&world, restored(7), &keep_three).await;
    std::fs::rename(&aside, &newest).unwrap();
    let new = world.save(&restored(7).start().await, &keep_three).await;
    assert_eq!(new.pruned, [second[0].key.as_str()]);
    assert!(has(&world, &first) && has(&world, &second[2]));
}

#[tokio::test]
#[ignore = "make long-tests: it mounts a tmpfs"]
async fn data_whose_entry_does_not_fit_is_not_left_behind() {
    let (world, _holder) = small_world().await;
    let first = save(&world, 4, voter(), &[]).await;
    fill(&world);
    std::fs::remove_file(world.path(&format!("store/{}.db.zst", first.key))).unwrap();
    let before = world.files();
    let message = does_not_fit(&world, voter(), &[]).await;
    assert!(message.contains(".json"), "{message}");
    assert_eq!(world.files(), before);
}

#[tokio::test]
#[ignore = "make long-tests: it mounts a tmpfs"]
async fn a_shorter_window_frees_a_full_volume() {
    let (world, _holder) = small_world().await;
    save(&world, 9, voter(), &[NIGHTLY]).await;
    let expired = segment(&world, (1, "000000"), (3, "000000"));
    segment(&world, (3, "000000"), (5, "000001"));
    segment(&world, (5, "000001"), (20, "050000"));
    let window = |seconds: u32| format!("{CLUSTER}/windows/{}-{seconds}-nightly.json", instance());
    write(&world, &window(259_200));
    fill(&world);
    let (_socket, url) = closed_port();
    let mut command = world.command(&["archive", "--cluster", CLUSTER, "--endpoints", &url, NIGHTLY]);
    let _archiver = command.args(["--window=1h", "--prune-interval=100ms"]).spawn().unwrap();
    let recorded = async {
        while !world.files().contains(&window(3600)) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), recorded).await.unwrap();
    assert!(!world.files().contains(&expired));
}

/// The tag of a cluster without `--instance`.
fn instance() -> String {
    Sha256::default().hexadecimal()[..8].to_owned()
}

/// Writes a segment without real content between two revisions, each with its time on the day of the snapshots. Returns its path.
fn segment(world: &World, (first, from): (u64, &str), (last, to): (u64, &str)) -> String {
    let timeline = format!("20200101T000000000Z-{:016x}-{}", voter().cluster, instance());
    let name = format!("{first:019}-{last:019}-20200101T{from}000Z-20200101T{to}000Z-l-1-0000000000000000.seg1");
    let path = format!("{CLUSTER}/segments/{timeline}/{name}");
    write(world, &path);
    path
}

fn write(world: &World, path: &str) {
    let path = world.path("store").join(path);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, "x").unwrap();
}
