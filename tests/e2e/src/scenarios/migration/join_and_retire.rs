//! Migration: the seats join a cluster that runs elsewhere, and then its old members are retired.

use anyhow::{Context as _, Result, ensure};
use etcd_client::{WatchOptions, WatchStream};
use muster_api::Names;
use muster_test_support::authority::TestAuthority;
use serde_json::{Value, json};

use crate::api_load::ApiLoad;
use crate::cluster::{Cluster, service_host};
use crate::ctx::Ctx;
use crate::etcd::{Member, connect};
use crate::judge::Settled;
use crate::plain;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::steps::{patch, revision};
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "move-in",
        "a plain StatefulSet of three with a static list is taken over under writes and watches: nothing is lost, and ID and revisions stay",
        move_in
    )
    .every_version()
    .per_commit(&[Variant::Etcd37]),
    scenario!(
        Hard,
        "move-in-tls",
        "a migration with TLS: the old members and the seats have their own certificates from one CA",
        with_tls
    )
    .every_version(),
    scenario!(
        Hard,
        "move-in-kubernetes",
        "the etcd under an API server is migrated: no request fails while the seats join, and afterwards only for a leader change",
        under_an_api_server
    )
    .alone(),
    scenario!(
        Hard,
        "move-in-hindered",
        "an old cluster that is full, has a learner, lacks a member and requires authentication: each is reported, and then the migration continues",
        hindered
    )
    .within(600),
    scenario!(
        Hard,
        "move-in-version",
        "seats whose version cannot join the old cluster report that, and join when the version is corrected",
        of_another_version
    )
    .within(600),
    scenario!(
        Hard,
        "move-in-troubled",
        "a migration while agents die, and pods of the old members are replaced",
        troubled
    )
    .within(600),
    scenario!(
        Hard,
        "move-in-undone",
        "a migration is undone as docs/guides/migration.md describes: the old members keep serving",
        undone
    ),
];

/// The name of the old cluster's StatefulSet.
const OLD: &str = "old";

async fn move_in(cx: &Ctx) -> Result<()> {
    let (old, new) = (cx.cluster(OLD).without_tls(), cx.cluster("new").without_tls());
    take_over(&old, &new).await
}

async fn with_tls(cx: &Ctx) -> Result<()> {
    let (old, new) = (
        cx.cluster(OLD).with_tls(),
        cx.cluster("new").with_clients("new-clients"),
    );
    issue_certificates(&old, &new, "somebody").await?;
    take_over(&old, &new).await?;
    cx.step("kubectl delete pod new-1: from now on only the cluster's own members are let in");
    cx.kubectl.run_line("delete pod new-1").await?;
    new.converged(3, secs(120)).await.map(drop)
}

/// Creates the Secrets of both sides, from one CA. Certificates that are not the seats' own have the common name `user`.
pub(super) async fn issue_certificates(old: &Cluster<'_>, new: &Cluster<'_>, user: &str) -> Result<()> {
    let (cx, authority) = (old.cx, TestAuthority::new()?);
    let namespace = &cx.namespace;
    for (cluster, secrets) in [
        (old, &["client-tls"][..]),
        (new, &["clients", "my-server", "my-peer", "my-agent"]),
    ] {
        let name = cluster.name();
        let hosts = vec![
            service_host(name, namespace),
            format!("*.{name}-peer.{namespace}.svc.cluster.local"),
            "localhost".into(),
        ];
        let member = Names::new(name).member_common_name(namespace);
        for secret in secrets {
            // Members recognize each other by the common name. The agent's certificate is only for clients, so it names no host.
            let (common_name, hosts) = match *secret {
                "my-peer" => (member.as_str(), hosts.clone()),
                "my-agent" => (member.as_str(), vec![]),
                _ => (user, hosts.clone()),
            };
            let signed = authority.sign(common_name, hosts)?;
            let data = json!({ "tls.crt": signed.certificate, "tls.key": signed.key, "ca.crt": authority.pem() });
            let metadata = json!({ "name": format!("{name}-{secret}") });
            let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data });
            cx.kubectl.apply(&secret).await?;
        }
    }
    Ok(())
}

