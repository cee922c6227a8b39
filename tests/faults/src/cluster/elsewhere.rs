//! An etcd cluster that runs elsewhere, without agents: the seats are to move in.

use std::cell::RefCell;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::rc::Rc;

use anyhow::{Context as _, Result, ensure};
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::names::{CLIENT_PORT, PEER_PORT};

use super::judge::Settled;
use super::{Cluster, etcd};
use crate::fake_kubernetes::container::{Container, Image};
use crate::fake_kubernetes::pod::write_settings;
use crate::stage::net::Net;
use crate::stage::processes::{Process, TIME_TO_END};
use crate::stage::proxy::Proxies;
use crate::wait::{secs, until};

/// The members, by the numbers that they have beside the seats.
const MEMBERS: std::ops::Range<u32> = 5..8;

/// A member that no agent looks after.
pub(crate) struct Member {
    /// Its number beside the seats.
    pub(crate) number: u32,
    pub(crate) address: Ipv4Addr,
    etcd: Rc<Container>,
    netns: PathBuf,
    proxies: RefCell<Option<Proxies>>,
}

fn host(number: u32) -> String {
    format!("old-{number}.elsewhere")
}

fn peer_url(number: u32) -> String {
    format!("http://{}:{PEER_PORT}", host(number))
}

fn client_url(number: u32) -> String {
    format!("http://{}:{CLIENT_PORT}", host(number))
}

/// The record of a cluster whose seats are to join these members.
pub(crate) fn record() -> BirthRecord {
    BirthRecord {
        joins: MEMBERS.map(client_url).collect(),
        ..BirthRecord::unclaimed("", true)
    }
}

/// Starts the members, in plain text.
pub(crate) fn start(cluster: &Cluster, net: Net) -> Result<Vec<Member>> {
    let plugged = MEMBERS.map(|number| Ok((number, net.plug(number, 0)?)));
    let plugged = plugged.collect::<Result<Vec<_>>>()?;
    // etcd looks all names up as it starts.
    for (number, (_, address)) in &plugged {
        cluster.names.publish(&host(*number), *address);
    }
    let everybody = MEMBERS.map(|number| format!("old-{number}={}", peer_url(number)));
    let everybody = everybody.collect::<Vec<_>>().join(",");
    let member = |(number, (netns, address)): (u32, (PathBuf, Ipv4Addr))| {
        let name = format!("old-{number}");
        let folder = cluster.folder.join(&name);
        let volume = folder.join("volume");
        std::fs::create_dir_all(folder.join("run"))?;
        std::fs::create_dir_all(&volume)?;
        write_settings(&folder, net)?;
        let arguments = [
            format!("--name={name}"),
            "--data-dir=/var/lib/etcd/data".into(),
            format!("--listen-peer-urls=http://0.0.0.0:{PEER_PORT}"),
            format!("--listen-client-urls=http://0.0.0.0:{CLIENT_PORT}"),
            format!("--initial-advertise-peer-urls={}", peer_url(number)),
            format!("--advertise-client-urls={}", client_url(number)),
            format!("--initial-cluster={everybody}"),
        ];
        let program = cluster.kit.etcd_of(number).display().to_string();
        let image = Image {
            log: cluster.folder.join(format!("{name}.log")),
            name,
            netns: netns.clone(),
            folder,
            volume,
            command: [program].into_iter().chain(arguments).collect(),
            environment: vec![],
        };
        Ok(Member {
            number,
            address,
            proxies: RefCell::new(Some(Proxies::start(&netns, number, cluster.gate.clone(), None)?)),
            etcd: Container::start(image, cluster.lines.clone()),
            netns,
        })
    };
    plugged.into_iter().map(member).collect()
}

/// Waits until the members serve. Of the seats there is none yet.
pub(crate) async fn serves(cluster: &Cluster) -> Result<Settled> {
    until("the members elsewhere", secs(60), async || {
        let (_, leader) = cluster.leader().await?;
        let view = etcd::fenced_view(leader).await?;
        let started = view.members.iter().filter(|member| !member.name.is_empty()).count();
        ensure!(started == MEMBERS.len(), "{started} have started");
        // One that is removed ends, and would only say so again and again.
        cluster
            .elsewhere
            .borrow()
            .iter()
            .for_each(|member| member.etcd.no_more_starts());
        Ok(Settled {
            cluster_id: view.cluster_id,
            members: [].into(),
        })
    })
    .await
}

impl Member {
    /// etcd itself.
    pub(crate) fn process(&self) -> Option<Process> {
        self.etcd.processes().into_iter().next()
    }

    /// Ends it, with its network.
    pub(crate) async fn end(&self) -> Result<()> {
        self.etcd.no_more_starts();
        self.etcd.kill();
        let ended = tokio::time::timeout(TIME_TO_END, self.etcd.ended());
        ended.await.context("a member elsewhere does not end")?;
        let proxies = self.proxies.borrow_mut().take();
        // It waits for a thread.
        drop(proxies);
        Net::unplug(&self.netns)
    }
}
