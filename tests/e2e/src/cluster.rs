//! One etcd cluster: a user's commands for it, and its observable state.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use etcd_client::{Certificate, Client, Identity, TlsOptions};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Secret, Service};
use kube::Api;
use kube::api::{DynamicObject, ListParams};
use muster_test_support::etcd::{connect, use_credentials};
use serde_json::{Value, json};

use crate::ctx::Ctx;
use crate::judge::{self, Settled};
use crate::pods::PodView;
use crate::wait::{secs, until};
use crate::world::etcd_cluster_resource;

/// The label that names the cluster of a pod.
pub(crate) const CLUSTER_LABEL: &str = "etcd.etcd.io/cluster";

/// The way in which a user asks for another size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum By {
    /// `kubectl patch etcdcluster`.
    Patch,
    /// `kubectl apply` of the whole manifest.
    Apply,
    /// `kubectl scale etcdcluster`.
    Scale,
    /// `kubectl scale statefulset`, past the operator.
    StatefulSet,
}

/// The name at which clients find a cluster.
pub(crate) fn service_host(cluster: &str, namespace: &str) -> String {
    format!("{cluster}.{namespace}.svc")
}

/// A handle on one cluster of a scenario.
#[derive(Clone, Copy)]
pub(crate) struct Cluster<'a> {
    pub(crate) cx: &'a Ctx,
    name: &'a str,
    /// False if its manifest asks for plain text.
    tls: bool,
    /// The Secret with a certificate for clients, if it is not the operator's.
    clients: Option<&'a str>,
    /// Root's password, if clients log in.
    password: Option<&'a str>,
    /// False if clients have only the CA.
    shows_certificate: bool,
    /// What follows the cluster's name in that of its peer Service.
    pub(crate) peer_suffix: &'static str,
    /// How many times longer than with an empty database its pods may take to be replaced.
    pub(crate) slowness: u32,
}

impl<'a> Cluster<'a> {
    /// A handle; nothing is created.
    pub(crate) fn new(cx: &'a Ctx, name: &str) -> Self {
        // One short name for each of a handful of clusters.
        Self {
            cx,
            name: Box::leak(name.to_owned().into_boxed_str()),
            tls: cx.tls,
            clients: None,
            password: None,
            shows_certificate: true,
            peer_suffix: "peer",
            slowness: 1,
        }
    }

    /// The same cluster, with TLS, also in a run without.
    pub(crate) fn with_tls(self) -> Self {
        Self { tls: true, ..self }
    }

    /// The same cluster with TLS, whose client Secret the scenario provides.
    pub(crate) fn with_clients(self, secret: &'a str) -> Self {
        Self {
            tls: true,
            clients: Some(secret),
            ..self
        }
    }

    /// The same cluster, for clients that log in as root.
    pub(crate) fn with_password(self, password: &'a str) -> Self {
        let password = Some(password);
        Self { password, ..self }
    }

    /// The same cluster with TLS, for clients that have only its CA.
    pub(crate) fn without_certificate(self) -> Self {
        Self {
            tls: true,
            shows_certificate: false,
            ..self
        }
    }

    /// The same cluster, with the peer Service of the etcd chart.
    pub(crate) fn of_chart(self) -> Self {
        Self {
            peer_suffix: "headless",
            ..self
        }
    }

    /// The same cluster, with a database that takes minutes to load.
    pub(crate) fn with_large_database(self) -> Self {
        Self { slowness: 10, ..self }
    }

    /// The same cluster, in plain text.
    pub(crate) fn without_tls(self) -> Self {
        Self { tls: false, ..self }
    }

    /// True unless its manifest asks for plain text.
    pub(crate) fn has_tls(&self) -> bool {
        self.tls
    }

