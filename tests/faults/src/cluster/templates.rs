//! Clusters to begin with: made once in a run, the ordinary way, and copied for each case.
//!
//! They are not fresh from the founding: seat 0 has lost its volume once and joined again,
//! and seat 2 was scaled away and came back, so both have an old volume with the data of a
//! member that was removed.

use std::collections::HashMap;
use std::path::Path;
use std::rc::Rc;

use anyhow::{Context as _, Result};
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::transport::{PeerListener, Transport};

use super::judge;
use super::volumes::Volumes;
use super::{
    Cluster,
    writer::{check_writes, start_writer},
};
use crate::cases::restore;
use crate::run::Kit;
use crate::wait::{secs, until};

/// A cluster whose power went off.
pub(crate) struct Template {
    volumes: Volumes,
    birth: BirthRecord,
    replicas: u32,
    /// The place to which its members were moved, if they were.
    listener: Option<PeerListener>,
}

/// A snapshot of a cluster to begin with.
pub(crate) struct TakenSnapshot {
    /// The file, as `etcdctl snapshot save` has it.
    pub(crate) file: Vec<u8>,
    /// Its keys and values.
    pub(crate) content: HashMap<String, String>,
}

/// The clusters to begin with.
pub(crate) struct Templates {
    /// A snapshot of the two members.
    pub(crate) snapshot: Rc<TakenSnapshot>,
    /// Two members, and an old volume of the seats 0 and 2.
    pub(crate) two: Template,
    /// Three members, and an old volume of the seats 0 and 2.
    pub(crate) three: Template,
    /// The same three, moved on the way from TLS to plain text; only for cases that begin there.
    moved: Vec<Template>,
}

impl Templates {
    /// Makes them: found, grow, lose a volume, shrink, grow, and with `moved` go to plain text.
    pub(crate) async fn make(kit: &Rc<Kit>, folder: &Path, moved: bool) -> Result<Self> {
        let birth = BirthRecord::unclaimed("", true);
        let cluster = Cluster::new(kit, 200, folder.join("making"), 1, &birth).await?;
        let made = Self::make_with(&cluster, folder, moved).await;
        if made.is_err() {
            crate::run::keep_evidence(&cluster, "templates", &[])?;
        }
        cluster.close().await?;
        made
    }

    /// Three members that are reached there.
    pub(crate) fn three_at(&self, listener: PeerListener) -> &Template {
        let there = self.moved.iter().find(|template| template.listener == Some(listener));
        there.unwrap_or(&self.three)
    }

    async fn make_with(cluster: &Rc<Cluster>, folder: &Path, moved: bool) -> Result<Self> {
        let settle = async |wanted| {
            until(&format!("{wanted} members at rest"), secs(60), async || {
                judge::look(cluster, wanted).await
            })
            .await
        };
        cluster.ensure_pods()?;
        settle(1).await.context("founding")?;
        let writer = start_writer(cluster);
        cluster.scale(3)?;
        settle(3).await.context("growing")?;
        cluster.lose_pod(0, |volumes| volumes.retire(0)).await?;
        cluster.ensure_pods()?;
        settle(3).await.context("replacing seat 0")?;
        cluster.shrink(2)?;
        settle(2).await.context("shrinking")?;
        check_writes(writer, cluster).await?;
        let snapshot = restore::take(cluster).await.context("a snapshot")?.into();
        cluster.volumes.borrow_mut().retire(2);
        cluster.lose_all_pods().await?;
        let two = Self::take(cluster, folder.join("two"))?;
        cluster.ensure_pods()?;
        cluster.scale(3)?;
        settle(3).await.context("growing again")?;
        cluster.lose_all_pods().await?;
        let three = Self::take(cluster, folder.join("three"))?;
        let way = [
            (Transport::Tls, PeerListener::Transit),
            (Transport::Both, PeerListener::Plain),
        ];
        let mut templates = Self {
            snapshot,
            two,
            three,
            moved: vec![],
        };
        for (pods, listener) in way.into_iter().filter(|_| moved) {
            cluster.make_pods_of(pods);
            cluster.objects.have_members_reached_at(listener);
            cluster.ensure_pods()?;
            settle(3).await.with_context(|| format!("moving to {listener}"))?;
            cluster.lose_all_pods().await?;
            let template = Self::take(cluster, folder.join(format!("at-{}", listener.port())))?;
            templates.moved.push(template);
        }
        Ok(templates)
    }

    fn take(cluster: &Cluster, folder: std::path::PathBuf) -> Result<Template> {
        let mut volumes = Volumes::new(folder);
        volumes.copy(&cluster.volumes.borrow())?;
        Ok(Template {
            volumes,
            birth: cluster.objects.birth_record().context("there is no birth record")?,
            replicas: cluster.objects.replicas(),
            listener: cluster.objects.listener(),
        })
    }
}

impl Template {
    /// A copy of this cluster, its pods not yet started.
    pub(crate) async fn copy(&self, kit: &Rc<Kit>, slot: u8, folder: std::path::PathBuf) -> Result<Rc<Cluster>> {
        let cluster = Cluster::new(kit, slot, folder, self.replicas, &self.birth).await?;
        cluster.volumes.borrow_mut().copy(&self.volumes)?;
        Ok(cluster)
    }
}
