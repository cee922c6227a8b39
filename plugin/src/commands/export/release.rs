//! Exports a release of the etcd chart, or of a parent chart. The values come from Helm's own record of the release.

use anyhow::{Context as _, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::GzDecoder;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::ListParams;
use muster_api::Names;
use muster_api::protocol::names::Certificate;
use muster_api::protocol::workload::{CHART_CA, CHART_TEMPLATE};
use muster_api::values::password::password_in;
use serde::Deserialize;
use serde_json::{Value, json};

use super::document::{Export, Install};
use super::objects;
use super::references::{Kind, Need, References, text};
use crate::backup_jobs::cron_job_of;
use crate::kubernetes::{ApiAccess, ask};
use crate::objects::list;

/// The key of the password in the Secret that the chart writes.
const PASSWORD_KEY: &str = "etcd-root-password";

/// A revision of a release, as Helm stores it.
#[derive(Debug, Deserialize)]
pub(super) struct HelmRelease {
    name: String,
    version: u64,
    info: Value,
    chart: StoredChart,
    /// The values that the user has supplied.
    #[serde(default)]
    config: Value,
    #[serde(default)]
    manifest: String,
}

#[derive(Debug, Deserialize)]
struct StoredChart {
    metadata: Value,
}

/// # Errors
/// An object that the cluster needs is missing, or the API server refuses.
pub(super) async fn read(kubernetes: &ApiAccess, set: &StatefulSet) -> Result<Export> {
    let names = Names::new(set.name_any());
    let place = format!("{}/{names}", kubernetes.namespace);
    let cron_job = json!(cron_job_of(list(kubernetes).await?, names.cluster()));
    let job = &cron_job["spec"]["jobTemplate"]["spec"]["template"]["spec"];
    let mut arguments = job["containers"][0]["args"].as_array().into_iter().flatten().map(text);
    let store = arguments.find(|argument| argument.starts_with("--store="));
    let mut marks = vec![set.annotations().get(CHART_TEMPLATE).map_or("", String::as_str)];
    marks.extend(store);
    let release = applied(revisions(kubernetes, set).await?, &marks);

    let mut wanted = References::default();
    wanted.add_from(&json!(set.spec.as_ref().map(|spec| &spec.template.spec)));
    wanted.add_from(job);
    wanted.add(
        Kind::Secret,
        set.annotations().get(CHART_CA).map_or("", String::as_str),
        Need::Required,
    );
    let rendered = release.as_ref().map(HelmRelease::objects).unwrap_or_default();
    let is_rendered = |kind: Kind, name: &str| rendered.iter().any(|object| object.is(kind.name(), name));
    let issued = Certificate::ALL.map(|certificate| names.issued(certificate));
    let is_recreated = |kind: Kind, name: &str| {
        let is_account = kind == Kind::ServiceAccount && name == names.agent_account();
        is_rendered(kind, name) || is_account || issued.iter().any(|issued| issued == name)
    };
    let mut export = Export::of(objects::read(kubernetes, wanted, is_recreated).await?);
    match store {
        Some(_) => export.source = Some(format!("the newest snapshot of {place}")),
        None => export.lacking.push(format!(
            "The data, because {names} saves no snapshots. The install is refused until its values name one."
        )),
    }
    let own = rendered.iter().find(|object| object.is("StatefulSet", names.cluster()));
    let (Some(release), Some(own)) = (release, own) else {
        export.lacking.push(format!(
            "The chart's values, because Helm has no record of them here, as with Argo CD. For a rebuild, add \
             startFromSnapshot: {{enabled: true, latestOf: {place}}} to yours."
        ));
        return Ok(export);
    };
    let mut password = None;
    if is_rendered(Kind::Secret, names.cluster()) {
        password = present_password(kubernetes, names.cluster()).await?;
    }
    let chart = &release.chart.metadata;
    export.install = Some(Install {
        chart: format!("{} {}", text(&chart["name"]), text(&chart["version"])),
        release: release.name,
        values: for_rebuild(release.config, &own.path, &place, password),
    });
    Ok(export)
}

/// The stored revisions of the release that has the StatefulSet.
async fn revisions(kubernetes: &ApiAccess, set: &StatefulSet) -> Result<Vec<HelmRelease>> {
    let Some(name) = set.annotations().get("meta.helm.sh/release-name") else {
        return Ok(Vec::new());
    };
    let of_release = ListParams::default().labels(&format!("owner=helm,name={name}"));
    let secrets = ask("list Helm's Secrets", kubernetes.api::<Secret>().list(&of_release)).await?;
    let decode = |secret: &Secret| {
        let stored = secret.data.as_ref().and_then(|data| data.get("release"));
        let packed = STANDARD.decode(&stored.context("it has no release")?.0)?;
        anyhow::Ok(serde_json::from_reader(std::io::BufReader::new(GzDecoder::new(
            &packed[..],
        )))?)
    };
    let decoded = secrets
        .iter()
        .map(|secret| decode(secret).with_context(|| format!("cannot decode Secret {}", secret.name_any())));
    decoded.collect()
}

/// The revision that runs, whose manifest has all `marks` of the live objects. An upgrade that Helm lists as failed may have been
/// refused, or may have been applied and only timed out.
pub(super) fn applied(revisions: Vec<HelmRelease>, marks: &[&str]) -> Option<HelmRelease> {
    revisions.into_iter().max_by_key(|revision| {
        let is_live = marks.iter().all(|mark| revision.manifest.contains(mark));
        (is_live, revision.info["status"] == "deployed", revision.version)
    })
}

/// An object in a release's manifest.
#[derive(Debug)]
pub(super) struct Rendered {
    object: Value,
    /// The keys below which its chart's values are.
    pub(super) path: Vec<String>,
}

impl Rendered {
    pub(super) fn is(&self, kind: &str, name: &str) -> bool {
        self.object["kind"] == kind && self.object["metadata"]["name"] == name
    }
}

impl HelmRelease {
    /// Helm begins each object with a comment such as `# Source: parent/charts/etcd/templates/statefulset.yaml`.
    pub(super) fn objects(&self) -> Vec<Rendered> {
        let parse = |document: &str| {
            let (source, object) = document.split_once('\n')?;
            let (charts, _) = source.split_once("/templates/")?;
            Some(Rendered {
                object: serde_saphyr::from_str(object).ok()?,
                path: charts.split('/').step_by(2).skip(1).map(str::to_owned).collect(),
            })
        };
        self.manifest.split("---\n# Source: ").filter_map(parse).collect()
    }
}

/// The password in the chart's Secret. That is the one in effect, even if somebody has edited the Secret.
async fn present_password(kubernetes: &ApiAccess, name: &str) -> Result<Option<String>> {
    let secret = ask(
        &format!("read the Secret {name}"),
        kubernetes.api::<Secret>().get_opt(name),
    )
    .await?;
    let password = secret.and_then(|secret| secret.data?.remove(PASSWORD_KEY));
    Ok(password.map(|bytes| password_in(&String::from_utf8_lossy(&bytes.0)).to_owned()))
}

/// The user's values with the restore of the newest data at `place`, and without the settings for one occasion.
pub(super) fn for_rebuild(mut values: Value, path: &[String], place: &str, password: Option<String>) -> Value {
    let path = Vec::from_iter(path.iter().map(String::as_str));
    let mut set = |keys: &[&str], value: Value| {
        let mut entry = &mut values;
        for key in path.iter().chain(keys) {
            if !entry.is_object() {
                *entry = json!({});
            }
            entry = &mut entry[key];
        }
        *entry = value;
    };
    let start = json!({ "enabled": true, "latestOf": place, "snapshotFilename": "", "existingClaim": "" });
    set(&["startFromSnapshot"], start);
    set(&["adoptVolumes"], false.into());
    set(&["upgradeCheck", "override"], false.into());
    if let Some(password) = password {
        set(&["auth", "rbac", "rootPassword"], password.into());
    }
    values
}
