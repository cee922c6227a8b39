//! During a CA rotation, clocks jump by an hour, which is longer than the certificates are valid.

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;

use super::operator_ca::rotate_ca;
use super::rotation_and_expiry::create_with_short_validity;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::pods::PodView;
use crate::scenario::{Scenario, Tool, scenario};
use crate::wait::{secs, until};
use crate::world::SYSTEM;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "tls-clock",
    "CA rotations while the clock of the operator, of a member, and of all jumps by an hour, and back",
    clocks
)
.alone()
.within(1_800)
.needs(&[Tool::Watchmaker])];

/// Seconds of a jump.
const HOUR: i32 = 3600;

async fn clocks(cx: &Ctx) -> Result<()> {
    let cluster = create_with_short_validity(cx).await?;
    // A member whose clock is an hour ahead finds its certificates expired.
    cx.causes(Reason::CertificateUnusable);
    let writer = Writer::start(&cluster).await?;
    let turns: [(&str, &[u32], i32); 3] = [
        ("the operator's clock jumps", &[], HOUR),
        ("it jumps back, and a member's jumps", &[1], 0),
        ("all jump", &[0, 1, 2], HOUR),
    ];
    for (round, (what, seats, operator)) in turns.into_iter().enumerate() {
        cx.step(what);
        let pods = cluster.pods().await?;
        let jump = async {
            // A new pod has the right time.
            until("every pod to know both authorities", secs(120), async || {
                let now = cluster.pods().await?;
                let stays = |(name, pod): &(&String, &PodView)| now.get(*name).is_none_or(|now| now.uid == pod.uid);
                let old = pods.iter().find(stays);
                ensure!(old.is_none(), "not yet {old:?}");
                Ok(())
            })
            .await?;
            cluster.converged(3, secs(60)).await?;
            members_clocks(&cluster, seats, HOUR).await?;
            operators_clock(cx, operator).await?;
            if let [seat] = seats {
                skew_is_reported(&cluster, *seat).await?;
                // The rollout may be replacing its pod, and the next one has the right time.
                until("its clock to be set right", secs(120), async || {
                    members_clocks(&cluster, seats, 0).await
                })
                .await?;
            }
            Ok(())
        };
        let command = format!("annotate etcdcluster demo --overwrite etcd.etcd.io/renew-ca=round-{round}");
        futures::try_join!(rotate_ca(cx, &cluster, &command), jump).context(what)?;
    }
    operators_clock(cx, 0).await?;
    let report = writer.finish(&cluster).await?;
    cx.note(format!("{report:?}"));
    Ok(())
}

/// Sets how many seconds the clocks of members and their agents are ahead.
async fn members_clocks(cluster: &Cluster<'_>, seats: &[u32], seconds: i32) -> Result<()> {
    for seat in seats {
        for container in ["etcd", "agent"] {
            let pod = cluster.path(*seat);
            cluster.cx.fault(&format!("clock {pod} {container} {seconds}")).await?;
        }
    }
    Ok(())
}

/// Waits until a condition names the member whose clock is wrong.
async fn skew_is_reported(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let expected = format!("{} is 60 min ahead", cluster.seat(seat));
    until(&expected, secs(400), async || {
        let said = cluster.condition("ClockSkew").await?;
        ensure!(said.contains(&expected), "it says {said:?}");
        Ok(())
    })
    .await
}

/// Sets how many seconds the operator's clock is ahead.
async fn operators_clock(cx: &Ctx, seconds: i32) -> Result<()> {
    let pods = Kubectl::new(SYSTEM).run_line("get pods -o name").await?;
    for pod in pods.lines() {
        let name = pod.trim_start_matches("pod/");
        cx.fault(&format!("clock {SYSTEM}/{name} operator {seconds}")).await?;
    }
    Ok(())
}
