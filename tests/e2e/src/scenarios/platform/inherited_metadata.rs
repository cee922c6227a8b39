//! A namespace whose admission policy requires a label on every object.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{object, volume};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{self, patch, store};
use crate::scenarios::shared::users;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "inherited-metadata",
    "a policy requires the label team: spec.inheritedMetadata reaches every object, and so does a change of it",
    inherited
)
.within(600)];

/// The kinds that follow a change.
const LASTING: &str = "statefulsets,pods,persistentvolumeclaims,services,secrets,configmaps,serviceaccounts,roles,\
                       rolebindings,poddisruptionbudgets,networkpolicies,cronjobs,deployments";

async fn inherited(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    cx.kubectl.apply(&volume("1Gi")).await?;
    require_team(cx).await?;
    let mut manifest = users::manifest(&demo, 1, &[users::user("shop", "Password")]);
    for (key, words) in [
        ("etcd.etcd.io/cluster", "that Muster or Kubernetes sets"),
        ("app.kubernetes.io/instance", "GitOps"),
        ("two words", "valid name"),
    ] {
        let mut wrong = manifest.clone();
        wrong["spec"]["inheritedMetadata"] = json!({ "labels": { key: "x" } });
        let said = cx.kubectl.refused(&["apply", "-f", "-"], Some(&wrong)).await?;
        ensure!(said.contains(words), "{key}: {said}");
    }
    cx.kubectl.apply(&manifest).await?;
    demo.says("Stalled", "needs the label team", secs(60)).await?;
    let first = json!({ "labels": { "team": "a", "old": "1" }, "annotations": { "e2e.test/owner": "a" } });
    manifest["spec"]["inheritedMetadata"] = first;
    cx.kubectl.apply(&manifest).await?;
    steps::ready(&demo, 1).await?;
    users::in_force(&demo, 1, users::IN_FORCE).await?;

    let template = json!({ "clusterName": "demo", "store": store() });
    let own = json!({ "labels": { "tier": "backup" } });
    let spec = json!({ "schedule": "* * * * *", "continuous": {}, "inheritedMetadata": own, "template": template });
    cx.kubectl.apply(&object("EtcdBackupSchedule", "often", spec)).await?;
    Plugin::new(cx)?.tell("backup demo").await?;
    until("the schedule's objects", secs(120), async || {
        let selector = "team=a,tier=backup,etcd.etcd.io/backup-schedule,!etcd.etcd.io/backup-manual";
        for kind in ["cronjobs", "deployments", "jobs", "etcdbackups"] {
            let found = cx.kubectl.run(&["get", kind, "-o=name", "-l", selector]).await?;
            ensure!(!found.is_empty(), "no {kind}");
        }
        Ok(())
    })
    .await?;

    let second = json!({ "labels": { "team": "b", "old": null }, "annotations": { "e2e.test/owner": "b" } });
    patch(&demo, &json!({ "inheritedMetadata": second })).await?;
    demo.scale(3, By::Scale).await?;
    until("every object to follow", secs(180), async || all_follow(cx).await).await?;
    steps::ready(&demo, 3).await.map(drop)
}

async fn all_follow(cx: &Ctx) -> Result<()> {
    let line = format!("get {LASTING} --selector etcd.etcd.io/cluster=demo -o json");
    let found: Value = serde_json::from_str(&cx.kubectl.run_line(&line).await?)?;
    let items = found["items"].as_array().cloned().unwrap_or_default();
    ensure!(items.len() >= 26, "only {} objects", items.len());
    for item in items {
        let (labels, annotations) = (&item["metadata"]["labels"], &item["metadata"]["annotations"]);
        ensure!(
            labels["team"] == "b" && labels["old"].is_null() && annotations["e2e.test/owner"] == "b",
            "{} {} has {labels}",
            item["kind"],
            item["metadata"]["name"]
        );
    }
    Ok(())
}

/// Makes the API server reject every object of Muster in this namespace that lacks the label.
async fn require_team(cx: &Ctx) -> Result<()> {
    let name = &cx.namespace;
    let admission = |kind: &str, spec: Value| json!({ "apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": { "name": name }, "spec": spec });
    let kinds: Vec<_> = LASTING.split(',').chain(["jobs", "etcdbackups"]).collect();
    let labels = "object.metadata.labels";
    let policy = json!({
        "matchConstraints": {
            "namespaceSelector": { "matchLabels": { "kubernetes.io/metadata.name": name } },
            "resourceRules": [{ "apiGroups": ["*"], "apiVersions": ["*"], "operations": ["CREATE"], "resources": kinds }],
        },
        "validations": [{
            "expression": format!("!has({labels}) || 'team' in {labels}"),
            "message": "every object needs the label team",
        }],
    });
    let (kubectl, line) = (
        cx.kubectl.clone(),
        format!("delete validatingadmissionpolicy,validatingadmissionpolicybinding {name}"),
    );
    cx.at_end(
        "the policy goes",
        async move { kubectl.run_line(&line).await.map(drop) },
    );
    cx.kubectl
        .apply(&admission("ValidatingAdmissionPolicy", policy))
        .await?;
    let binding = json!({ "policyName": name, "validationActions": ["Deny"] });
    cx.kubectl
        .apply(&admission("ValidatingAdmissionPolicyBinding", binding))
        .await?;
    let probe =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "probe", "labels": { "a": "b" } } });
    until("the policy to be in force", secs(30), async || {
        cx.kubectl
            .refused(&["create", "--dry-run=server", "-f", "-"], Some(&probe))
            .await
    })
    .await
    .map(drop)
}
