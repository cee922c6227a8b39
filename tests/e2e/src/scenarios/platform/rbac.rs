//! RBAC: the operator's permissions suffice for a cluster's lifecycle, and reach no other application's objects.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::authorization::v1::{ResourceRule, SelfSubjectRulesReview};
use kube::api::PostParams;
use kube::config::KubeConfigOptions;
use kube::{Api, Client, Config};
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::namespace;
use crate::scenario::{Scenario, scenario};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "least-rights",
        "the operator creates, scales, changes and deletes a cluster, and its token cannot change foreign objects",
        least_rights
    ),
    scenario!(
        Hard,
        "token-rights",
        "the tokens of an agent and of the operator have exactly the reviewed permissions",
        token_rights
    ),
    scenario!(
        Hard,
        "one-namespace",
        "deploy/one-namespace.yaml manages only its own namespace, then two, and can be removed without harm",
        one_namespace
    )
    .alone(),
];

/// The operator's service account, for kubectl.
const OPERATOR: &str = "--as=system:serviceaccount:muster-system:muster-operator";
/// The name of each foreign object.
const THEIRS: &str = "theirs";

/// The permissions of an agent's token: a resource, its names if they are restricted, and the verbs.
const OF_AGENT: &[&str] = &[
    "configmaps [demo-birth] [create get list patch update watch]",
    "endpointslices.discovery.k8s.io [] [get list watch]",
    "etcdclusters.etcd.etcd.io [demo] [get]",
    "etcdclusters.etcd.etcd.io/status [demo] [patch]",
    "events.events.k8s.io [] [create]",
    "pods [demo-0] [get]",
    "pods [demo-1] [get]",
    "pods [demo-2] [get]",
    "pods [demo-3] [get]",
    "pods [demo-4] [get]",
    "pods [demo-5] [get]",
    "pods [demo-6] [get]",
    "pods [demo-7] [get]",
    "pods [demo-8] [get]",
    "statefulsets.apps [demo] [get list watch]",
];
/// The same for the operator's token. A `delete` on a line of its own is for owner references: see the scenario `owner-changes`.
const OF_OPERATOR: &[&str] = &[
    "certificates.cert-manager.io [] [create get patch]",
    "certificates.cert-manager.io [] [delete]",
    "configmaps [] [create get list patch update watch]",
    "configmaps [] [delete]",
    "controllerrevisions.apps [] [get]",
    "cronjobs.batch [] [create get list patch watch]",
    "cronjobs.batch [] [delete]",
    "deployments.apps [] [create delete get patch]",
    "endpointslices.discovery.k8s.io [] [get list watch]",
    "etcdbackups.etcd.etcd.io [] [create delete get list patch watch]",
    "etcdbackups.etcd.etcd.io/finalizers [] [update]",
    "etcdbackups.etcd.etcd.io/status [] [patch]",
    "etcdbackupschedules.etcd.etcd.io [] [get list watch]",
    "etcdbackupschedules.etcd.etcd.io/finalizers [] [update]",
    "etcdbackupschedules.etcd.etcd.io/status [] [patch]",
    "etcdclusters.etcd.etcd.io [] [get list patch watch]",
    "etcdclusters.etcd.etcd.io/finalizers [] [update]",
    "etcdclusters.etcd.etcd.io/status [] [patch]",
    "events [] [list]",
    "events.events.k8s.io [] [create]",
    "jobs.batch [] [create delete get list patch watch]",
    "limitranges [] [list]",
    "networkpolicies.networking.k8s.io [] [create delete get list patch watch]",
    "nodes [] [list watch]",
    "persistentvolumeclaims [] [create delete get list patch watch]",
    "poddisruptionbudgets.policy [] [create get list patch watch]",
    "poddisruptionbudgets.policy [] [delete]",
    "pods [] [get list watch]",
    "pods/eviction [] [create]",
    "resourcequotas [] [list]",
    "rolebindings.rbac.authorization.k8s.io [] [create get list patch watch]",
    "rolebindings.rbac.authorization.k8s.io [] [delete]",
    "roles.rbac.authorization.k8s.io [] [create get list patch watch]",
    "roles.rbac.authorization.k8s.io [] [delete]",
    "secrets [] [create get patch]",
    "secrets [] [delete]",
    "serviceaccounts [] [create get list patch watch]",
    "serviceaccounts [] [delete]",
    "services [] [create get list patch watch]",
    "services [] [delete]",
    "statefulsets.apps [] [create get list patch watch]",
    "statefulsets.apps [] [delete]",
];

