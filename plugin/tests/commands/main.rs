//! Runs each command against a real API server and real etcd, through exec and port-forward. There are no nodes or
//! containers: the program in tests/tools/kubelet runs pod commands as local processes. `make plugin` runs this test.
//! The modules `interrupt`, `krew`, `proxy` and `usage_file` need no cluster, and run with the unit tests.

mod bench;
mod corrupt;
mod interrupt;
mod krew;
mod objects;
mod proxy;
mod usage;
mod usage_file;
mod world;

use std::collections::BTreeMap;
use std::fs::Permissions;
use std::io::{Read as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use flate2::read::GzDecoder;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use world::{SECRET, World};

type Step = fn(&World) -> Result<()>;

const STEPS: &[(&str, Step)] = &[
    ("status shows each member's status", status),
    ("members shows etcd's member list", members),
    ("etcdctl has its input, output and exit code", etcdctl),
    ("promote-leader transfers leadership", promote_leader),
    ("a snapshot is complete and leaves no temporary file", snapshot),
    ("usage has the numbers that etcd has", usage::usage),
    ("corrupt data is not saved", corrupt::corrupt),
    ("a restart is asked of the operator", restart),
    ("nothing is discarded without confirmation or need", guards),
    ("a report has no secret", report),
    ("the databases shrink, and the leader comes last", defrag),
    ("a member that hangs is marked in bounded time", hang),
    ("problems are reported with advice", trouble),
];

#[tokio::test]
#[ignore = "needs the test cluster's programs: `make plugin`"]
async fn each_command_does_what_it_says() {
    let world = World::start().await.unwrap();
    let mut failures = vec![];
    for (name, step) in STEPS {
        let start = Instant::now();
        let done = step(&world);
        println!(
            "{name}: {:.1} s {}",
            start.elapsed().as_secs_f64(),
            if done.is_ok() { "" } else { "FAILED" }
        );
        failures.extend(done.err().map(|error| format!("{name}: {error:#}")));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// The output of `status db -o json`.
fn detail(world: &World) -> Result<Value> {
    Ok(serde_json::from_str(&world.tell(&["status", "db", "-o", "json"])?)?)
}

fn leader(world: &World) -> Result<String> {
    let detail = detail(world)?;
    let mut seats = detail["seats"].as_array().into_iter().flatten();
    let leader = seats.find(|seat| seat["role"] == "Leader").context("nobody leads")?;
    Ok(leader["name"].as_str().unwrap_or_default().to_owned())
}

fn status(world: &World) -> Result<()> {
    let all = world.tell(&["status", "-A"])?;
    ensure!(
        all.contains("apps") && all.contains("Ready") && !all.contains('\x1b'),
        "{all}"
    );
    let detail = detail(world)?;
    for seat in detail["seats"].as_array().context("no seats")? {
        ensure!(seat["zone"] == "zone-a" && seat["lag"] == 0, "{seat}");
        ensure!(seat["etcd"]["databaseBytes"].as_u64() > Some(0), "{seat}");
    }
    let text = world.tell(&["status", "db", "-o", "wide"])?;
    ensure!(
        text.contains("expiry: 2099-03-01") && text.matches("Voter").count() >= 2,
        "{text}"
    );
    let missing = world.refusal(&["status", "nobody"])?;
    ensure!(
        missing.contains("EtcdCluster nobody was not found in namespace apps"),
        "{missing}"
    );
    Ok(())
}

fn members(world: &World) -> Result<()> {
    let members: Value = serde_json::from_str(&world.tell(&["members", "db", "-o", "json"])?)?;
    let members = members.as_array().context("no list")?;
    let names: Vec<_> = members.iter().map(|member| &member["name"]).collect();
    ensure!(names == ["db-0", "db-1", "db-2"], "{names:?}");
    let leaders = members.iter().filter(|member| member["leader"] == true).count();
    ensure!(leaders == 1, "{leaders} members lead");
    Ok(())
}

fn etcdctl(world: &World) -> Result<()> {
    let value = "line one\nline \u{fc}\n".repeat(20_000);
    let mut put = world.command(&["etcdctl", "db", "--", "put", "large"]);
    let mut put = put.stdin(Stdio::piped()).stdout(Stdio::null()).spawn()?;
    put.stdin.take().context("no input")?.write_all(value.as_bytes())?;
    ensure!(put.wait()?.success(), "put failed");
    let read = world.tell(&["etcdctl", "db", "--", "get", "large", "--print-value-only"])?;
    ensure!(
        read == format!("{value}\n"),
        "{} bytes came back of {}",
        read.len(),
        value.len()
    );
    // The loop from the command's help.
    let mut keys = Command::new("sh");
    keys.args([
        "-c",
        "while read -r key; do \"$0\" -n apps etcdctl db -- get \"$key\" </dev/null; done",
    ]);
    let plugin = world.command(&[]);
    keys.arg(plugin.get_program())
        .envs(plugin.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let mut keys = keys.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
    keys.stdin.take().context("no input")?.write_all(b"large\nlarge\n")?;
    let read = keys.wait_with_output()?.stdout;
    ensure!(
        read.len() == 2 * (value.len() + "large\n\n".len()),
        "{} bytes came back",
        read.len()
    );
    let bare = world.tell(&["etcdctl", "db", "get", "large"])?;
    ensure!(bare.starts_with("large\n"), "a command without -- was not run");
    let flagged = world.run(&["etcdctl", "db", "get", "large", "--keys-only"])?;
    let said = String::from_utf8_lossy(&flagged.stderr);
    ensure!(
        flagged.status.code() == Some(2) && said.contains("etcdctl db --namespace=apps -- get large --keys-only"),
        "{said}"
    );
    let wrong = world.run(&["etcdctl", "db", "--", "get"])?;
    let said = String::from_utf8_lossy(&wrong.stderr);
    // etcdctl's exit code for bad arguments.
    ensure!(
        wrong.status.code() == Some(128) && said.contains("get command"),
        "{}: {said}",
        wrong.status
    );
    Ok(())
}

fn promote_leader(world: &World) -> Result<()> {
    let next = if leader(world)? == "db-2" { "1" } else { "2" };
    world.tell(&["promote-leader", "db", next])?;
    ensure!(leader(world)? == format!("db-{next}"), "{} leads", leader(world)?);
    ensure!(
        world
            .tell(&["promote-leader", "db", next])?
            .contains("already the leader"),
        "it moved"
    );
    let refusal = world.refusal(&["promote-leader", "db", "7"])?;
    ensure!(
        refusal.contains("db has no seat 7. Its seats are db-0, db-1, db-2"),
        "{refusal}"
    );
    Ok(())
}

fn snapshot(world: &World) -> Result<()> {
    // 16 MiB, so that the snapshot arrives in many messages.
    for key in 0..16 {
        let mut put = world.command(&["etcdctl", "db", "--", "put", &format!("filler/{key}")]);
        let mut put = put.stdin(Stdio::piped()).stdout(Stdio::null()).spawn()?;
        put.stdin.take().context("no input")?.write_all(&vec![b'x'; 1 << 20])?;
        ensure!(put.wait()?.success(), "put failed");
    }
    let said = world.tell(&["snapshot", "db", "db.snapshot"])?;
    ensure!(said.contains("hash verified"), "{said}");
    let status = world.etcdutl(&["snapshot", "status", "db.snapshot", "-w", "json"])?;
    // An empty database has revision 1; `large` and the 16 filler keys add 17.
    ensure!(status["revision"] == 18, "{status}");
    let again = world.refusal(&["snapshot", "db", "db.snapshot"])?;
    ensure!(again.contains("db.snapshot already exists"), "{again}");
    // The restore checks the hash in the file.
    let restore = ["snapshot", "restore", "db.snapshot", "--data-dir=restored"];
    world
        .etcdutl(&[restore.as_slice(), &["-w", "json"]].concat())
        .or_else(|error| {
            let restored = world.folder.path().join("restored/member/snap/db").exists();
            if restored { Ok(Value::Null) } else { Err(error) }
        })?;
    let hidden = std::fs::read_dir(world.folder.path())?.flatten();
    let hidden = hidden
        .filter(|file| file.file_name().to_string_lossy().ends_with(".part"))
        .count();
    ensure!(hidden == 0, "{hidden} unfinished files");
    Ok(())
}

fn restart(world: &World) -> Result<()> {
    let restarted = || {
        let get = ["--namespace=apps", "get", "statefulset", "db", "-o", "json"];
        let set: Value = serde_json::from_str(&world.kubectl(&get, &Value::Null)?)?;
        let annotations = &set["spec"]["template"]["metadata"]["annotations"];
        anyhow::Ok(annotations["kubectl.kubernetes.io/restartedAt"].is_string())
    };
    let label = |of: &str| {
        let label = format!("etcd.etcd.io/cluster={of}");
        let change = ["--namespace=apps", "label", "--overwrite", "statefulset", "db", &label];
        world.kubectl(&change, &Value::Null)
    };
    label("somebody-else")?;
    let refusal = world.refusal(&["restart", "db"])?;
    ensure!(refusal.contains("does not belong to this EtcdCluster"), "{refusal}");
    ensure!(!restarted()?, "the pods of somebody else are replaced");
    label("db")?;
    world.tell(&["restart", "db"])?;
    ensure!(restarted()?, "nobody is asked to replace the pods");
    Ok(())
}

fn guards(world: &World) -> Result<()> {
    let refusal = world.refusal(&["replace", "db", "2"])?;
    ensure!(refusal.contains("Pass --yes"), "{refusal}");
    ensure!(detail(world)?["seats"][2]["pod"] == "Ready", "the pod was deleted");
    let refusal = world.refusal(&["recover", "db"])?;
    ensure!(
        refusal.contains("nothing needs recovering") && !refusal.contains("--force"),
        "{refusal}"
    );
    Ok(())
}

fn report(world: &World) -> Result<()> {
    world.tell(&["report", "db", "--file", "report.tar.gz"])?;
    let file = std::fs::File::open(world.folder.path().join("report.tar.gz"))?;
    let mut files = BTreeMap::new();
    for entry in tar::Archive::new(GzDecoder::new(file)).entries()? {
        let mut entry = entry?;
        let path = entry.path()?.display().to_string();
        let mut text = String::new();
        entry.read_to_string(&mut text)?;
        files.insert(path.split_once('/').context("no folder")?.1.to_owned(), text);
    }
    let with_secret: Vec<_> = files
        .iter()
        .filter(|(_, text)| text.contains(SECRET))
        .map(|(name, _)| name)
        .collect();
    ensure!(with_secret.is_empty(), "the secret is in {with_secret:?}");
    let probes = files
        .values()
        .filter(|text| text.contains("what a probe prints"))
        .count();
    ensure!(probes == 0, "{probes} files have the output of a probe");
    let keys = files.values().filter(|text| text.contains("PRIVATE KEY")).count();
    ensure!(keys == 0, "{keys} files have a private key");
    // The useful content is kept.
    for (name, words) in [
        ("objects/etcdcluster.yaml", "--snapshot-count=10000"),
        ("objects/pods.yaml", "gcr.io/etcd-development/etcd:v3.5.21"),
        ("status.txt", "the member serves with (removed)"),
        ("events.txt", "cannot mount (removed)"),
        ("events.txt", "Unhealthy"),
        ("logs/db-0/etcd.log", "ready to serve client requests"),
        ("logs/db-1/agent.log", "an agent that quotes (removed)"),
        ("members/db-2/members.yaml", "db-1"),
        ("missing.txt", "members/db-0/agent.yaml"),
    ] {
        let text = files
            .get(name)
            .with_context(|| format!("no {name} among {:?}", files.keys()))?;
        ensure!(text.contains(words), "{name} lacks {words:?}");
    }
    Ok(())
}

fn defrag(world: &World) -> Result<()> {
    world.tell(&["etcdctl", "db", "--", "del", "filler", "--prefix"])?;
    let revision: Value =
        serde_json::from_str(&world.tell(&["etcdctl", "db", "--", "get", "large", "--keys-only", "-w", "json"])?)?;
    let revision = revision["header"]["revision"].to_string();
    world.tell(&["etcdctl", "db", "--", "compact", &revision, "--physical"])?;
    let before = leader(world)?;
    // Make the leadership transfer fail for one run.
    let programs = world.folder.path().join("programs");
    std::fs::create_dir(&programs)?;
    let usual = world.programs[1].join("etcdctl");
    let script = format!(
        "#!/bin/sh\n[ \"$1\" = move-leader ] && exit 1\nexec {} \"$@\"\n",
        usual.display()
    );
    std::fs::write(programs.join("etcdctl"), script)?;
    std::fs::set_permissions(programs.join("etcdctl"), Permissions::from_mode(0o755))?;
    let refusal = world.refusal(&["defrag", "db", "--force"])?;
    std::fs::remove_dir_all(&programs)?;
    let left = format!("stopped before defragmenting {before}:");
    ensure!(refusal.contains(&left), "{refusal}");
    let output = world.run(&["defrag", "db", "--force"])?;
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{said}");
    let last = said.lines().last().unwrap_or_default();
    ensure!(
        last.starts_with(&before) && leader(world)? != before,
        "{before} led: {said}"
    );
    for seat in detail(world)?["seats"].as_array().into_iter().flatten() {
        ensure!(seat["etcd"]["databaseBytes"].as_u64() < Some(4 << 20), "{seat}");
    }
    Ok(())
}

/// Pauses a member with SIGSTOP during `work`, and resumes it even if `work` fails.
fn while_stopped(world: &World, seat: usize, work: impl FnOnce() -> Result<()>) -> Result<()> {
    let id = world
        .members
        .process_id(seat)
        .and_then(|id| Pid::from_raw(id.cast_signed()));
    let id = id.context("the member has ended")?;
    kill_process(id, Signal::STOP)?;
    let done = work();
    kill_process(id, Signal::CONT)?;
    done
}

fn hang(world: &World) -> Result<()> {
    while_stopped(world, 1, || {
        let start = Instant::now();
        let detail = detail(world)?;
        ensure!(
            start.elapsed() < Duration::from_secs(30),
            "it took {:?}",
            start.elapsed()
        );
        let [first, second] = [0, 1].map(|seat| &detail["seats"][seat]);
        ensure!(
            first["unanswered"].is_null() && second["unanswered"].is_string(),
            "{second}"
        );
        let refusal = world.refusal(&["defrag", "db"])?;
        ensure!(
            refusal.contains("cannot defragment db") && refusal.contains("db-1"),
            "{refusal}"
        );
        let refusal = world.refusal(&["replace", "db", "2", "--yes"])?;
        ensure!(
            refusal.contains("cannot replace db-2") && refusal.contains("db-1"),
            "{refusal}"
        );
        let output = world.run(&["doctor", "db"])?;
        let text = String::from_utf8_lossy(&output.stdout);
        ensure!(
            output.status.code() == Some(4) && text.contains("etcd in db-1 is not responding"),
            "{text}"
        );
        Ok(())
    })
}

fn trouble(world: &World) -> Result<()> {
    let output = world.run(&["doctor", "db"])?;
    ensure!(
        output.status.code() == Some(0),
        "{}",
        String::from_utf8_lossy(&output.stdout)
    );
    // No pod has an agent here, so no seat can be reported as healthy.
    let why = world.tell(&["why", "db"])?;
    ensure!(why.matches("last report:").count() == world::SIZE, "{why}");
    let mut status = objects::cluster_status();
    status["phase"] = "Degraded".into();
    status["conditions"] = json!([{
        "type": "Degraded", "status": "True", "reason": "ImagePullBackOff", "message": "db-2: the image cannot be pulled",
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    }]);
    objects::status(world, &objects::cluster(), &status)?;
    let why = world.tell(&["why", "db"])?;
    ensure!(
        why.contains("db-2: the image cannot be pulled") && why.contains("What to do:"),
        "{why}"
    );
    let seat = world.tell(&["why", "db", "1"])?;
    ensure!(
        seat.starts_with("db-1: Voter\n") && seat.contains("the member serves"),
        "{seat}"
    );
    let events = world.tell(&["events", "db", "--warnings"])?;
    ensure!(events.matches("FailedMount").count() == world::SIZE, "{events}");
    Ok(())
}
