//! The course of a case: a cluster at rest, a story, a fault at its step, and the end.

use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use muster_test_support::writer::Writes;

use super::fault::Fault;
use super::matrix::Case;
use super::sick::Witness;
use super::story::Story;
use super::{heal, large, recover, restore, rollback, storage};
use crate::cluster::judge::{self, Settled};
use crate::cluster::sampler::Sampler;
use crate::cluster::templates::Templates;
use crate::cluster::writer::{check_writes, start_writer};
use crate::cluster::{Cluster, elsewhere, etcd};
use crate::run::{Kit, keep_evidence};
use crate::stage::apart;
use crate::wait::{secs, until};

/// The time that others get to promote a learner.
const CONVERGE: Duration = secs(90);
/// etcd refuses changes of membership until its members know each other for this long.
const ACQUAINTED: Duration = Duration::from_millis(5_500);

/// The outcome of a case.
pub(crate) struct Outcome {
    pub(crate) case: Case,
    /// The problems; none if it passed.
    pub(crate) problems: Vec<String>,
    /// The time that it took.
    pub(crate) took: Duration,
    /// The time from the fault's end until the cluster was at rest.
    pub(crate) healed: Duration,
    /// The report of the writer.
    pub(crate) writes: Writes,
}

/// Plays a case in a slot of its own.
pub(crate) async fn play(kit: &Rc<Kit>, templates: &Templates, slot: u8, case: Case) -> Outcome {
    let start = Instant::now();
    let mut outcome = Outcome {
        case,
        problems: vec![],
        took: Duration::ZERO,
        healed: Duration::ZERO,
        writes: Writes::default(),
    };
    let folder = Path::new(apart::ROOT).join("cases").join(case.name());
    match case.step.story.cluster(kit, templates, slot, folder.clone()).await {
        Ok(cluster) => {
            if let Err(error) = act(&cluster, templates, case, &mut outcome).await {
                outcome.problems.push(format!("{error:#}"));
            }
            outcome.problems.extend(cluster.failures());
            if (kit.keep || !outcome.problems.is_empty())
                && let Err(error) = keep_evidence(&cluster, &case.name(), &outcome.problems)
            {
                outcome.problems.push(format!("the evidence: {error:#}"));
            }
            if let Err(error) = cluster.close().await {
                outcome.problems.push(format!("clearing up: {error:#}"));
            }
        }
        Err(error) => outcome.problems.push(format!("setting up: {error:#}")),
    }
    if let Err(error) = std::fs::remove_dir_all(&folder) {
        outcome.problems.push(format!("clearing up: {error}"));
    }
    outcome.took = start.elapsed();
    outcome
}

async fn act(cluster: &Rc<Cluster>, templates: &Templates, case: Case, outcome: &mut Outcome) -> Result<()> {
    if case.fault.needs_disks() {
        cluster.volumes.borrow_mut().use_disks();
    }
    let sampler = Sampler::start(cluster);
    let mut allowed = BTreeSet::new();
    let result = strike_and_heal(cluster, templates, case, outcome, &mut allowed).await;
    // Also of a cluster that does not come to rest, if all its IDs are known. That of a recovered one is known only at the end.
    if result.is_ok() || !(allowed.is_empty() || case.step.story == Story::Recover) {
        let history = judge::check_history(cluster, &sampler.seen.borrow(), &allowed);
        outcome.problems.extend(history);
    }
    let damaged = (case.fault == Fault::ZeroPages).then(|| case.step.story.subject());
    outcome.problems.extend(judge::panics(cluster, damaged));
    result
}

/// The cluster at rest, the story, the fault, and the cluster at rest again. `allowed` are the
/// cluster IDs that there may be.
async fn strike_and_heal(
    cluster: &Rc<Cluster>,
    templates: &Templates,
    case: Case,
    outcome: &mut Outcome,
    allowed: &mut BTreeSet<u64>,
) -> Result<()> {
    let story = case.step.story;
    let before = prepare(cluster, story).await.context("before")?;
    allowed.extend(before.iter().map(|settled| settled.cluster_id));
    let writer = start_writer(cluster);
    story.clear(cluster).await.context("the story")?;
    if story == Story::Recover {
        // What others had acknowledged in the last moment may be lost; what was there before is not.
        writer.forget();
    }
    let witness = strike(cluster, templates, case).await?;
    let over = Instant::now();
    if is_lost(case) {
        allowed.insert(give_up(cluster).await.context("the cluster is lost")?);
        writer.forget();
    }
    if story == Story::Rollback {
        allowed.extend(rollback::is_done(cluster).await?);
        writer.forget();
    }
    let wanted = story.members_after();
    if story == Story::Promote {
        until("the learner to be promoted by others", CONVERGE, async || {
            judge::look_at_etcd(cluster, wanted).await
        })
        .await?;
    }
    if story == Story::Return {
        heal::is_held(cluster).await?;
    }
    if matches!(story, Story::Heal | Story::Return) {
        heal::replace_volume(cluster).await?;
    }
    story.end(cluster);
    let after = until(&format!("{wanted} members at rest"), story.heals_within(), async || {
        judge::look(cluster, wanted).await
    })
    .await?;
    outcome.healed = over.elapsed();
    allowed.insert(after.cluster_id);
    if matches!(story, Story::Restore | Story::Recover | Story::Rollback) {
        restore::is_there(cluster, &templates.snapshot).await?;
    }
    if story == Story::Large {
        large::was_never_evicted(cluster, story.subject())?;
    }
    if case.fault == Fault::ZeroPages {
        storage::archived_as_corrupt(cluster, story.subject())?;
    }
    outcome.writes = check_writes(writer, cluster).await?;
    if let Some(witness) = witness {
        witness.after(cluster).await?;
    }
    if let Some(before) = before {
        outcome.problems.extend(replaced(case, &before, &after));
    }
    Ok(())
}

