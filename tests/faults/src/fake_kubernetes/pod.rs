//! A pod and its kubelet: two containers over one volume, in one network namespace.

use std::cell::{Cell, RefCell};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use muster_api::protocol::transport::Transport;
use rustix::process::Signal;
use tokio::sync::broadcast;
use tokio::task::AbortHandle;
use tokio::time::timeout;

use super::container::{Container, Image, Line};
use super::{CLUSTER, NAMESPACE, api, probe};
use crate::run::Kit;
use crate::stage::gate::Gate;
use crate::stage::net::Net;
use crate::stage::processes::{Process, TIME_TO_END};
use crate::stage::proxy::Proxies;
use crate::stage::{apart, door};
use crate::wait::secs;

/// The time that a hook and etcd's end may take; Muster asks for 120 s.
pub(super) const GRACE: Duration = secs(60);

/// The programs that pods run, copied inside.
#[derive(Debug, Clone)]
pub(crate) struct Programs {
    pub(crate) agent: PathBuf,
    /// The launcher and hook.
    pub(crate) launcher: PathBuf,
    /// The door before etcd.
    pub(crate) door: PathBuf,
}

/// The spec of a pod.
#[derive(Debug, Clone)]
pub(crate) struct Spec {
    pub(crate) seat: u32,
    /// The number of pods that the seat had before.
    pub(crate) nth: u8,
    pub(crate) volume: PathBuf,
    pub(crate) etcd: PathBuf,
    pub(crate) options: &'static str,
    /// The ways in which it is reached.
    pub(crate) transport: Transport,
    pub(crate) folder: PathBuf,
}

/// A pod that runs.
#[derive(Debug)]
pub(crate) struct Pod {
    /// The spec that it was made from.
    pub(crate) spec: Spec,
    pub(crate) uid: String,
    pub(crate) address: Ipv4Addr,
    pub(crate) agent: Rc<Container>,
    pub(crate) etcd: Rc<Container>,
    /// True if it is being deleted.
    pub(crate) terminating: Cell<bool>,
    /// True if its readiness probe succeeds.
    pub(crate) ready: Rc<Cell<bool>>,
    launcher: PathBuf,
    netns: PathBuf,
    proxies: RefCell<Option<Proxies>>,
    door: AbortHandle,
    probe: AbortHandle,
}

impl Pod {
    pub(crate) fn start(
        spec: Spec,
        net: Net,
        gate: &Arc<Gate>,
        kit: &Kit,
        lines: &broadcast::Sender<Line>,
    ) -> Result<Rc<Self>> {
        let programs = &kit.programs;
        let tls = kit.tls.as_ref().filter(|_| spec.transport.has_tls());
        let name = format!("{CLUSTER}-{}", spec.seat);
        let uid = format!("uid-{}-{}", spec.seat, spec.nth);
        let folder = spec.folder.join(&uid);
        std::fs::create_dir_all(folder.join("run"))?;
        let (netns, address) = net.plug(spec.seat, spec.nth)?;
        write_settings(&folder, net)?;
        let proxies = Proxies::start(&netns, spec.seat, gate.clone(), tls.cloned())?;
        let door = door::keep(&folder.join("run"), spec.seat, gate.clone())?;
        let image = |part: &str, program: &Path, role: &str, more: &[(&str, &str)]| {
            let certificates = tls.map(|tls| tls.environment(spec.transport)).unwrap_or_default();
            Image {
                name: format!("{name}/{part}"),
                netns: netns.clone(),
                folder: folder.clone(),
                volume: spec.volume.clone(),
                command: vec![program.display().to_string(), role.to_owned()],
                environment: environment(more).chain(certificates).collect(),
                log: spec.folder.join(format!("{name}.{}-{part}.log", spec.nth)),
            }
        };
        let api = format!("http://{}:{}", net.gateway(), api::PORT);
        let etcd = spec.etcd.display().to_string();
        let agent = image(
            "agent",
            &programs.agent,
            "serve",
            &[
                ("POD_NAME", &name),
                ("POD_NAMESPACE", NAMESPACE),
                ("POD_UID", &uid),
                ("POD_IP", &address.to_string()),
                ("MUSTER_API_SERVER", &api),
                ("MUSTER_ETCD_IMAGE", &etcd),
                ("MUSTER_ETCD_OPTIONS", spec.options),
                ("MUSTER_LOG", "info,muster_agent=debug"),
            ],
        );
        let door_program = programs.door.display().to_string();
        let launcher = image(
            "etcd",
            &programs.launcher,
            "launch",
            &[("MUSTER_ETCD_BINARY", &door_program), (door::REAL, &etcd)],
        );
        let ready = Rc::new(Cell::new(false));
        Ok(Rc::new(Self {
            probe: probe::keep(address, ready.clone()),
            ready,
            uid,
            address,
            agent: Container::start(agent, lines.clone()),
            etcd: Container::start(launcher, lines.clone()),
            terminating: Cell::new(false),
            netns,
            proxies: RefCell::new(Some(proxies)),
            door,
            launcher: programs.launcher.clone(),
            spec,
        }))
    }

