//! Throughput beside the same etcd without Muster. This file makes the clusters; tests/tools/client-load measures and compares.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use crate::cluster::{Cluster, service_host};
use crate::ctx::Ctx;
use crate::go_client::{self, HTTP_PORT, Program, certificates, member_host, member_urls};
use crate::wait::{secs, until};
use crate::{plain, procs};

/// A way to run etcd.
#[derive(Debug, Clone, Copy)]
struct Setup {
    name: &'static str,
    /// False for a plain StatefulSet with kubeadm's flags.
    muster: bool,
    /// True if the HTTP gateway has its own port.
    split: bool,
}

impl Setup {
    const fn new(name: &'static str, muster: bool, split: bool) -> Self {
        Self { name, muster, split }
    }

    fn cluster(self, cx: &Ctx, size: u32) -> Cluster<'_> {
        cx.cluster(&format!("{}-{size}", self.name)).with_tls()
    }
}

const TUNED: Setup = Setup::new("tuned", false, true);
const MUSTER: Setup = Setup::new("muster", true, true);
const KUBEADM: Setup = Setup::new("kubeadm", false, false);
const ONE_PORT: Setup = Setup::new("muster-one-port", true, false);

pub(super) async fn compare(cx: &Ctx) -> Result<()> {
    std::fs::create_dir_all(folder(cx))?;
    let mut tables = measure(cx, 1, &[TUNED, MUSTER, KUBEADM, ONE_PORT], 170).await?;
    tables += &measure(cx, 3, &[TUNED, MUSTER], 130).await?;
    let file = folder(cx).join("throughput.txt");
    std::fs::write(&file, &tables)?;
    let below = tables.lines().filter(|row| row.to_lowercase().contains("below"));
    cx.note(format!("{} rows are below the aim: {}", below.count(), file.display()));
    Ok(())
}

/// The folder for the tables and profiles.
fn folder(cx: &Ctx) -> PathBuf {
    cx.world.bed.root().join("out/bench-clients").join(&cx.version)
}

/// Whether `make bench-clients PPROF=1` asks for CPU profiles.
fn profiling() -> bool {
    std::env::var("MUSTER_PPROF").is_ok_and(|value| value == "1")
}

/// Compares each setup of Muster with its plain neighbours in the list, for about `seconds`; returns the tables.
async fn measure(cx: &Ctx, size: u32, setups: &[Setup], seconds: u32) -> Result<String> {
    create(cx, size, setups).await?;
    let mut targets = Vec::new();
    for setup in setups {
        targets.push(target(cx, size, *setup).await?);
    }
    let name = |setup: Setup| setup.cluster(cx, size).name();
    let pairs = setups.windows(2).map(|pair| {
        if pair[0].muster {
            [name(pair[0]), name(pair[1])]
        } else {
            [name(pair[1]), name(pair[0])]
        }
    });
    let pairs: Vec<_> = pairs.collect();
    let plan = json!({ "targets": targets, "pairs": pairs, "seconds": seconds, "profiles": folder(cx) });
    cx.step(format!("rounds for {seconds} s with size {size}"));
    cx.watch.pause(true);
    let tables = Program::start(cx, "throughput", &plan).await?.finish().await?;
    cx.watch.pause(false);
    println!("{tables}");
    Ok(tables)
}

/// The plain StatefulSets get the certificates of [`MUSTER`], which therefore name their hosts too.
async fn create(cx: &Ctx, size: u32, setups: &[Setup]) -> Result<()> {
    let (ours, others): (Vec<Setup>, Vec<Setup>) = setups.iter().partition(|setup| setup.muster);
    let mut hosts = Vec::new();
    for cluster in others.iter().map(|setup| setup.cluster(cx, size)) {
        hosts.push(service_host(cluster.name(), &cx.namespace));
        hosts.extend((0..size).map(|seat| member_host(&cluster, seat)));
    }
    for setup in ours {
        let cluster = setup.cluster(cx, size);
        let mut manifest = if setup.split {
            go_client::manifest(&cluster, size)
        } else {
            cluster.manifest(size)
        };
        manifest["spec"]["tls"] = json!({ "mode": "Auto", "dnsNames": hosts });
        if profiling() {
            manifest["spec"]["etcdOptions"] = json!(["--enable-pprof=true"]);
        }
        cx.kubectl.apply(&manifest).await?;
    }
    let issuer = MUSTER.cluster(cx, size);
    let files = until("the operator to issue certificates", secs(60), async || {
        let (mut files, agent) = (
            certificates(&issuer, "server").await?,
            certificates(&issuer, "agent").await?,
        );
        files["member.crt"] = agent["tls.crt"].clone();
        files["member.key"] = agent["tls.key"].clone();
        Ok(files)
    })
    .await?;
    for setup in others {
        let cluster = setup.cluster(cx, size);
        let metadata = json!({ "name": format!("{}-client-tls", cluster.name()) });
        let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": files });
        cx.kubectl.create(&secret).await?;
        let flags = plain_flags(&cx.version, setup.split);
        plain::create(&cluster, size, &flags.iter().map(String::as_str).collect::<Vec<_>>()).await?;
    }
    for setup in setups {
        setup.cluster(cx, size).converged(size, secs(120)).await?;
    }
    Ok(())
}

/// kubeadm's flags (`cmd/kubeadm/app/phases/etcd/local.go`), and Muster's certificate for connecting to peers.
fn plain_flags(version: &str, split: bool) -> Vec<String> {
    let (check, experimental) = if version.trim_start_matches('v').starts_with("3.5.") {
        ("--experimental-initial-corrupt-check=true", "experimental-")
    } else {
        ("--feature-gates=InitialCorruptCheck=true", "")
    };
    let mut flags = vec![
        check.to_owned(),
        format!("--{experimental}watch-progress-notify-interval=5s"),
        "--snapshot-count=10000".into(),
        "--peer-client-cert-file=/tls/member.crt".into(),
        "--peer-client-key-file=/tls/member.key".into(),
        format!("--enable-pprof={}", profiling()),
    ];
    flags.extend(split.then(|| format!("--listen-client-http-urls=https://0.0.0.0:{HTTP_PORT}")));
    flags
}

/// A cluster as the program's plan names it. With the list of members, it does not matter which of them leads.
async fn target(cx: &Ctx, size: u32, setup: Setup) -> Result<Value> {
    let cluster = setup.cluster(cx, size);
    let mut pids = Vec::new();
    for seat in (0..size).map(|seat| cluster.seat(seat)) {
        let etcd = procs::find(|process| process.is_etcd_of(&cx.namespace, &seat))?.pop();
        pids.push(etcd.with_context(|| format!("no etcd process of {seat}"))?.pid);
    }
    let client = if setup.muster { setup } else { MUSTER };
    let mut target = json!({
        "name": cluster.name(),
        "endpoints": member_urls(&cluster, 0..size),
        "certificates": certificates(&client.cluster(cx, size), "client").await?,
        "pids": pids,
    });
    if profiling() && setup.split {
        target["profileURL"] = json!(format!("https://{}:{HTTP_PORT}", member_host(&cluster, 0)));
    }
    Ok(target)
}
