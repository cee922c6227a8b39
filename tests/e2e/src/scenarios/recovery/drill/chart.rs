//! The drill of the etcd chart. A disaster leaves only the values and the store, and the owner forgets to take a snapshot's name out of
//! the values. The owner must then log in with a new password and read the newest snapshot's data, or be told how to choose.
//! A client without a password tries all the while, and must never get an answer.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use etcd_client::GetOptions;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::scenarios::shared::backups::{SECRET_KEY, authority, run_schedule, secret};
use crate::scenarios::shared::stranger::stays_locked_out;
use crate::wait::{secs, until, until_every};

/// The steps that a round counts as: a change, writes, snapshots, a disaster and a restore.
const ROUND: usize = 8;

/// A snapshot in the store, and the keys that it must have.
#[derive(Clone)]
struct Saved {
    key: String,
    data: BTreeSet<String>,
}

struct Owner<'a> {
    cluster: Cluster<'a>,
    helm: Helm,
    random: StdRng,
    /// What is in Git.
    values: Value,
    credentials: Value,
    size: u32,
    password: &'a str,
    /// The acknowledged keys of the running cluster.
    data: BTreeSet<String>,
    snapshots: Vec<Saved>,
    /// The snapshot that the values name, and the keys of all that they have named.
    pinned: Option<Saved>,
    restored: BTreeSet<String>,
    questions: usize,
}

/// Plays one seed against the S3 server at `endpoint`, and returns a summary.
pub(super) async fn play(cx: &Ctx, endpoint: &str, seed: u64, steps: usize) -> Result<String> {
    let (name, size) = (format!("seed{seed}"), if seed % 3 == 1 { 3 } else { 1 });
    let saving = json!({
        "enabled": true, "url": format!("s3://backups/{:x}", rand::random::<u64>()), "existingSecret": format!("{name}-store"),
        "cronjob": { "schedule": "0 0 29 2 *" },
    });
    let mut owner = Owner {
        cluster: cx.cluster(&name).without_tls(),
        helm: Helm::new(cx, &name, "deploy/etcd-chart").await?,
        random: StdRng::seed_from_u64(seed),
        values: json!({
            "fullnameOverride": name, "replicaCount": size, "disasterRecovery": saving, "image": { "tag": cx.version },
            "auth": { "rbac": { "create": true, "existingSecret": format!("{name}-root") } },
        }),
        credentials: json!({
            "AWS_ACCESS_KEY_ID": "muster", "AWS_SECRET_ACCESS_KEY": SECRET_KEY, "AWS_REGION": "us-east-1",
            "AWS_ENDPOINT": endpoint, "ca.crt": authority(cx).await?,
        }),
        size,
        password: "",
        data: BTreeSet::new(),
        snapshots: vec![],
        pinned: None,
        restored: BTreeSet::new(),
        questions: 0,
    };
    owner.new_secrets().await?;
    let rounds = steps.div_ceil(ROUND);
    let cluster = owner.cluster;
    stays_locked_out(&cluster, async {
        owner.deploy().await?;
        owner.judge().await?;
        for round in 0..rounds {
            owner.round().await.with_context(|| format!("round {round}"))?;
        }
        Ok(())
    })
    .await?;
    owner.lose_everything().await?;
    Ok(format!(
        "{rounds} disasters, {} of which asked for a choice",
        owner.questions
    ))
}

impl<'a> Owner<'a> {
    async fn round(&mut self) -> Result<()> {
        self.save().await?;
        match self.random.random_range(0..3) {
            0 => self.change_password().await?,
            1 => self.rename_secrets().await?,
            _ => {}
        }
        if self.random.random_bool(0.6) {
            self.save().await?;
        }
        self.write().await?;
        self.lose_everything().await?;
        self.restore().await
    }

    fn step(&self, what: &str) {
        self.cluster.cx.step(format!("{}: {what}", self.cluster.name()));
    }

    async fn kubectl(&self, line: &str) -> Result<String> {
        self.cluster.cx.kubectl.run_line(line).await
    }