    /// The cluster's name, which is its StatefulSet's too.
    pub(crate) fn name(&self) -> &'a str {
        self.name
    }

    /// The EtcdCluster as a user writes it.
    pub(crate) fn manifest(&self, size: u32) -> Value {
        let mut manifest = json!({
            "apiVersion": "etcd.etcd.io/v1alpha1",
            "kind": "EtcdCluster",
            "metadata": { "name": self.name },
            "spec": { "size": size, "version": self.cx.version, "storage": { "size": "1Gi" } },
        });
        // It is the default of new clusters.
        if !self.tls {
            manifest["spec"]["tls"] = json!({ "mode": "Disabled" });
        } else if !self.shows_certificate {
            manifest["spec"]["tls"] = json!({ "clientCertificates": "Ignored" });
            manifest["spec"]["auth"] = json!({ "enabled": true });
        }
        manifest
    }

    /// The certificates that the cluster has for its users; none without TLS. Whoever knows a pod of the cluster and not this
    /// handle finds them under the name of its Service.
    async fn certificates(&self) -> Result<Option<TlsOptions>> {
        let certificates = self.read_certificates().await?;
        use_credentials(
            &service_host(self.name, &self.cx.namespace),
            certificates.clone(),
            self.password,
        );
        Ok(certificates)
    }

    async fn read_certificates(&self) -> Result<Option<TlsOptions>> {
        if !self.tls {
            return Ok(None);
        }
        let api: Api<Secret> = Api::namespaced(self.cx.world.client.clone(), &self.cx.namespace);
        let name = self.clients.map(str::to_owned);
        let name = name.unwrap_or_else(|| format!("{}-client-tls", self.name));
        let Some(secret) = api.get_opt(&name).await? else {
            return Ok(None);
        };
        let data = secret.data.unwrap_or_default();
        let file = |name: &str| data.get(name).map(|bytes| bytes.0.clone()).unwrap_or_default();
        let options = TlsOptions::new()
            .domain_name(service_host(self.name, &self.cx.namespace))
            .ca_certificate(Certificate::from_pem(file("ca.crt")));
        let identity = Identity::from_pem(file("tls.crt"), file("tls.key"));
        Ok(Some(if self.shows_certificate {
            options.identity(identity)
        } else {
            options
        }))
    }

    /// Applies the manifest with this size.
    pub(crate) async fn apply(&self, size: u32) -> Result<()> {
        self.cx.step(format!("kubectl apply {} with size {size}", self.name));
        self.cx.kubectl.apply(&self.manifest(size)).await?;
        Ok(())
    }

    /// Applies the manifest and waits until the cluster matches it.
    pub(crate) async fn create(&self, size: u32) -> Result<Settled> {
        let start = Instant::now();
        self.apply(size).await?;
        let settled = self.converged(size, secs(60 + 40 * u64::from(size))).await?;
        self.cx
            .note(format!("create {size}: {:.1} s", start.elapsed().as_secs_f64()));
        Ok(settled)
    }

    /// Asks for another size and returns at once.
    pub(crate) async fn ask_size(&self, size: u32, by: By) -> Result<()> {
        let name = self.name;
        let kubectl = &self.cx.kubectl;
        match by {
            By::Apply => return self.apply(size).await,
            By::Patch => {
                self.cx.step(format!("kubectl patch {name} to size {size}"));
                let patch = format!(r#"{{"spec":{{"size":{size}}}}}"#);
                kubectl
                    .run(&["patch", "etcdcluster", name, "--type=merge", "-p", &patch])
                    .await?;
            }
            By::Scale => {
                self.cx.step(format!("kubectl scale etcdcluster {name} to {size}"));
                kubectl
                    .run_line(&format!("scale etcdcluster {name} --replicas={size}"))
                    .await?;
            }
            By::StatefulSet => {
                self.cx.step(format!("kubectl scale statefulset {name} to {size}"));
                kubectl
                    .run_line(&format!("scale statefulset {name} --replicas={size}"))
                    .await?;
            }
        }
        Ok(())
    }

    /// Asks for another size and waits until the cluster has it.
    pub(crate) async fn scale(&self, size: u32, by: By) -> Result<Settled> {
        let start = Instant::now();
        self.ask_size(size, by).await?;
        let settled = self.converged(size, secs(180)).await?;
        self.cx
            .note(format!("to {size} by {by:?}: {:.1} s", start.elapsed().as_secs_f64()));
        Ok(settled)
    }

    /// Waits until etcd and Kubernetes agree on exactly `size` seats.
    pub(crate) async fn converged(&self, size: u32, limit: Duration) -> Result<Settled> {
        let what = format!("{} to have exactly {size} members", self.name);
        until(&what, limit, async || judge::look(self, size).await).await
    }

    /// Waits with `kubectl wait`, as a script does, and then checks at once that etcd has exactly these members.
    pub(crate) async fn ready_once_true(&self, size: u32) -> Result<()> {
        let name = self.name;
        let line = format!("wait etcdcluster {name} --for condition=Ready --timeout 180s");
        self.cx.kubectl.run_line(&line).await?;
        let seats: Vec<_> = (0..size).map(|seat| self.seat(seat)).collect();
        let seen = judge::look_at(self, &seats).await;
        seen.map(drop)
            .with_context(|| format!("{name} said that it is Ready with {size} members"))
    }

    /// Waits until the EtcdCluster's status tells what the judge saw.
    pub(crate) async fn reported(&self, settled: &Settled) -> Result<()> {
        until(
            "the EtcdCluster's status to tell what etcd says",
            secs(30),
            async || {
                let object = self.object().await?.context("no EtcdCluster")?;
                judge::compare_status(&object, settled)
            },
        )
        .await
    }

    /// The EtcdCluster, if there is one.
    pub(crate) async fn object(&self) -> Result<Option<Value>> {
        let api: Api<DynamicObject> = Api::namespaced_with(
            self.cx.world.client.clone(),
            &self.cx.namespace,
            &etcd_cluster_resource(),
        );
        Ok(api.get_opt(self.name).await?.map(serde_json::to_value).transpose()?)
    }

    /// The message of a condition of the EtcdCluster; empty without that condition.
    pub(crate) async fn condition(&self, kind: &str) -> Result<String> {
        let object = self.object().await?.context("no EtcdCluster")?;
        let conditions = object["status"]["conditions"].as_array().into_iter().flatten();
        let found = conditions.into_iter().find(|found| found["type"] == kind);
        let message = found.and_then(|found| found["message"].as_str());
        Ok(message.unwrap_or_default().to_owned())
    }

    /// Waits until a condition's message contains this text; returns the message.
    pub(crate) async fn says(&self, kind: &str, words: &str, limit: Duration) -> Result<String> {
        until(&format!("{} to say {words:?}", self.name), limit, async || {
            let said = self.condition(kind).await?;
            ensure!(said.contains(words), "{kind} says {said:?}");
            Ok(said)
        })
        .await
    }

    /// The entry of a seat in the EtcdCluster's status.
    ///
    /// # Errors
    /// There is no such entry.
    pub(crate) async fn seat_status(&self, seat: u32) -> Result<Value> {
        let (object, name) = (self.object().await?.context("no EtcdCluster")?, self.seat(seat));
        let seats = object["status"]["seats"].as_array().into_iter().flatten();
        let found = seats.into_iter().find(|seat| seat["name"] == name.as_str());
        found.cloned().with_context(|| format!("no seat {name} in the status"))
    }

    /// The StatefulSet, if there is one.
    pub(crate) async fn stateful_set(&self) -> Result<Option<StatefulSet>> {
        let api: Api<StatefulSet> = Api::namespaced(self.cx.world.client.clone(), &self.cx.namespace);
        Ok(api.get_opt(self.name).await?)
    }

    /// The birth record's data.
    pub(crate) async fn birth(&self) -> Result<BTreeMap<String, String>> {
        let api: Api<ConfigMap> = Api::namespaced(self.cx.world.client.clone(), &self.cx.namespace);
        Ok(api
            .get_opt(&format!("{}-birth", self.name))
            .await?
            .and_then(|record| record.data)
            .unwrap_or_default())
    }

    /// The label selector of everything of the cluster.
    pub(crate) fn selector(&self) -> String {
        format!("{CLUSTER_LABEL}={}", self.name)
    }

    /// The cluster's pods, without changing the credentials that connections to them use.
    pub(crate) async fn list_pods(&self) -> Result<Vec<PodView>> {
        let labelled = ListParams::default().labels(&self.selector());
        let pods = self.cx.pods().list(&labelled).await?;
        Ok(pods.items.iter().map(PodView::of).collect())
    }

    /// The cluster's pods, by name. From now on, connections to them use this handle's certificates and password.
    pub(crate) async fn pods(&self) -> Result<BTreeMap<String, PodView>> {
        let pods = self.list_pods().await?;
        let certificates = self.certificates().await?;
        for address in pods.iter().filter_map(PodView::client_address) {
            if let Some((host, _)) = address.rsplit_once(':') {
                use_credentials(host, certificates.clone(), self.password);
            }
        }
        Ok(pods.into_iter().map(|pod| (pod.name.clone(), pod)).collect())
    }

    /// The UIDs of the cluster's pods, by name: a pod that is replaced has another one.
    pub(crate) async fn uids(&self) -> Result<BTreeMap<String, String>> {
        let pods = self.pods().await?.into_values();
        Ok(pods.map(|pod| (pod.name, pod.uid)).collect())
    }

    /// The pod of one seat.
    pub(crate) async fn pod(&self, seat: u32) -> Result<PodView> {
        let name = self.seat(seat);
        self.pods()
            .await?
            .remove(&name)
            .with_context(|| format!("no pod {name}"))
    }

    /// The client address of one seat.
    pub(crate) async fn address(&self, seat: u32) -> Result<String> {
        let address = self.pod(seat).await?.client_address();
        address.with_context(|| format!("{} has no address", self.seat(seat)))
    }

    /// The name of a seat.
    pub(crate) fn seat(&self, seat: u32) -> String {
        format!("{}-{seat}", self.name)
    }

    /// A seat's pod, as the container commands of `testbed` name it.
    pub(crate) fn path(&self, seat: u32) -> String {
        format!("{}/{}", self.cx.namespace, self.seat(seat))
    }

    /// The pods of these seats as one end of a cut.
    pub(crate) fn end(&self, seats: &[u32]) -> String {
        let paths: Vec<_> = seats.iter().map(|seat| self.path(*seat)).collect();
        format!("pod:{}", paths.join(","))
    }

    /// The seat whose member leads.
    pub(crate) async fn leader(&self) -> Result<u32> {
        let pods = self.pods().await?;
        for pod in pods.values() {
            let Some(address) = pod.client_address() else { continue };
            match self.cx.world.etcd.status(&address).await {
                Ok(status) if status.leader == status.member_id => {
                    return pod.seat().context("a pod without an ordinal");
                }
                _ => {}
            }
        }
        bail!("none of {:?} leads", pods.keys())
    }

    /// Moves leadership to a seat.
    pub(crate) async fn lead_from(&self, seat: u32) -> Result<()> {
        until(&format!("{} to lead", self.seat(seat)), secs(20), async || {
            let leader = self.leader().await?;
            if leader == seat {
                return Ok(());
            }
            let address = self
                .pod(leader)
                .await?
                .client_address()
                .context("the leader has no address")?;
            let etcd = &self.cx.world.etcd;
            let members = etcd.view(&address).await?.members;
            let target = members
                .iter()
                .find(|member| member.name == self.seat(seat))
                .context("no such member")?
                .id;
            etcd.move_leader(&address, target).await?;
            bail!("{} leads", self.seat(leader))
        })
        .await
    }

    /// The address of the client Service.
    pub(crate) async fn service_address(&self) -> Result<String> {
        let api: Api<Service> = Api::namespaced(self.cx.world.client.clone(), &self.cx.namespace);
        let spec = api.get(self.name).await?.spec.context("a Service without a spec")?;
        let ip = spec
            .cluster_ip
            .filter(|ip| ip != "None")
            .context("a Service without an address")?;
        let host = if ip.contains(':') { format!("[{ip}]") } else { ip };
        use_credentials(&host, self.certificates().await?, self.password);
        Ok(format!("{host}:2379"))
    }

    /// A client of the Service, which kube-proxy leads to a pod up to a second after that is ready.
    pub(crate) async fn client(&self) -> Result<Client> {
        let address = self.service_address().await?;
        until("the Service to lead to a pod", secs(20), async || {
            connect(&address).await
        })
        .await
    }

    /// Writes a few keys through the first seat, to be found again later.
    pub(crate) async fn put_data(&self, tag: &str) -> Result<()> {
        let address = self.address(0).await?;
        for i in 0..20 {
            self.cx
                .world
                .etcd
                .put(&address, &format!("data/{tag}/{i}"), &format!("{tag}-{i}"))
                .await?;
        }
        Ok(())
    }

    /// Reads the keys of `put_data` back from every pod.
    pub(crate) async fn check_data(&self, tag: &str) -> Result<()> {
        for pod in self.pods().await?.values() {
            let address = pod
                .client_address()
                .with_context(|| format!("{} has no address", pod.name))?;
            let found = self
                .cx
                .world
                .etcd
                .range(&address, &format!("data/{tag}/"), true)
                .await?;
            for i in 0..20 {
                let value = found.get(&format!("data/{tag}/{i}"));
                ensure!(
                    value.is_some_and(|value| *value == format!("{tag}-{i}")),
                    "{}: data/{tag}/{i} is {value:?}",
                    pod.name
                );
            }
        }
        Ok(())
    }
}