/// The complete migration, as docs/guides/migration.md describes it.
async fn take_over(old: &Cluster<'_>, new: &Cluster<'_>) -> Result<()> {
    let before = begin(old, &[]).await?;
    let (writer, watch) = (Writer::start(old).await?, watch_all(old).await?);
    join(new).await?;
    all_vote(new, &before).await?;
    lists(new, 6).await?;
    if new.cx.world.has_admission_policies {
        new.cx
            .step("kubectl delete etcdcluster, which would take the quorum from the old members");
        let delete = ["delete", "etcdcluster", new.name()];
        let said = new.cx.kubectl.refused(&delete, None).await?;
        ensure!(
            said.contains("the old cluster lose quorum"),
            "refused, but with: {said}"
        );
    }
    // Clients switch over before the old members are removed.
    let report = writer.finish(new).await?;
    ensure!(report.errors == 0, "while the seats joined: {report:?}");
    let earlier = history(watch, old).await?;
    let (writer, watch) = (Writer::start(new).await?, watch_all(new).await?);
    retire(new).await?;
    end(new, &before).await?;
    let report = writer.finish(new).await?;
    ensure!(report.longest_gap < secs(5), "{report:?}");
    ensure!(
        history(watch, new).await?.starts_with(&earlier),
        "revisions have changed"
    );
    Ok(())
}

/// Opens a watch on all keys at the first member, from the first revision on.
async fn watch_all(cluster: &Cluster<'_>) -> Result<WatchStream> {
    let options = WatchOptions::new().with_all_keys().with_start_revision(1);
    Ok(connect(&cluster.address(0).await?)
        .await?
        .watch("", Some(options))
        .await?)
}

/// The key of each revision so far, as the watch has reported them: once, in order, and without a gap.
async fn history(mut watch: WatchStream, cluster: &Cluster<'_>) -> Result<Vec<Vec<u8>>> {
    // An empty etcd has revision 1.
    let (mut keys, mut seen, last) = (vec![], 1, revision(cluster).await?);
    while seen < last {
        let told = tokio::time::timeout(secs(20), watch.message())
            .await??
            .context("the watch has ended")?;
        for written in told.events().iter().filter_map(|event| event.kv()) {
            seen += 1;
            ensure!(written.mod_revision() == seen, "revision {seen} is missing");
            keys.push(written.key().to_vec());
        }
    }
    Ok(keys)
}

async fn under_an_api_server(cx: &Ctx) -> Result<()> {
    let (old, new) = (cx.cluster(OLD).without_tls(), cx.cluster("new").without_tls());
    let before = begin(&old, &[]).await?;
    let load = ApiLoad::start(&old).await?;
    join(&new).await?;
    all_vote(&new, &before).await?;
    let while_joining = load.finish(&old).await?;
    let load = ApiLoad::start(&new).await?;
    retire(&new).await?;
    end(&new, &before).await?;
    let while_leaving = load.finish(&new).await?;
    ensure!(while_joining.is_empty(), "{} requests failed", while_joining.len());
    // etcd drops proposals that a follower forwards during a leadership transfer.
    let forgotten = |failure: &&String| failure.contains("etcdserver: request timed out");
    let others = while_leaving.iter().filter(|failure| !forgotten(failure)).count();
    ensure!(
        others == 0,
        "{others} requests failed for another cause than a new leader"
    );
    Ok(())
}