async fn token_rights(cx: &Ctx) -> Result<()> {
    cx.cluster("demo").create(1).await?;
    let agent = (cx.namespace.as_str(), "demo-agent", OF_AGENT);
    for (namespace, account, reviewed) in [agent, ("muster-system", "muster-operator", OF_OPERATOR)] {
        cx.step(format!("kubectl auth can-i --list as {account}"));
        let token = Kubectl::new(namespace).run(&["create", "token", account]).await?;
        let allowed = allowed(cx, &token).await?;
        ensure!(allowed == reviewed, "{account}: {allowed:#?}");
    }
    Ok(())
}

/// The permissions of a token in the scenario's namespace, without those that every user has.
async fn allowed(cx: &Ctx, token: &str) -> Result<Vec<String>> {
    let mut config = Config::from_kubeconfig(&KubeConfigOptions::default()).await?;
    config.auth_info = serde_json::from_value(json!({ "token": token }))?;
    let reviews: Api<SelfSubjectRulesReview> = Api::all(Client::try_from(config)?);
    let review = serde_json::from_value(json!({ "metadata": {}, "spec": { "namespace": cx.namespace } }))?;
    let answer = reviews.create(&PostParams::default(), &review).await?;
    let rules = answer.status.context("no answer")?.resource_rules;
    let mut lines: Vec<String> = rules.iter().flat_map(rights).collect();
    lines.retain(|line| !line.starts_with("selfsubject"));
    lines.sort_unstable();
    Ok(lines)
}

/// A rule as lines with one resource and one name each.
fn rights(rule: &ResourceRule) -> Vec<String> {
    let mut verbs = rule.verbs.clone();
    verbs.sort_unstable();
    let names = rule.resource_names.clone().filter(|names| !names.is_empty());
    let names = names.unwrap_or_else(|| vec![String::new()]);
    let mut lines = Vec::new();
    for group in rule.api_groups.iter().flatten() {
        for resource in rule.resources.iter().flatten() {
            let (kind, part) = resource.split_at(resource.find('/').unwrap_or(resource.len()));
            let full = [kind, group].join(".");
            let full = full.trim_end_matches('.');
            lines.extend(
                names
                    .iter()
                    .map(|name| format!("{full}{part} [{name}] [{}]", verbs.join(" "))),
            );
        }
    }
    lines
}

async fn least_rights(cx: &Ctx) -> Result<()> {
    foreign_objects(cx).await?;
    detours(cx).await?;
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(1);
    manifest["spec"]["storage"] = json!({ "size": "1Gi", "whenDeleted": "Delete", "whenScaled": "Delete" });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, secs(90)).await?;
    // To adopt this size, the operator must scale the EtcdCluster.
    cluster.scale(3, By::StatefulSet).await?;
    cluster.scale(1, By::Scale).await?;
    claims(&cluster, 1).await?;

    let uid = cluster.pod(0).await?.uid;
    let patch = json!({ "spec": { "podTemplate": { "metadata": { "annotations": { "e2e.test/changed": "yes" } } } } });
    cx.step("the pod template changes, and the operator evicts the pod");
    let args = ["patch", "etcdcluster", cluster.name(), "--type=merge", "-p"];
    cx.kubectl
        .run(&[args.as_slice(), &[&patch.to_string()]].concat())
        .await?;
    until("the pod to be replaced", secs(90), async || {
        ensure!(cluster.pod(0).await?.uid != uid, "it is still the old one");
        Ok(())
    })
    .await?;
    cluster.converged(1, secs(90)).await?;

    cx.step("kubectl delete etcdcluster");
    cx.kubectl
        .run_line(&format!("delete etcdcluster {}", cluster.name()))
        .await?;
    claims(&cluster, 0).await
}