/// Begins the story, strikes at the step, and ends the fault.
async fn strike(cluster: &Rc<Cluster>, templates: &Templates, case: Case) -> Result<Option<Witness>> {
    let (step, story) = (case.step, case.step.story);
    let mut witness = Witness::of(cluster, case).await.context("before")?;
    let armed = step.seam.arm(cluster, story.subject());
    story.begin(cluster, templates).await.context("the story")?;
    let held = armed.seen(cluster, story.subject(), story.lasts()).await?;
    let (verdict, aftermath) = case.fault.strike(cluster, step).await.context("the fault")?;
    match held {
        Some(held) if case.fault == Fault::FailEtcdutl => rollback::fails_harmlessly(cluster, held, verdict).await?,
        Some(held) if case.fault == Fault::QuorumReturns => match step.name {
            "recover-begin" => recover::withdraw_first(cluster, held)?,
            _ => recover::serve_unnoticed(cluster, story.subject(), held).await?,
        },
        Some(held) => held.release(verdict),
        None => {}
    }
    match &mut witness {
        Some(witness) => witness.during(cluster).await.context("during the fault")?,
        None => tokio::time::sleep(aftermath.lasts()).await,
    }
    aftermath.end(cluster)?;
    Ok(witness)
}

/// The cluster at rest, and its members acquainted.
async fn prepare(cluster: &Rc<Cluster>, story: Story) -> Result<Option<Settled>> {
    if story == Story::MoveIn {
        return elsewhere::serves(cluster).await.map(Some);
    }
    let members = story.members_before();
    if members == 0 {
        return Ok(None);
    }
    cluster.ensure_pods()?;
    let mut since: Option<Instant> = None;
    let settled = until("a cluster at rest", secs(60), async || {
        let settled = judge::look(cluster, members).await?;
        let since = *since.get_or_insert_with(Instant::now);
        ensure!(since.elapsed() > ACQUAINTED, "it is, since {:?}", since.elapsed());
        Ok(settled)
    })
    .await?;
    cluster.make_leader(story.leader_before()).await?;
    Ok(Some(settled))
}

/// True if every volume of the claimed cluster is gone.
fn is_lost(case: Case) -> bool {
    let founds = matches!(case.step.story, Story::Found | Story::Restore);
    founds && case.fault == Fault::Wipe && case.step.name != "found-claim"
}

/// The agents say that the cluster is lost, and found no other; a person gives it up, as they say.
async fn give_up(cluster: &Cluster) -> Result<u64> {
    until("all agents to say that it is lost", secs(30), async || {
        for pod in cluster.pods() {
            let report = judge::agent_report(pod.address).await?;
            ensure!(
                report["phase"] == "Lost",
                "{} is {}: {}",
                pod.uid,
                report["phase"],
                report["why"]
            );
        }
        Ok(())
    })
    .await?;
    for pod in cluster.pods() {
        if let Ok(status) = etcd::status(pod.address).await {
            bail!("{} serves cluster {:016x}", pod.uid, status.cluster_id);
        }
    }
    let record = cluster.objects.birth_record().context("there is no birth record")?;
    let id = record.cluster_id().context("the record names no cluster")?;
    cluster.gate.note(&format!("a person gives up cluster {id}"));
    cluster
        .objects
        .patch_birth(muster_api::protocol::birth::key::ABANDONED, &id.to_string());
    Ok(id.0)
}

/// Members of wanted seats that have another ID now, although they kept their volume.
fn replaced(case: Case, before: &Settled, after: &Settled) -> Vec<String> {
    let story = case.step.story;
    if matches!(story, Story::Recover | Story::Rollback) && case.fault != Fault::QuorumReturns {
        return vec![];
    }
    let may_be = |seat: u32| match story {
        Story::Heal | Story::Return => seat == heal::SEAT,
        Story::Recover => seat == 0,
        _ => seat == story.subject() && (story == Story::Replace || case.fault.replaces()),
    };
    let changed = before.members.iter().filter(|(seat, id)| {
        let now = after.members.get(seat);
        now.is_some_and(|now| now != *id) && !may_be(**seat)
    });
    changed
        .map(|(seat, id)| format!("seat {seat} kept its volume, and yet its member {id:016x} was replaced"))
        .collect()
}
