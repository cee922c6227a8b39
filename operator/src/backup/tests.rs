//! Tests of the Job builders, for a cluster with TLS, and fixtures for other modules.

mod statuses;

use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::PodSpec;
use muster_api::crd::backup::EtcdBackupSpec;
use muster_api::crd::backup::continuous::{DEFAULT_INTERVAL, DEFAULT_WINDOW};
use muster_api::crd::backup::restore::Restore;
use muster_api::crd::backup::schedule::{EtcdBackupSchedule, EtcdBackupScheduleSpec};
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::crd::tls::Tls;
use muster_api::values::restore_target::RestoreTarget;
use serde_json::{Value, json};

use super::job::access::Access;
use super::job::build::JobSettings;
use super::job::restore::RestoreStep;
use super::schedule::cron_job;
use crate::cluster::build;
use crate::cluster::desired::tests::desired;
use crate::cluster::plan::size;
use crate::cluster::plan::size_input::SizeInput;
use crate::k8s::platform::Users;

/// A cluster `db` in the namespace `prod`, and its StatefulSet with that many pods.
pub(super) fn cluster(pods: u32, tls: bool) -> (EtcdCluster, StatefulSet) {
    let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
    cluster.metadata.namespace = Some("prod".into());
    cluster.metadata.uid = Some("u1".into());
    cluster.spec.tls = tls.then(Tls::default);
    let mut valid = desired("db", &cluster.spec).unwrap();
    valid.trust = tls.then(|| "t".to_owned());
    let size = size::plan(&SizeInput {
        size: pods,
        ..SizeInput::default()
    });
    let mut set = build::stateful_set(&valid, &size, build::template(&valid, "agent:1"));
    set.spec.as_mut().unwrap().replicas = Some(pods as i32);
    (cluster, set)
}

pub(crate) fn access(pods: u32, tls: bool) -> Access {
    let (cluster, set) = cluster(pods, tls);
    Access::new(&cluster, &set)
}

fn backup(store: Value) -> Job {
    let spec = json!({
        "clusterName": "db", "store": store, "recipients": ["age1x", "age1y"],
        "job": { "serviceAccountName": "backup", "activeDeadlineSeconds": 60 },
    });
    let spec: EtcdBackupSpec = serde_json::from_value(spec).unwrap();
    with_setting(|setting| setting.backup("once", Default::default(), &spec))
}