    /// The Secrets of the password and of the store.
    fn secrets(&self) -> [String; 2] {
        let groups = [&self.values["auth"]["rbac"], &self.values["disasterRecovery"]];
        groups.map(|it| it["existingSecret"].as_str().unwrap_or_default().to_owned())
    }

    /// Writes the Secrets that the values name, with a new random password. Returns the previous one.
    async fn new_secrets(&mut self) -> Result<&'a str> {
        let (cx, [root, store]) = (self.cluster.cx, self.secrets());
        let password: &str = format!("{:x}", self.random.random::<u128>()).leak();
        secret(cx, &root, &json!({ "etcd-root-password": password })).await?;
        secret(cx, &store, &self.credentials).await?;
        self.cluster = self.cluster.with_password(password);
        Ok(std::mem::replace(&mut self.password, password))
    }

    async fn deploy(&self) -> Result<()> {
        let values = self.values.as_object().into_iter().flatten();
        let values: Vec<_> = values.map(|(key, value)| format!("{key}={value}")).collect();
        self.helm
            .send("upgrade", &["--install", "--set-json", &values.join(",")])
            .await
    }

    async fn write(&mut self) -> Result<()> {
        let key = format!("drill/{:x}", self.random.random::<u64>());
        self.cluster.client().await?.put(key.as_str(), "", None).await?;
        self.data.insert(key);
        Ok(())
    }

    async fn save(&mut self) -> Result<()> {
        self.write().await?;
        let (cx, name) = (self.cluster.cx, self.cluster.name());
        let job = format!("{name}-save-{}", self.snapshots.len());
        let key = run_schedule(cx, &format!("{name}-snapshotter"), &job).await?;
        self.step(&format!("saved {key}"));
        self.snapshots.push(Saved {
            key,
            data: self.data.clone(),
        });
        self.kubectl(&format!("delete job {job}")).await.map(drop)
    }

    async fn change_password(&mut self) -> Result<()> {
        self.step("a new password in the same Secret");
        self.new_secrets().await?;
        // A change to a pod makes the kubelet update its Secrets at once.
        let (pods, mark) = (self.cluster.selector(), self.snapshots.len());
        self.kubectl(&format!("annotate pods --overwrite --selector {pods} drill={mark}"))
            .await?;
        self.judge().await
    }

    /// The upgrade changes the password, or its refusal says how to.
    async fn rename_secrets(&mut self) -> Result<()> {
        self.step("a new password, and new names for both Secrets");
        let (name, old) = (self.cluster.name(), self.secrets());
        let [root, store] = old.clone().map(|it| it + "x");
        self.values["auth"]["rbac"]["existingSecret"] = json!(root);
        self.values["disasterRecovery"]["existingSecret"] = json!(store);
        let previous = self.new_secrets().await?;
        if let Err(error) = self.deploy().await {
            let log = self.kubectl(&format!("logs job/{name}-check")).await?;
            ensure!(log.contains("-previous"), "{error:#}: {log}");
            let both = json!({ "etcd-root-password": self.password, "etcd-root-password-previous": previous });
            secret(self.cluster.cx, &root, &both).await?;
            self.deploy().await?;
        }
        self.kubectl(&format!("rollout status statefulset {name} --timeout=4m"))
            .await?;
        self.kubectl(&format!("delete secrets {}", old.join(" "))).await?;
        self.judge().await
    }

    /// Deletes all that the release has in the namespace, which it shares with the other seeds.
    async fn lose_everything(&self) -> Result<()> {
        self.step("all but the values and the store is lost");
        let (name, [root, store]) = (self.cluster.name(), self.secrets());
        self.helm.run("uninstall", &[]).await?;
        for pods in [self.cluster.selector(), format!("etcd.etcd.io/backup-of={name}")] {
            self.kubectl(&format!(
                "delete pods --selector {pods} --grace-period=1 --ignore-not-found"
            ))
            .await?;
        }
        let pvcs: Vec<_> = (0..self.size).map(|seat| format!("pvc/data-{name}-{seat}")).collect();
        let pvcs = pvcs.join(" ");
        self.kubectl(&format!(
            "delete {pvcs} configmap/{name}-birth secret/{root} secret/{store}"
        ))
        .await?;
        self.cluster.cx.watch.given_up(name);
        Ok(())
    }

    fn pin(&mut self, snapshot: Option<Saved>) {
        let key = snapshot.as_ref().map_or("", |it| &it.key);
        self.values["startFromSnapshot"] = json!({ "enabled": true, "snapshotFilename": key });
        self.pinned = snapshot;
    }

    async fn restore(&mut self) -> Result<()> {
        let newest = self.snapshots.last().context("no snapshot")?.clone();
        if self.pinned.is_none() {
            let any = self.snapshots[self.random.random_range(0..self.snapshots.len())].clone();
            let names_one = self.random.random_bool(0.7);
            self.pin(names_one.then_some(any));
        }
        self.step(&format!("helm install with {}", self.values["startFromSnapshot"]));
        let lost = self.new_secrets().await?;
        self.deploy().await?;
        let log = self.outcome().await?;
        let repeated = self.pinned.clone().filter(|it| !self.restored.insert(it.key.clone()));
        ensure!(
            log.contains("Choose one") == repeated.is_some(),
            "the newest snapshot is {}: {log}",
            newest.key
        );
        if let Some(named) = repeated {
            let choice = format!("{} instead of {}", named.key, newest.key);
            ensure!(log.contains(&choice) && log.contains("keep only enabled"), "{log}");
            ensure!(
                self.cluster.pods().await?.values().all(|it| !it.ready),
                "a member serves"
            );
            self.questions += 1;
            if self.random.random() {
                self.values["startFromSnapshot"]["snapshotFilename"] = json!(choice)
            } else {
                self.pin(None)
            }
            self.step(&format!("helm upgrade with {}", self.values["startFromSnapshot"]));
            self.deploy().await?;
        }
        self.data = self.pinned.clone().unwrap_or(newest).data;
        self.judge().await?;
        let name = self.cluster.name();
        for (login, words) in [
            ("", "user name is empty"),
            (&format!("--user=root:{lost}"), "authentication failed"),
        ] {
            let read = self
                .kubectl(&format!(
                    "exec {name}-0 -c etcd -- etcdctl get key --dial-timeout=30s {login}"
                ))
                .await;
            ensure!(format!("{read:?}").contains(words), "{read:?}");
        }
        Ok(())
    }

    /// Waits until the restore Job has delivered a snapshot or asks for a choice, and returns its log.
    async fn outcome(&self) -> Result<String> {
        let logs = format!("logs --selector etcd.etcd.io/backup-of={}", self.cluster.name());
        until_every("the restore's result", secs(180), secs(2), async || {
            let log = self.kubectl(&logs).await?;
            ensure!(log.contains("has accepted") || log.contains("Choose one"), "{log}");
            Ok(log)
        })
        .await
    }

    /// The Secret's password logs in, all members serve, and etcd has exactly the expected keys.
    async fn judge(&self) -> Result<()> {
        let wait = until("the pods to be ready", secs(150), async || {
            let ready = self.cluster.pods().await?.values().filter(|it| it.ready).count();
            ensure!(ready == self.size as usize, "{ready} are");
            Ok(())
        });
        wait.await?;
        let id = self.cluster.converged(self.size, secs(150)).await?.cluster_id;
        let sampled = until("the sampler to see this cluster alone", secs(60), async || {
            let seen = self.cluster.cx.watch.cluster_ids(self.cluster.name());
            ensure!(seen == [id], "it has seen {seen:x?}, and the cluster is {id:x}");
            Ok(())
        });
        sampled.await?;
        let mut client = until("the login", secs(150), async || self.cluster.client().await).await?;
        let read = client.get("drill/", Some(GetOptions::new().with_prefix())).await?;
        let found: BTreeSet<_> = read
            .kvs()
            .iter()
            .map(|it| String::from_utf8_lossy(it.key()).into_owned())
            .collect();
        ensure!(found == self.data, "etcd has {found:?}, and not {:?}", self.data);
        Ok(())
    }
}
