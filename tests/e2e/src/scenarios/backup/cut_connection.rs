//! A backup whose connection to the store is cut leaves a complete snapshot or none.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;

use crate::bed::Bed;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{SECRET_KEY, authority, fill};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "backup-s3-cut",
    "the connection to S3 is cut at many offsets, briefly and permanently: each listed snapshot is complete, and the next backup works",
    cut_anywhere
)
.within(1_800)
.needs(&[Tool::Versitygw])];

/// Cuts in each direction.
const CUTS: u64 = 24;
/// Seconds that the program waits for a store that is gone, and for one that comes back.
const PATIENCE: [&str; 2] = ["2", "30"];

/// The bytes that have to pass in one direction until the connection is cut.
#[derive(Clone, Copy, Debug)]
enum CutPoint {
    Never,
    /// Bytes of requests to the store.
    Sent(u64),
    /// Bytes of responses, after the store has carried out the request.
    Answered(u64),
}

/// A TCP proxy for the store that can cut its connections.
struct FrailWay {
    store: String,
    cut: Cell<CutPoint>,
    /// True if new connections also fail after the cut.
    for_good: Cell<bool>,
    is_cut: Cell<bool>,
    /// True if a connection carries less than a megabyte a second.
    is_slow: Cell<bool>,
    sent: Cell<u64>,
    answered: Cell<u64>,
}

impl FrailWay {
    /// Starts the proxy; returns its address.
    async fn open(store: &str) -> Result<(Rc<Self>, SocketAddr)> {
        let way = Rc::new(Self {
            store: store.to_owned(),
            cut: Cell::new(CutPoint::Never),
            for_good: Cell::default(),
            is_cut: Cell::default(),
            is_slow: Cell::default(),
            sent: Cell::default(),
            answered: Cell::default(),
        });
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let opened = Rc::clone(&way);
        tokio::task::spawn_local(async move {
            while let Ok((client, _)) = listener.accept().await {
                let way = Rc::clone(&opened);
                // Both connections close when this task finishes.
                tokio::task::spawn_local(async move { way.carry(client).await });
            }
        });
        Ok((way, address))
    }

    /// Resets the counters, and sets the next cut.
    fn reset(&self, cut: CutPoint, for_good: bool) {
        self.cut.set(cut);
        self.for_good.set(for_good);
        self.is_cut.set(false);
        self.sent.set(0);
        self.answered.set(0);
    }

    async fn carry(&self, client: TcpStream) -> Result<()> {
        if self.is_cut.get() && self.for_good.get() {
            return Ok(());
        }
        let store = TcpStream::connect(&self.store).await?;
        let ((from_client, to_client), (from_store, to_store)) = (client.into_split(), store.into_split());
        let limit = |cut: Option<u64>| cut.filter(|_| !self.is_cut.get());
        let (requests, answers) = match self.cut.get() {
            CutPoint::Never => (None, None),
            CutPoint::Sent(at) => (limit(Some(at)), None),
            CutPoint::Answered(at) => (None, limit(Some(at))),
        };
        tokio::select! {
            ended = self.pass(from_client, to_store, &self.sent, requests) => ended,
            ended = self.pass(from_store, to_client, &self.answered, answers) => ended,
        }
    }

    /// Forwards bytes until the connection closes, or the total of all connections reaches the limit.
    async fn pass(
        &self,
        mut from: impl AsyncRead + Unpin,
        mut to: impl AsyncWrite + Unpin,
        count: &Cell<u64>,
        limit: Option<u64>,
    ) -> Result<()> {
        let mut buffer = vec![0; 16 << 10];
        loop {
            let read = from.read(&mut buffer).await?;
            if read == 0 {
                return Ok(());
            }
            if self.is_slow.get() {
                tokio::time::sleep(Duration::from_millis(17)).await;
            }
            let passed = count.get() + read as u64;
            let beyond = limit
                .and_then(|limit| passed.checked_sub(limit))
                .filter(|_| !self.is_cut.get());
            let good = read - usize::try_from(beyond.unwrap_or(0))?.min(read);
            to.write_all(&buffer[..good]).await?;
            to.flush().await?;
            count.set(passed);
            if beyond.is_some() {
                self.is_cut.set(true);
                return Ok(());
            }
        }
    }
}

/// The program, as a Job runs it.
struct Program {
    path: PathBuf,
    folder: PathBuf,
    store: String,
    endpoint: String,
}

impl Program {
    /// Runs it with the store's settings from `settings`; returns what it printed, and whether it succeeded.
    async fn run(&self, settings: &str, patience: &str, arguments: &[&str]) -> Result<(bool, String)> {
        let mut command = Command::new(&self.path);
        command.args(arguments).args(["--patience", patience]);
        command
            .args(["--store", &self.store, "--settings"])
            .arg(self.folder.join(settings));
        // Credentials from the environment, as a platform provides them. The Jobs of other scenarios use a Secret.
        command.envs([("AWS_ACCESS_KEY_ID", "muster"), ("AWS_SECRET_ACCESS_KEY", SECRET_KEY)]);
        let output = command.kill_on_drop(true).output().await?;
        let said = [output.stdout, output.stderr].concat();
        Ok((output.status.success(), String::from_utf8_lossy(&said).into_owned()))
    }