fn with_setting<T>(build: impl FnOnce(JobSettings<'_>) -> T) -> T {
    build(JobSettings {
        access: &access(2, true),
        image: "backup:1",
        users: Users::OfPod,
        bounds: Default::default(),
    })
}

/// The schedule `nightly`, which keeps seven snapshots.
pub(crate) fn schedule() -> EtcdBackupSchedule {
    let spec = json!({
        "schedule": "0 3 * * *", "retention": { "last": 7, "monthly": 2 },
        "template": { "clusterName": "db", "store": { "url": "s3://bucket/etcd" } },
    });
    let spec: EtcdBackupScheduleSpec = serde_json::from_value(spec).unwrap();
    let mut schedule = EtcdBackupSchedule::new("nightly", spec);
    schedule.metadata.namespace = Some("prod".into());
    schedule.metadata.uid = Some("1".into());
    schedule
}

pub(super) fn scheduled() -> CronJob {
    with_setting(|setting| cron_job::build(&schedule(), &setting))
}

/// Every setting of a Job.
fn job_settings() -> Value {
    let labels = json!({ "team": "shop", "etcd.etcd.io/cluster": "other", "etcd.etcd.io/backup-of": "other" });
    json!({
        "metadata": { "labels": labels, "annotations": { "linkerd.io/inject": "disabled" } },
        "env": [{ "name": "HTTPS_PROXY", "value": "http://proxy.example.com" }],
        "securityContext": { "runAsUser": 2000, "supplementalGroups": [3000] },
        "containerSecurityContext": { "runAsGroup": 7 },
        "affinity": { "nodeAffinity": {} }, "nodeSelector": { "pool": "a" }, "tolerations": [{ "key": "a" }],
        "topologySpreadConstraints": [{ "maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "ScheduleAnyway" }],
        "priorityClassName": "low", "runtimeClassName": "gvisor", "schedulerName": "own", "serviceAccountName": "a",
        "dnsPolicy": "None", "dnsConfig": { "searches": ["a"] }, "hostAliases": [{ "ip": "192.0.2.1" }],
    })
}

fn customized() -> CronJob {
    let mut schedule = schedule();
    schedule.spec.template.verify = true;
    schedule.spec.template.job = serde_json::from_value(job_settings()).unwrap();
    with_setting(|setting| cron_job::build(&schedule, &setting))
}

/// The archiver of a schedule with every setting of a Job, and a PVC as its store.
pub(crate) fn archiver() -> Deployment {
    let mut schedule = schedule();
    let template = json!({
        "clusterName": "db", "store": { "claimName": "backups", "secretName": "keys" }, "recipients": ["age1x"],
        "verify": true, "job": job_settings(),
    });
    schedule.spec.template = serde_json::from_value(template).unwrap();
    with_setting(|setting| {
        super::archiver::deployment::build(&schedule, &setting, (DEFAULT_INTERVAL, DEFAULT_WINDOW), &[])
    })
}

fn restore() -> Job {
    let store = serde_json::from_value(json!({ "claimName": "backups" })).unwrap();
    let step = RestoreStep::Send {
        key: "prod/db/1-12".into(),
        version: "3.6.16".parse().unwrap(),
    };
    with_setting(|setting| setting.restore(Default::default(), &Restore::default(), &store, &step, false))
}

/// A Job of each sort, with the name of its resource.
pub(crate) fn made() -> [(&'static str, Value); 6] {
    [
        (
            "jobs",
            json!(backup(json!({ "url": "s3://bucket", "secretName": "s3" }))),
        ),
        ("jobs", json!(backup(json!({ "claimName": "backups" })))),
        ("jobs", json!(restore())),
        ("cronjobs", json!(scheduled())),
        ("cronjobs", json!(customized())),
        ("deployments", json!(archiver())),
    ]
}

fn pod(job: Job) -> PodSpec {
    job.spec.unwrap().template.spec.unwrap()
}

fn arguments(pod: &PodSpec) -> String {
    pod.containers[0].args.as_ref().unwrap().join(" ")
}

const CERTIFICATES: &str = "--certificates /etc/muster/certificates --server-name db.$(POD_NAMESPACE).svc";

#[test]
fn a_backup_job_gets_its_store_endpoints_and_recipients() {
    let pod = pod(backup(
        json!({ "url": "s3://bucket", "secretName": "s3", "settings": { "AWS_REGION": "r" } }),
    ));
    let members = "https://db-0.db-peer.$(POD_NAMESPACE).svc:2379,https://db-1.db-peer.$(POD_NAMESPACE).svc:2379";
    let expected = format!(
        "save --store s3://bucket --settings /etc/muster/store --cluster $(POD_NAMESPACE)/db --endpoints {members} \
         --instance u1 --recipient age1x \
         --recipient age1y {CERTIFICATES}"
    );
    assert_eq!(arguments(&pod), expected);
    let variable = &pod.containers[0].env.as_ref().unwrap()[0];
    assert_eq!(
        (variable.name.as_str(), variable.value.as_deref()),
        ("AWS_REGION", Some("r"))
    );
    let secrets = pod
        .volumes
        .unwrap()
        .into_iter()
        .filter_map(|volume| volume.secret?.secret_name);
    assert_eq!(secrets.collect::<Vec<_>>(), ["s3", "db-agent-tls"]);
    assert_eq!(pod.service_account_name.as_deref(), Some("backup"));
}

#[test]
fn a_snapshot_is_verified_with_the_clusters_etcd_image() {
    let spec = json!({ "clusterName": "db", "store": { "url": "s3://bucket" }, "verify": true });
    let spec: EtcdBackupSpec = serde_json::from_value(spec).unwrap();
    let pod = pod(with_setting(|setting| {
        setting.backup("once", Default::default(), &spec)
    }));
    let (install, backup) = (&pod.init_containers.as_ref().unwrap()[0], &pod.containers[0]);
    assert_eq!(install.image.as_deref(), Some("backup:1"));
    assert_eq!(
        install.args.as_deref(),
        Some(&["install".to_owned(), "/trial".to_owned()][..])
    );
    let etcd = build::template(&desired("db", &EtcdClusterSpec::of_size(3)).unwrap(), "agent:1");
    assert_eq!(backup.image, etcd.pod.spec.unwrap().containers[0].image);
    assert_eq!(
        backup.command.as_deref(),
        Some(&["/trial/muster-backup".to_owned()][..])
    );
    assert!(arguments(&pod).contains(" --verify /trial "), "{}", arguments(&pod));
}

#[test]
fn a_cron_job_passes_the_retention_and_forbids_concurrent_jobs() {
    let spec = scheduled().spec.unwrap();
    assert_eq!(spec.concurrency_policy.as_deref(), Some("Forbid"));
    let pod = spec.job_template.spec.unwrap().template.spec.unwrap();
    let kept = "--schedule nightly --keep-last 7 --keep-monthly 2 --certificates";
    assert!(arguments(&pod).contains(kept), "{}", arguments(&pod));
}

#[test]
fn a_restore_sends_from_a_volume_to_the_founder_and_retries_until_it_succeeds() {
    let pod = pod(restore());
    let expected = format!(
        "restore --store file:///backups --key prod/db/1-12 --etcd-version 3.6.16 --to https://db-0.db-peer.$(POD_NAMESPACE).svc:2386/snapshot \
         {CERTIFICATES}"
    );
    assert_eq!(arguments(&pod), expected);
    assert_eq!(pod.restart_policy.as_deref(), Some("OnFailure"));
}

/// Services, NetworkPolicies and the PodDisruptionBudget select members by their labels.
#[test]
fn the_pod_of_a_job_is_not_labelled_as_a_member() {
    let labels = backup(json!({ "url": "az://c" }))
        .spec
        .unwrap()
        .template
        .metadata
        .unwrap()
        .labels
        .unwrap();
    assert!(!labels.contains_key("etcd.etcd.io/cluster"), "{labels:?}");
    assert_eq!(labels["etcd.etcd.io/backup-of"], "db");
    assert_eq!(labels["azure.workload.identity/use"], "true");
}

#[test]
fn the_pod_takes_its_settings_and_keeps_the_defaults_beside_them() {
    let (cron_job, settings) = (json!(customized()), job_settings());
    let pod = &cron_job["spec"]["jobTemplate"]["spec"]["template"]["spec"];
    let merged = ["metadata", "env", "securityContext", "containerSecurityContext"];
    let fields = settings.as_object().unwrap().iter();
    for (field, value) in fields.filter(|(field, _)| !merged.contains(&field.as_str())) {
        assert_eq!(&pod[field], value, "{field}");
    }
    assert_eq!(pod["containers"][0]["env"][0], settings["env"][0]);
    let security = &pod["securityContext"];
    assert_eq!(
        json!([
            security["runAsUser"],
            security["supplementalGroups"],
            security["runAsNonRoot"]
        ]),
        json!([2000, [3000], true])
    );
    for container in ["initContainers", "containers"] {
        let security = &pod[container][0]["securityContext"];
        assert!(
            security["runAsGroup"] == 7 && security["readOnlyRootFilesystem"] == true,
            "{security}"
        );
    }
}

#[test]
fn added_metadata_is_on_every_object_and_replaces_no_label_of_muster() {
    let mut spec = schedule().spec.template;
    spec.job = serde_json::from_value(job_settings()).unwrap();
    let restore = Restore {
        job: spec.job.clone(),
        ..Restore::default()
    };
    let step = RestoreStep::ResolvePoint {
        latest_of: "a/b".into(),
        target: RestoreTarget::End,
    };
    let cron_job = json!(customized());
    let jobs = [
        cron_job["spec"]["jobTemplate"].clone(),
        json!(with_setting(|setting| setting.backup(
            "once",
            Default::default(),
            &spec
        ))),
        json!(with_setting(|setting| setting.restore(
            Default::default(),
            &restore,
            &spec.store,
            &step,
            false
        ))),
    ];
    let pods = jobs.iter().map(|job| (&job["spec"]["template"], Value::Null));
    let owners = jobs.iter().chain([&cron_job]).map(|object| (object, json!("db")));
    for (object, cluster) in owners.chain(pods) {
        let labels = &object["metadata"]["labels"];
        assert!(
            labels["team"] == "shop" && labels["etcd.etcd.io/backup-of"] == "db",
            "{labels}"
        );
        assert_eq!(labels["etcd.etcd.io/cluster"], cluster);
        assert_eq!(object["metadata"]["annotations"]["linkerd.io/inject"], "disabled");
    }
}

#[test]
fn aks_workload_identity_is_used_unless_a_secret_provides_the_login() {
    let label = |store: Value, job: Value| {
        let spec = serde_json::from_value(json!({ "clusterName": "db", "store": store, "job": job })).unwrap();
        let job = json!(with_setting(|setting| setting.backup(
            "once",
            Default::default(),
            &spec
        )));
        job["spec"]["template"]["metadata"]["labels"]["azure.workload.identity/use"].clone()
    };
    let with_secret = || json!({ "url": "az://c", "secretName": "s" });
    assert_eq!(label(with_secret(), json!({})), Value::Null);
    assert_eq!(label(with_secret(), json!({ "serviceAccountName": "a" })), "true");
    assert_eq!(label(json!({ "url": "az://c" }), json!({})), "true");
    assert_eq!(
        label(json!({ "url": "s3://b" }), json!({ "serviceAccountName": "a" })),
        Value::Null
    );
    let off =
        json!({ "serviceAccountName": "a", "metadata": { "labels": { "azure.workload.identity/use": "false" } } });
    assert_eq!(label(with_secret(), off), "false");
}

#[test]
fn a_target_is_resolved_and_then_replayed_on_a_scratch_volume() {
    let restore = Restore {
        timeline: Some("a".into()),
        ..Restore::default()
    };
    let store = schedule().spec.template.store;
    let pod = |step| {
        let job = with_setting(|setting| setting.restore(Default::default(), &restore, &store, &step, false));
        job.spec.unwrap().template.spec.unwrap()
    };
    let resolve = pod(RestoreStep::ResolvePoint {
        latest_of: "prod/db".into(),
        target: RestoreTarget::End,
    });
    let expected = "resolve --store s3://bucket/etcd --latest-of prod/db --until=end --timeline=a";
    assert_eq!(arguments(&resolve), expected);
    let replay = pod(RestoreStep::Replay {
        latest_of: "prod/db".into(),
        target: muster_api::values::restore_target::RestoreTarget::End,
        point: "12@a".parse().unwrap(),
        version: "3.6.16".parse().unwrap(),
    });
    let expected = "restore --store s3://bucket/etcd --latest-of prod/db --until=12 --timeline=a --scratch /trial \
                    --etcd-version 3.6.16 --to https://db-0.";
    assert!(arguments(&replay).starts_with(expected), "{}", arguments(&replay));
    let container = &json!(replay)["containers"][0];
    assert_eq!(container["volumeMounts"][0]["mountPath"], "/trial");
    assert_eq!(container["resources"]["limits"]["memory"], "4Gi");
    assert_eq!(container["image"], "backup:1");
}

#[test]
fn a_job_prefers_the_node_of_the_archiver_that_has_its_volume() {
    let labels = &json!(archiver())["spec"]["template"]["metadata"]["labels"];
    let selects = |job: Job| {
        let affinity = &json!(job)["spec"]["template"]["spec"]["affinity"]["podAffinity"];
        let term = &affinity["preferredDuringSchedulingIgnoredDuringExecution"][0]["podAffinityTerm"];
        let wanted = term["labelSelector"]["matchLabels"].as_object();
        wanted.is_some_and(|wanted| wanted.iter().all(|(key, value)| labels[key] == *value))
    };
    assert!(selects(restore()) && selects(backup(json!({ "claimName": "backups" }))));
    assert!(!selects(backup(json!({ "claimName": "other" }))));
}