    /// The agent's own process, below the one that keeps it running.
    pub(crate) fn worker(&self) -> Option<Process> {
        self.agent.processes().into_iter().nth(1)
    }

    /// etcd, or what is about to become it.
    pub(crate) fn etcd_process(&self) -> Option<Process> {
        self.etcd.processes().into_iter().nth(1)
    }

    /// Ends it as the kubelet does: hook, etcd, agent.
    pub(crate) async fn delete(&self) -> Result<()> {
        self.terminating.set(true);
        self.agent.no_more_starts();
        self.etcd.no_more_starts();
        if let Some(mut hook) = self.etcd.beside(&self.launcher, "leave") {
            let mut hook = hook.spawn()?;
            tokio::select! {
                _ = timeout(GRACE, hook.wait()) => {}
                // With the container ends its hook.
                () = self.etcd.ended() => {}
            }
        }
        self.etcd.signal(Signal::TERM);
        if timeout(GRACE, self.etcd.ended()).await.is_err() {
            self.etcd.kill();
        }
        self.agent.signal(Signal::TERM);
        if timeout(secs(5), self.agent.ended()).await.is_err() {
            self.agent.kill();
        }
        self.remove().await
    }

    /// Ends it like a lost node.
    pub(crate) async fn kill(&self) -> Result<()> {
        self.terminating.set(true);
        for container in [&self.agent, &self.etcd] {
            container.no_more_starts();
            container.kill();
        }
        self.remove().await
    }

    async fn remove(&self) -> Result<()> {
        let ended = async {
            self.etcd.ended().await;
            self.agent.ended().await;
        };
        timeout(TIME_TO_END, ended).await.context("the containers do not end")?;
        self.door.abort();
        self.probe.abort();
        let proxies = self.proxies.borrow_mut().take();
        // It waits for a thread.
        drop(proxies);
        if self.netns.exists() {
            Net::unplug(&self.netns)?;
        }
        Ok(())
    }
}

/// The variables of every container, and some more.
fn environment(more: &[(&str, &str)]) -> impl Iterator<Item = (String, String)> {
    let all = [("MUSTER_CLUSTER", CLUSTER)].into_iter().chain(more.iter().copied());
    // `make coverage` builds agents that write their counters to this file.
    let name = "LLVM_PROFILE_FILE";
    let coverage = std::env::var(name).ok().map(|file| (name.to_owned(), file));
    all.map(|(name, value)| (name.to_owned(), value.to_owned()))
        .chain(coverage)
}

/// Writes what every container of a pod needs to find others by their names.
pub(crate) fn write_settings(folder: &Path, net: Net) -> Result<()> {
    let gateway = net.gateway();
    let domain = super::DOMAIN;
    std::fs::write(
        folder.join("resolv.conf"),
        format!(
            "nameserver {gateway}\nsearch {NAMESPACE}.svc.{domain} svc.{domain} {domain}\noptions ndots:5 timeout:2 attempts:2\n"
        ),
    )?;
    Ok(())
}

/// Copies the programs of this folder inside, and `etcdctl` to where hooks look for it: beside etcd.
pub(crate) fn bring_programs(folder: &Path, etcdctl: &Path) -> Result<Programs> {
    let bring = |name: &str| apart::bring(&folder.join(name), &format!("all/{name}"));
    apart::bring(etcdctl, "all/etcdctl")?;
    apart::bring(&std::env::current_exe()?, "all/etcdutl")?;
    Ok(Programs {
        agent: bring("muster-agent").context("build it first: cargo build -p muster-agent")?,
        launcher: bring("muster-launcher").context("build it first: cargo build -p muster-agent")?,
        door: apart::bring(&std::env::current_exe()?, "all/etcd")?,
    })
}