/// Waits until the cluster has this many PVCs.
async fn claims(cluster: &Cluster<'_>, count: usize) -> Result<()> {
    until(&format!("{count} volume claims"), secs(90), async || {
        let names = cluster
            .cx
            .kubectl
            .run_line("get persistentvolumeclaims -o name")
            .await?;
        ensure!(names.lines().count() == count, "there are {names:?}");
        Ok(())
    })
    .await
}

/// The operator's token cannot write foreign objects, although it may write their kinds.
async fn foreign_objects(cx: &Ctx) -> Result<()> {
    let object = |version: &str, kind: &str, rest: Value| {
        let mut object = json!({ "apiVersion": version, "kind": kind, "metadata": { "name": THEIRS } });
        for (field, value) in rest.as_object().into_iter().flatten() {
            object[field] = value.clone();
        }
        object
    };
    let labels = json!({ "app": THEIRS });
    let set = json!({ "spec": { "replicas": 0, "serviceName": THEIRS, "selector": { "matchLabels": labels },
        "template": { "metadata": { "labels": labels }, "spec": { "serviceAccountName": "theirs-agent",
            "containers": [{ "name": "a", "image": "a", "securityContext": { "allowPrivilegeEscalation": false } }] } } } });
    let claim =
        json!({ "spec": { "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": "1Mi" } } } });
    for (manifest, said) in [
        (
            object("v1", "ConfigMap", json!({ "data": { "a": "b" } })),
            "write only objects that have the label",
        ),
        (
            object("v1", "Service", json!({ "spec": { "ports": [{ "port": 80 }] } })),
            "write only objects that have the label",
        ),
        (
            object("apps/v1", "StatefulSet", set.clone()),
            "write only objects that have the label",
        ),
        (
            object("v1", "PersistentVolumeClaim", claim),
            "already have the label etcd.etcd.io/cluster",
        ),
    ] {
        let kind = manifest["kind"].as_str().unwrap_or_default();
        cx.kubectl.apply(&manifest).await?;
        // The label that the policy asks for does not make it the operator's.
        let patch = json!({ "metadata": { "labels": { "etcd.etcd.io/cluster": THEIRS } } }).to_string();
        refused(cx, &["patch", kind, THEIRS, "--type=merge", "-p", &patch], None, said).await?;
        cx.kubectl.run_line(&format!("delete {kind} {THEIRS}")).await?;
    }

    let mut pods_of_others = object("apps/v1", "StatefulSet", set);
    refused(
        cx,
        &["create", "-f", "-"],
        Some(&pods_of_others),
        "write only objects that have the label",
    )
    .await?;
    pods_of_others["metadata"]["labels"] = json!({ "etcd.etcd.io/cluster": THEIRS });
    pods_of_others["spec"]["template"]["spec"]["serviceAccountName"] = json!("default");
    refused(
        cx,
        &["create", "-f", "-"],
        Some(&pods_of_others),
        "the agent service account",
    )
    .await
}

/// The operator's token cannot escalate its privileges through objects with a cluster's label.
async fn detours(cx: &Ctx) -> Result<()> {
    let agents = "theirs-agent";
    let metadata = json!({ "name": agents, "labels": { "etcd.etcd.io/cluster": THEIRS } });
    let group = "rbac.authorization.k8s.io";
    let role = |verb: &str| {
        json!({ "apiVersion": format!("{group}/v1"), "kind": "Role", "metadata": metadata,
            "rules": [{ "apiGroups": ["apps"], "resources": ["statefulsets"], "verbs": [verb], "resourceNames": [THEIRS] }] })
    };
    let binding = |account: &str| {
        json!({ "apiVersion": format!("{group}/v1"), "kind": "RoleBinding", "metadata": metadata,
            "roleRef": { "apiGroup": group, "kind": "Role", "name": agents },
            "subjects": [{ "kind": "ServiceAccount", "name": account, "namespace": cx.namespace }] })
    };
    let labels = json!({ "app": THEIRS });
    let set = |security: Value| {
        json!({ "apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": { "name": THEIRS, "labels": { "etcd.etcd.io/cluster": THEIRS } },
            "spec": { "replicas": 0, "serviceName": THEIRS, "selector": { "matchLabels": labels },
                "template": { "metadata": { "labels": labels }, "spec": { "serviceAccountName": agents,
                    "containers": [{ "name": "a", "image": "a", "securityContext": security }] } } } })
    };
    let root = json!({ "allowPrivilegeEscalation": false, "runAsUser": 0 });
    let mut module = root.clone();
    module["capabilities"] = json!({ "add": ["SYS_MODULE"] });
    cx.step("the operator's token gives rights away, and asks for pods that own their node");
    let create = ["create", "-f", "-"];
    for (wrong, said, right) in [
        (role("create"), "the permissions that agents need", role("get")),
        (binding("default"), "only agent RoleBindings", binding(agents)),
        (set(module), "unprivileged containers", set(root)),
    ] {
        refused(cx, &create, Some(&wrong), said).await?;
        // The operator may create an agent's permissions, and an unprivileged pod.
        cx.kubectl.create_as(OPERATOR, &right).await?;
    }
    let line = format!("delete role/{agents} rolebinding/{agents} statefulset/{THEIRS}");
    cx.kubectl.run_line(&line).await.map(drop)
}

