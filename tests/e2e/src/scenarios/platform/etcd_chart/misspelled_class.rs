//! The guide's move to other volumes, with a StorageClass that does not exist, and its correction.

use anyhow::{Context as _, Result, ensure};

use super::corrections::insist;
use super::release::{PARENT, Release};
use crate::ctx::Ctx;
use crate::scenarios::platform::shell::{self, CHART_GUIDE, Shell};
use crate::wait::{secs, until};
use crate::writer::Writer;

const CLASS: &str = "local-fixed";
const MISSPELLED: &str = "local-fxied";

pub(super) async fn run(cx: &Ctx) -> Result<()> {
    let release = Release::new(cx, &[]).await?;
    let first = release.install().await?;
    let writer = Writer::start(&release.cluster).await?;

    let shell = Shell::new(cx, &[cx.path_from("helm.sh", &[]).await?]).await?;
    let has_no_volume = until("a PVC of the misspelled class", secs(180), async || {
        let classes = classes(cx).await?;
        ensure!(classes.contains(MISSPELLED), "{classes}");
        Ok(())
    });
    shell.interrupt(&script(cx)?, has_no_volume).await?;
    let notes = release.helm.output("get notes", &[]).await?;

    let corrected = format!("etcd.persistence.storageClass={CLASS}");
    insist(&release, &corrected, "PVCs that have no volume").await?;
    let classes = classes(cx).await?;
    ensure!(classes.split_whitespace().eq([CLASS; 3]), "{classes}");
    let last = release.cluster.converged(3, secs(60)).await?;
    ensure!(last.cluster_id == first.cluster_id, "{first:?} became {last:?}");
    writer.finish(&release.cluster).await?;

    let commands = notes.split("kubectl muster replace shop-etcd ").skip(1);
    let seats = commands.filter_map(|rest| rest.split_whitespace().next());
    ensure!(seats.eq(["2", "1", "0"]), "the notes have another order: {notes}");
    Ok(())
}

/// The guide's commands, for the parent chart and without a terminal.
fn script(cx: &Ctx) -> Result<String> {
    let parent = cx.world.bed.root().join(PARENT);
    let parent = parent.to_str().context("the path is not UTF-8")?;
    let script = shell::code(cx, CHART_GUIDE, "kubectl muster replace")?;
    Ok(script
        .replace(
            "etcd deploy/etcd-chart",
            &format!("shop '{parent}' --render-subchart-notes"),
        )
        .replace("--set ", "--set etcd.")
        .replace("=encrypted", &format!("={MISSPELLED}"))
        .replace(" etcd ", " shop-etcd ")
        .replace("muster replace", "muster replace --yes"))
}

async fn classes(cx: &Ctx) -> Result<String> {
    let list = "get pvc -o jsonpath={.items[*].spec.storageClassName}";
    cx.kubectl.run_line(list).await
}