    async fn save(&self, patience: &str) -> Result<(bool, String)> {
        let (result, endpoint) = (self.folder.join("result"), format!("--endpoints={}", self.endpoint));
        let result = format!("--result={}", result.display());
        self.run("frail", patience, &["save", "--cluster=test/demo", &endpoint, &result])
            .await
    }

    /// The keys of the snapshots that the store shows.
    async fn keys(&self) -> Result<BTreeSet<String>> {
        let (good, table) = self.run("direct", PATIENCE[1], &["list"]).await?;
        ensure!(good, "{table}");
        let lines = table.lines().filter(|line| line.starts_with("test/demo/"));
        Ok(lines
            .filter_map(|line| line.split_whitespace().next())
            .map(str::to_owned)
            .collect())
    }

    /// Reads a snapshot, which the program checks against its entry.
    async fn check(&self, key: &str) -> Result<()> {
        let file = self.folder.join("fetched");
        let (good, said) = self
            .run(
                "direct",
                PATIENCE[1],
                &["fetch", "--key", key, &file.display().to_string()],
            )
            .await?;
        ensure!(good, "the store shows {key}, which is not whole: {said}");
        Ok(std::fs::remove_file(file)?)
    }
}

/// The image's `muster-backup`, which was built for the test cluster.
fn program(cx: &Ctx) -> Result<PathBuf> {
    let targets = std::fs::read_dir(cx.world.bed.root().join("target"))?;
    let mut built = targets
        .flatten()
        .map(|entry| entry.path().join("release/muster-backup"));
    built.find(|file| file.is_file()).context("run `make images` first")
}

fn settings(folder: &Path, endpoint: &str, authority: &str) -> Result<()> {
    std::fs::create_dir_all(folder)?;
    for (name, value) in [
        ("AWS_ENDPOINT", endpoint),
        ("ca.crt", authority),
        ("AWS_REGION", "us-east-1"),
    ] {
        std::fs::write(folder.join(name), value)?;
    }
    Ok(())
}

async fn cut_anywhere(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").without_tls();
    demo.create(1).await?;
    fill(&demo).await?;
    let endpoint = Bed::find()?.call(&["s3", "up"]).await?;
    let (way, address) = FrailWay::open(endpoint.trim_start_matches("https://")).await?;
    let folder = cx.world.bed.root().join("out/backup-s3-cut");
    _ = std::fs::remove_dir_all(&folder);
    let authority = authority(cx).await?;
    settings(&folder.join("direct"), &endpoint, &authority)?;
    settings(&folder.join("frail"), &format!("https://{address}"), &authority)?;
    let program = Program {
        path: program(cx)?,
        folder: folder.clone(),
        store: format!("s3://backups/{}", cx.namespace),
        endpoint: format!("http://{}", demo.address(0).await?),
    };
    let (good, said) = program.save(PATIENCE[1]).await?;
    ensure!(good, "{said}");
    let (sent, answered) = (way.sent.get(), way.answered.get());
    cx.note(format!("a backup sends {sent} bytes, and gets {answered}"));
    let mut known = program.keys().await?;
    let (mut saved, mut failed) = (0, 0);
    let cuts = (0..CUTS).flat_map(|n| {
        // Some cuts are close to the end, in the snapshot's metadata entry and the responses to it.
        let at = |total: u64| {
            if n % 3 == 0 {
                total - total / 4_000 * n / 3
            } else {
                total * n / CUTS
            }
        };
        [CutPoint::Sent(at(sent)), CutPoint::Answered(at(answered))]
    });
    for (cut, for_good) in cuts.flat_map(|cut| [(cut, false), (cut, true)]) {
        way.reset(cut, for_good);
        let (good, said) = program.save(PATIENCE[usize::from(!for_good)]).await?;
        let now = program.keys().await?;
        let new: Vec<_> = now.difference(&known).collect();
        for key in &new {
            program.check(key).await?;
        }
        let what = format!("{cut:?}, for good: {for_good}: {} new, {said}", new.len());
        ensure!(new.len() <= 1 && (!good || new.len() == 1), "{what}");
        ensure!(good || for_good, "a moment's cut fails a backup: {what}");
        ensure!(
            good || said.contains("the store") || said.contains("snapshot"),
            "no cause is told: {what}"
        );
        *(if good { &mut saved } else { &mut failed }) += 1;
        known = now;
    }
    cx.note(format!("{saved} backups succeeded in spite of a cut, {failed} failed"));
    ensure!(failed > 0, "no cut was for good");
    cx.step("the store is there again, and slow: the next backup works");
    way.is_slow.set(true);
    way.reset(CutPoint::Never, false);
    let (good, said) = program.save(PATIENCE[1]).await?;
    ensure!(good, "{said}");
    let newest = program.keys().await?;
    program
        .check(newest.difference(&known).next().context("no new snapshot")?)
        .await?;
    without_bucket(program).await?;
    Ok(std::fs::remove_dir_all(&folder)?)
}

/// A missing bucket is reported with the store's own error.
async fn without_bucket(program: Program) -> Result<()> {
    let store = "s3://missing".to_owned();
    let (good, said) = Program { store, ..program }.save(PATIENCE[1]).await?;
    ensure!(!good && said.contains("NoSuchBucket"), "{said}");
    Ok(())
}