/// Checks that kubectl as the operator is refused with this message.
async fn refused(cx: &Ctx, args: &[&str], manifest: Option<&Value>, words: &str) -> Result<()> {
    let args = [args, &[OPERATOR]].concat();
    let said = cx.kubectl.refused(&args, manifest).await?;
    ensure!(said.contains(words), "refused, but not with {words:?}: {said}");
    Ok(())
}

async fn one_namespace(cx: &Ctx) -> Result<()> {
    cx.stop_operator().await?;
    let other = format!("{}-other", cx.namespace);
    let elsewhere = Kubectl::new(&other);
    elsewhere.apply(&namespace::manifest(&other)).await?;
    let (gone, line) = (elsewhere.clone(), format!("delete namespace {other}"));
    cx.at_end("the other namespace goes", async move {
        gone.run_line(&line).await.map(drop)
    });
    let manifest = cx
        .world
        .bed
        .root()
        .join("deploy/one-namespace.yaml")
        .display()
        .to_string();
    let (uninstall, file) = (cx.kubectl.clone(), manifest.clone());
    cx.at_end("its operator goes", async move {
        let args = ["delete", "--ignore-not-found", "-f", &file];
        uninstall.run(&args).await.map(drop)
    });
    cx.step("kubectl apply -f deploy/one-namespace.yaml");
    cx.kubectl.run(&["apply", "--server-side", "-f", &manifest]).await?;

    let cluster = cx.cluster("demo");
    elsewhere.apply(&cluster.manifest(1)).await?;
    cluster.create(1).await?;
    cluster.scale(3, By::StatefulSet).await?;
    let left = elsewhere.run_line("get statefulsets,services,configmaps -l app.kubernetes.io/name=etcd -o name");
    let left = left.await?;
    ensure!(
        left.is_empty(),
        "the operator of {} has made {left} in {other}",
        cx.namespace
    );

    cx.step("a Role in the other namespace, and its name in MUSTER_NAMESPACES");
    for kind in ["role", "rolebinding"] {
        let mut object = cx
            .kubectl
            .get(&format!("{kind}/muster-operator"))
            .await?
            .context(kind)?;
        object["metadata"] = json!({ "name": "muster-operator" });
        for subject in object["subjects"].as_array_mut().into_iter().flatten() {
            subject["namespace"] = json!(cx.namespace);
        }
        elsewhere.apply(&object).await?;
    }
    let both = format!(
        "set env deployment/muster-operator MUSTER_NAMESPACES={},{other}",
        cx.namespace
    );
    cx.kubectl.run_line(&both).await?;
    elsewhere
        .run_line("wait etcdcluster demo --for condition=Ready --timeout=90s")
        .await?;
    let one = cluster.scale(1, By::Patch).await?;

    cx.step("kubectl delete -f deploy/one-namespace.yaml");
    cx.kubectl.run(&["delete", "-f", &manifest]).await?;
    let after = cluster.converged(1, secs(30)).await?;
    ensure!(after == one, "the cluster has changed: {one:?}, {after:?}");
    Ok(())
}