async fn hindered(cx: &Ctx) -> Result<()> {
    let (old, new) = (cx.cluster(OLD).without_tls(), cx.cluster("new").without_tls());
    let before = begin(&old, &["--quota-backend-bytes=20000000"]).await?;
    cx.step("the old cluster is filled, gets a learner, loses a member, and asks for users");
    let mut client = connect(&old.address(0).await?).await?;
    let mut large = 0;
    while client
        .put(format!("large/{large}"), vec![b'x'; 1_000_000], None)
        .await
        .is_ok()
    {
        large += 1;
    }
    let etcdctl = async |line: &str| {
        let line = format!("exec {OLD}-0 -c etcd -- etcdctl {line}");
        cx.kubectl.run_line(&line).await
    };
    // etcd refuses new members in its first seconds.
    let added = until("a learner of somebody else", secs(20), async || {
        etcdctl("member add other --learner --peer-urls=http://127.0.0.1:2380").await
    })
    .await?;
    let learner = added.split_whitespace().nth(1).context("no ID")?.to_owned();
    cx.kubectl
        .run_line(&format!("scale statefulset {OLD} --replicas=2"))
        .await?;
    etcdctl("user add root:root").await?;
    etcdctl("user grant-role root root").await?;
    etcdctl("auth enable").await?;
    join(&new).await?;
    told(&new, "is not responding").await?;
    cx.kubectl
        .run_line(&format!("scale statefulset {OLD} --replicas=3"))
        .await?;
    told(&new, "etcdctl auth disable").await?;
    etcdctl("--user=root:root auth disable").await?;
    told(&new, "never started").await?;
    let of_seat = format!("http://new-1.new-peer.{}.svc.cluster.local:2380", cx.namespace);
    etcdctl(&format!("member update {learner} --peer-urls={of_seat}")).await?;
    told(&new, "another name").await?;
    etcdctl(&format!("member remove {learner}")).await?;
    all_vote(&new, &before).await?;
    retire(&new).await?;
    end(&new, &before).await
}

/// Waits until the first seat's message contains this text.
pub(super) async fn told(new: &Cluster<'_>, words: &str) -> Result<()> {
    let why = until(&format!("a sentence with {words:?}"), secs(90), async || {
        let seat = new.seat_status(0).await?;
        let why = seat["why"].as_str().unwrap_or_default().to_owned();
        ensure!(why.contains(words), "{seat}");
        Ok(why)
    })
    .await?;
    new.cx.note(why);
    Ok(())
}

async fn of_another_version(cx: &Ctx) -> Result<()> {
    let (old, new) = (cx.cluster(OLD).without_tls(), cx.cluster("new").without_tls());
    let before = begin(&old, &[]).await?;
    let writer = Writer::start(&old).await?;
    let later = cx.world.versions.resolve("newest-3.7")?;
    let mut manifest = joining(&new);
    manifest["spec"]["version"] = json!(later.trim_start_matches('v'));
    cx.kubectl.apply(&manifest).await?;
    told(&new, "spec.version").await?;
    let after = old.converged(3, secs(30)).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    cx.step("the old cluster's version");
    patch(&new, &json!({ "version": cx.version })).await?;
    all_vote(&new, &before).await?;
    writer.finish(&old).await?;
    retire(&new).await?;
    end(&new, &before).await
}

async fn troubled(cx: &Ctx) -> Result<()> {
    let (old, new) = (cx.cluster(OLD).without_tls(), cx.cluster("new").without_tls());
    let before = begin(&old, &[]).await?;
    let writer = Writer::start(&old).await?;
    join(&new).await?;
    until("a seat that is a member", secs(90), async || {
        let members = cx.world.etcd.view(&old.address(0).await?).await?.members.len();
        ensure!(members > 3, "{members} members");
        Ok(())
    })
    .await?;
    cx.fault(&format!("kill {} agent", new.path(0))).await?;
    cx.kubectl.run_line(&format!("delete pod {OLD}-1 --wait=false")).await?;
    all_vote(&new, &before).await?;
    writer.finish(&new).await?;
    let writer = Writer::start(&new).await?;
    retire(&new).await?;
    until("an old member that is gone", secs(90), async || {
        let members = cx.world.etcd.view(&new.address(0).await?).await?.members.len();
        ensure!(members < 6, "{members} members");
        Ok(())
    })
    .await?;
    for seat in 0..3 {
        cx.fault(&format!("kill {} agent", new.path(seat))).await?;
    }
    end(&new, &before).await?;
    writer.finish(&new).await.map(drop)
}

