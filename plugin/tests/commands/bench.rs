//! `make bench-usage`: the time of `usage` as a ratio to that of `snapshot`, and its memory. A wrong count fails it.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Txn, TxnOp};
use serde_json::Value;

use crate::world::World;

/// Each key is written twice. Four records fill a page, so that the database has 2 GB.
const KEYS: u64 = 1_000_000;
const VALUE: usize = 800;
/// Puts in a transaction.
const BATCH: u64 = 100;
const ROUNDS: usize = 3;
/// The commands of a round. At depth 4, each key has a prefix of its own.
const COMMANDS: [&str; 4] = [
    "snapshot db db.snapshot",
    "usage db -o json",
    "usage db --depth 4 -o json",
    "usage --file db.snapshot -o json",
];

#[tokio::test]
#[ignore = "a benchmark: `make bench-usage`"]
async fn usage_is_timed_against_a_snapshot() -> Result<()> {
    let percent = env::var("MUSTER_BENCH_PERCENT").unwrap_or_default();
    let percent: u64 = if percent.is_empty() { 100 } else { percent.parse()? };
    let keys = KEYS * percent / 100;
    let world = World::with_members(1, &["--quota-backend-bytes=8000000000"]).await?;
    fill(&world, keys).await?;
    let folder = world.folder.path();
    let mut results = COMMANDS.map(|_| vec![]);
    for _ in 0..ROUNDS {
        for (line, results) in COMMANDS.iter().zip(&mut results) {
            let words: Vec<_> = line.split(' ').collect();
            results.push(measure(world.command(&words), &folder.join("output"))?);
            if line.starts_with("usage") {
                let usage: Value = serde_json::from_slice(&fs::read(folder.join("output"))?)?;
                let total = &usage["total"];
                ensure!(total["keys"] == keys && total["writes"] == 2 * keys, "{total}");
                ensure!(!line.contains("--depth") || usage["prefixCount"] == keys, "{usage}");
            }
        }
        let size = fs::metadata(folder.join("db.snapshot"))?.len();
        println!("{keys} keys in {:.2} GB", size as f64 / 1e9);
        fs::remove_file(folder.join("db.snapshot"))?;
    }
    println!("| Command | Seconds | To `snapshot` | Memory |\n|---|--:|--:|--:|");
    for (line, rounds) in COMMANDS.iter().zip(&results) {
        let [_, seconds, _] = spread(rounds.iter().map(|round| round.0));
        let ratios = rounds.iter().zip(&results[0]);
        let [least, ratio, most] = spread(ratios.map(|(round, snapshot)| round.0 / snapshot.0));
        let memory = rounds.iter().map(|round| round.1).max().unwrap_or(0);
        println!("| `{line}` | {seconds:.1} | {ratio:.2}x ({least:.2}–{most:.2}) | {memory} MiB |");
    }
    Ok(())
}

async fn fill(world: &World, keys: u64) -> Result<()> {
    let mut client = world.members.client(0).await;
    let put = |number: u64| {
        let number = number % keys;
        let key = format!(
            "/registry/kind-{}/team-{}/object-{number}/state",
            number % 30,
            number % 1000
        );
        TxnOp::put(key, vec![b'v'; VALUE], None)
    };
    for first in (0..2 * keys).step_by(BATCH as usize) {
        let puts: Vec<_> = (first..first + BATCH).map(put).collect();
        client.txn(Txn::new().and_then(puts)).await?;
    }
    // No command is to compete with the writeback of the member's files.
    rustix::fs::sync();
    Ok(())
}

/// Runs a command, and returns its seconds and its peak resident memory in MiB.
fn measure(mut command: Command, output: &Path) -> Result<(f64, u64)> {
    let start = Instant::now();
    let mut child = command.stdout(Stdio::from(fs::File::create(output)?)).spawn()?;
    let mut peak = None;
    let status = loop {
        if let Some(status) = child.try_wait()? {
            break status;
        }
        let status = fs::read_to_string(format!("/proc/{}/status", child.id()))?;
        let kib = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
        peak = peak.max(kib.and_then(|kib| kib.trim_end_matches("kB").trim().parse::<u64>().ok()));
        thread::sleep(Duration::from_millis(10));
    };
    ensure!(status.success(), "{command:?} ended with {status}");
    Ok((
        start.elapsed().as_secs_f64(),
        peak.context("no memory was seen")? / 1024,
    ))
}

/// The minimum, the median and the maximum.
fn spread(values: impl Iterator<Item = f64>) -> [f64; 3] {
    let mut values: Vec<_> = values.collect();
    values.sort_by(f64::total_cmp);
    [0, values.len() / 2, values.len() - 1].map(|at| values[at])
}