async fn undone(cx: &Ctx) -> Result<()> {
    let (old, new) = (cx.cluster(OLD).without_tls(), cx.cluster("new").without_tls());
    let before = begin(&old, &[]).await?;
    let writer = Writer::start(&old).await?;
    join(&new).await?;
    all_vote(&new, &before).await?;
    cx.step("the seats go again");
    cx.kubectl.run_line("scale etcdcluster new --replicas=1").await?;
    let address = old.address(0).await?;
    let last = until("one seat that is left", secs(90), async || {
        let members = cx.world.etcd.view(&address).await?.members;
        ensure!(members.len() == 4, "{} members", members.len());
        let seat = members.into_iter().find(|member| member.name == new.seat(0));
        seat.context("seat 0 is no member")
    })
    .await?;
    lists(&new, 4).await?;
    cx.kubectl.run_line("delete etcdcluster new").await?;
    cx.kubectl.run_line("wait --for=delete pod/new-0 --timeout=90s").await?;
    let remove = format!("exec {OLD}-0 -c etcd -- etcdctl member remove {:x}", last.id);
    cx.kubectl.run_line(&remove).await?;
    let after = old.converged(3, secs(30)).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    writer.finish(&old).await?;
    old.check_data("before").await
}

/// Creates the old cluster, with some data.
pub(super) async fn begin(old: &Cluster<'_>, options: &[&str]) -> Result<Settled> {
    plain::create(old, 3, options).await?;
    let before = old.converged(3, secs(120)).await?;
    old.put_data("before").await?;
    Ok(before)
}

pub(super) async fn join(new: &Cluster<'_>) -> Result<()> {
    new.cx.step("an EtcdCluster joins it");
    new.cx.kubectl.apply(&joining(new)).await.map(drop)
}

/// The manifest of seats that join the old cluster.
pub(super) fn joining(new: &Cluster<'_>) -> Value {
    let namespace = &new.cx.namespace;
    let scheme = if new.has_tls() { "https" } else { "http" };
    let url = |seat: u32| format!("{scheme}://{OLD}-{seat}.{OLD}-peer.{namespace}.svc.cluster.local:2379");
    let mut manifest = new.manifest(3);
    manifest["spec"]["bootstrap"] = json!({ "join": { "endpoints": (0..3).map(url).collect::<Vec<_>>() } });

    if new.has_tls() {
        let names = json!({ "server": "new-my-server", "peer": "new-my-peer", "agent": "new-my-agent" });
        manifest["spec"]["tls"] = json!({ "mode": "Secrets", "secretNames": names });
    }
    manifest
}

/// Waits until the members of both sides vote.
pub(super) async fn all_vote(new: &Cluster<'_>, before: &Settled) -> Result<()> {
    until("six voters", secs(240), async || {
        let view = new.cx.world.etcd.view(&new.address(0).await?).await?;
        ensure!(view.cluster_id == before.cluster_id, "it is another cluster");
        let votes = |member: &&Member| !member.learner && !member.name.is_empty();
        let voters = view.members.iter().filter(votes).count();
        ensure!(voters == 6, "{voters} voters");
        Ok(())
    })
    .await?;
    new.check_data("before").await
}

/// Waits until the status lists this many voters.
pub(super) async fn lists(new: &Cluster<'_>, count: usize) -> Result<()> {
    until("the status to have all voters", secs(60), async || {
        let object = new.object().await?.context("no EtcdCluster")?;
        let members = object["status"]["members"].as_array().into_iter().flatten();
        let voters = members.filter(|member| member["role"] == "Voter").count();
        ensure!(voters == count, "it has {voters}");
        Ok(())
    })
    .await
}

pub(super) async fn retire(new: &Cluster<'_>) -> Result<()> {
    patch(new, &json!({ "bootstrap": { "join": { "retire": true } } })).await
}

/// Waits until only the seats are members, and checks the data.
pub(super) async fn end(new: &Cluster<'_>, before: &Settled) -> Result<()> {
    let after = new.converged(3, secs(180)).await?;
    ensure!(after.cluster_id == before.cluster_id, "it is another cluster");
    new.check_data("before").await?;
    new.reported(&after).await?;
    // From now on, the agents must leave a member alone that an administrator adds.
    until("a record without members elsewhere", secs(30), async || {
        let record = new.birth().await?;
        ensure!(!record.contains_key("joins"), "{record:?}");
        Ok(())
    })
    .await
}
