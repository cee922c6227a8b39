//! Builds the Job of a backup, and the pod that all Jobs and the archiver share. Pure.

use std::collections::BTreeMap;

use k8s_openapi::DeepMerge as _;
use k8s_openapi::api::batch::v1::{Job, JobSpec};
use k8s_openapi::api::core::v1::{
    Container, EnvVar, KeyToPath, PersistentVolumeClaimVolumeSource, PodSpec, PodTemplateSpec, ResourceRequirements,
    SecretVolumeSource, SecurityContext, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use muster_api::crd::backup::store::{BackupRetention, BackupStore};
use muster_api::crd::backup::{BackupJob, EtcdBackupSpec};
use muster_api::protocol::backup_result::NO_PIN;
use muster_api::protocol::names::{BACKUP_OF, BACKUP_SCHEDULE, CLUSTER_LABEL, Certificate, Names};

use super::access::{Access, NAMESPACE_VARIABLE, OWN_NAMESPACE};
use super::colocation;
use super::resources::{Load, ResourceBounds};
use crate::k8s::container::{confined, empty_dir, field, file, json_logs, mount, unprivileged, value};
use crate::k8s::fields::some;
use crate::k8s::platform::Users;
use crate::pki::key;

/// The container that does the work. Admission may add others, before or after it.
pub(super) const CONTAINER: &str = "backup";
/// The label with which a pod asks AKS for workload identity.
const AZURE_IDENTITY: &str = "azure.workload.identity/use";
/// The mount path of a PVC that is the store.
const STORE_DIR: &str = "/backups";
/// The mount path of the store's Secret.
const SETTINGS_DIR: &str = "/etc/muster/store";
/// The scratch folder. Verification keeps its programs there and starts etcd from the new snapshot there, and a replay
/// builds its snapshot there.
pub(super) const TRIAL_DIR: &str = "/trial";
/// The mount path of the client certificate.
const CERTIFICATES_DIR: &str = "/etc/muster/certificates";
/// The mount path of the root password.
const PASSWORD_DIR: &str = "/etc/muster/root";
/// How long a finished Job is kept, with its pod's log.
pub(crate) const KEPT_SECONDS: i32 = 6 * 3600;
/// The default deadline of a backup.
const DEADLINE_SECONDS: i64 = 6 * 3600;
/// The number of retries of a backup.
pub(super) const RETRIES: i32 = 3;

/// The commands that need no credentials, as they only read the store.
pub(super) const RESOLVE: &str = "resolve";
pub(super) const LIST: &str = "list";

/// The inputs of a Job that do not come from the user's spec.
#[derive(Debug, Clone, Copy)]
pub(crate) struct JobSettings<'a> {
    pub(crate) access: &'a Access,
    /// The image that contains `muster-backup`.
    pub(crate) image: &'a str,
    pub(crate) users: Users,
    /// The namespace's bounds for a container whose spec sets no resources.
    pub(crate) bounds: ResourceBounds,
}

impl JobSettings<'_> {
    /// The Job of one backup.
    pub(crate) fn backup(&self, name: &str, owner: OwnerReference, spec: &EtcdBackupSpec) -> Job {
        self.job(name, owner, &spec.job_settings(), self.save(spec, None))
    }

    /// The spec of a backup Job. `schedule` is the name and the retention policy of its schedule, if any.
    pub(crate) fn save(&self, spec: &EtcdBackupSpec, schedule: Option<(&str, Option<&BackupRetention>)>) -> JobSpec {
        let mut arguments = self.source(spec);
        arguments.extend(self.access.is_in_doubt().then(|| "--doubtful".to_owned()));
        if spec.verify {
            arguments.extend(["--verify", TRIAL_DIR].map(str::to_owned));
        }
        if let Some((schedule, retention)) = schedule {
            arguments.extend(["--schedule".to_owned(), schedule.to_owned()]);
            arguments.extend(retention.into_iter().flat_map(kept));
        }
        let mut settings = spec.job_settings();
        settings.active_deadline_seconds.get_or_insert(DEADLINE_SECONDS);
        let work = Work {
            task: "save",
            arguments,
            variables: vec![self.pin()],
            store: &spec.store,
            settings,
            load: if spec.verify { Load::Verify } else { Load::Stream },
        };
        self.job_spec(work, RETRIES, "Never")
    }

    /// The spec of a Job with this restart policy, and with the deadline in the settings of its `work`.
    pub(super) fn job_spec(&self, work: Work<'_>, retries: i32, restart: &str) -> JobSpec {
        JobSpec {
            backoff_limit: Some(retries),
            active_deadline_seconds: work.settings.active_deadline_seconds,
            ttl_seconds_after_finished: Some(KEPT_SECONDS),
            template: self.pod(work, restart),
            ..JobSpec::default()
        }
    }

    /// The arguments for the cluster that is backed up, and for encryption.
    pub(crate) fn source(&self, spec: &EtcdBackupSpec) -> Vec<String> {
        let mut arguments = vec![
            "--cluster".to_owned(),
            format!("{OWN_NAMESPACE}/{}", self.access.names),
            "--endpoints".to_owned(),
            self.access.endpoints(),
            "--instance".to_owned(),
            self.access.instance.clone(),
        ];
        for recipient in &spec.recipients {
            arguments.extend(["--recipient".to_owned(), recipient.clone()]);
        }
        arguments
    }

    /// The variable with the data that the cluster's manifest names for a restore.
    pub(crate) fn pin(&self) -> EnvVar {
        value("MUSTER_PIN", self.access.pin.as_deref().unwrap_or(NO_PIN))
    }

    /// The init container that copies `muster-backup` to where a container with etcd's image can run it.
    fn install(&self, work: &Work<'_>) -> Container {
        Container {
            name: "install".into(),
            image: Some(self.image.to_owned()),
            args: Some(vec!["install".into(), TRIAL_DIR.into()]),
            env: json_logs(self.access.json_logs).map(|it| vec![it]),
            resources: Some(work.resources(&self.bounds)),
            security_context: Some(work.security()),
            volume_mounts: Some(vec![mount("trial", TRIAL_DIR, None)]),
            ..Container::default()
        }
    }

    pub(super) fn job(&self, name: &str, owner: OwnerReference, settings: &BackupJob, spec: JobSpec) -> Job {
        let own = metadata(settings, labels(&self.access.names, None));
        Job {
            metadata: ObjectMeta {
                name: Some(name.to_owned()),
                namespace: Some(self.access.namespace.clone()),
                owner_references: Some(vec![owner]),
                ..self.access.inherited.added_to(own)
            },
            spec: Some(spec),
            status: None,
        }
    }

    /// What a task needs to reach etcd and the agents.
    fn credentials(&self, task: &str) -> Credentials {
        let mut all = Credentials::default();
        if [RESOLVE, LIST].contains(&task) {
            return all;
        }
        if self.access.tls {
            let name = self.access.names.server_name(OWN_NAMESPACE);
            all.arguments
                .extend(["--certificates", CERTIFICATES_DIR, "--server-name", &name].map(str::to_owned));
            // The agents' client certificate and the CA bundle.
            let secret = self.access.names.certificate(Certificate::Agent);
            let files = [key::CERTIFICATE, key::KEY, key::TRUSTED].map(|name| file(name, name));
            all.volumes
                .push(secret_volume("certificates", secret, Some(files.into())));
            all.mounts.push(mount("certificates", CERTIFICATES_DIR, Some(true)));
        }
        if let Some(source) = &self.access.password {
            all.arguments.push(format!("--password-file={PASSWORD_DIR}/password"));
            let files = vec![file(&source.key, "password")];
            all.volumes
                .push(secret_volume("password", source.name.clone(), Some(files)));
            all.mounts.push(mount("password", PASSWORD_DIR, Some(true)));
        }
        all
    }

    /// The pod for a run of `muster-backup`, with this restart policy.
    pub(crate) fn pod(&self, work: Work<'_>, restart: &str) -> PodTemplateSpec {
        let (mut volumes, mut mounts) = work.volumes();
        let mut arguments = vec![work.task.to_owned(), "--store".to_owned(), work.url()];
        if work.store.secret_name.is_some() {
            arguments.extend(["--settings".to_owned(), SETTINGS_DIR.to_owned()]);
        }
        arguments.extend_from_slice(&work.arguments);
        let credentials = self.credentials(work.task);
        arguments.extend(credentials.arguments);
        volumes.extend(credentials.volumes);
        mounts.extend(credentials.mounts);
        let added = work.settings.env.iter().map(|added| value(&added.name, &added.value));
        let variables = added.chain(work.store.settings.iter().map(|(name, text)| value(name, text)));
        let variables = variables.chain([field(NAMESPACE_VARIABLE, "metadata.namespace")]);
        // An apply with two variables of one name is refused.
        let own = work.variables.iter().cloned().chain(json_logs(self.access.json_logs));
        let own = own.filter(|own| work.settings.env.iter().all(|added| added.name != own.name));
        // Only etcd's image has the programs that verify a snapshot.
        let etcd_image = (work.load == Load::Verify).then_some(self.access.etcd_image.as_str());
        let install = etcd_image.map(|_| self.install(&work));
        let container = Container {
            name: CONTAINER.into(),
            image: Some(etcd_image.unwrap_or(self.image).to_owned()),
            command: etcd_image.map(|_| vec![format!("{TRIAL_DIR}/muster-backup")]),
            args: Some(arguments),
            env: Some(variables.chain(own).collect()),
            resources: Some(work.resources(&self.bounds)),
            security_context: Some(work.security()),
            volume_mounts: Some(mounts),
            ..Container::default()
        };
        let mut metadata = self.access.inherited.added_to(pod_metadata(&self.access.names, &work));
        let mut spec = PodSpec {
            init_containers: install.map(|container| vec![container]),
            containers: vec![container],
            volumes: Some(volumes),
            restart_policy: Some(restart.to_owned()),
            automount_service_account_token: Some(false),
            enable_service_links: Some(false),
            image_pull_secrets: some(self.access.pull_secrets.clone()),
            security_context: Some(unprivileged(self.users)),
            ..PodSpec::default()
        };
        let claim = work.claim().cloned();
        spec.merge_from(additions(work.settings));
        if let Some(claim) = claim {
            colocation::share(&claim, &mut metadata, &mut spec);
        }
        PodTemplateSpec {
            metadata: Some(metadata),
            spec: Some(spec),
        }
    }
}

/// The parts of a pod that give it the cluster's certificate and password.
#[derive(Default)]
struct Credentials {
    arguments: Vec<String>,
    volumes: Vec<Volume>,
    mounts: Vec<VolumeMount>,
}

/// The user's part of the pod spec.
fn additions(settings: BackupJob) -> PodSpec {
    PodSpec {
        service_account_name: settings.service_account_name,
        security_context: settings.security_context,
        node_selector: Some(settings.node_selector).filter(|labels| !labels.is_empty()),
        tolerations: some(settings.tolerations),
        affinity: settings.affinity,
        topology_spread_constraints: some(settings.topology_spread_constraints),
        priority_class_name: settings.priority_class_name,
        runtime_class_name: settings.runtime_class_name,
        scheduler_name: settings.scheduler_name,
        dns_policy: settings.dns_policy,
        dns_config: settings.dns_config,
        host_aliases: some(settings.host_aliases),
        ..PodSpec::default()
    }
}

/// A run of `muster-backup`.
pub(crate) struct Work<'a> {
    pub(crate) task: &'static str,
    /// The arguments other than those for the store and the certificates.
    pub(crate) arguments: Vec<String>,
    /// The settings that are passed as environment variables.
    pub(crate) variables: Vec<EnvVar>,
    pub(crate) store: &'a BackupStore,
    pub(crate) settings: BackupJob,
    pub(crate) load: Load,
}

impl Work<'_> {
    fn url(&self) -> String {
        self.store.url.clone().unwrap_or_else(|| format!("file://{STORE_DIR}"))
    }

    /// The PVC that is the store.
    fn claim(&self) -> Option<&String> {
        self.store.claim_name.as_ref().filter(|_| self.store.url.is_none())
    }

    /// The volumes for the store and the scratch folder, and their mounts.
    fn volumes(&self) -> (Vec<Volume>, Vec<VolumeMount>) {
        let (mut volumes, mut mounts) = (Vec::new(), Vec::new());
        if let Some(pvc) = self.claim() {
            volumes.push(Volume {
                name: "store".into(),
                persistent_volume_claim: Some(PersistentVolumeClaimVolumeSource {
                    claim_name: pvc.clone(),
                    read_only: None,
                }),
                ..Volume::default()
            });
            mounts.push(mount("store", STORE_DIR, None));
        }
        if let Some(secret) = &self.store.secret_name {
            volumes.push(secret_volume("settings", secret.clone(), None));
            mounts.push(mount("settings", SETTINGS_DIR, Some(true)));
        }
        if matches!(self.load, Load::Verify | Load::Replay) {
            volumes.push(empty_dir("trial", None));
            mounts.push(mount("trial", TRIAL_DIR, None));
        }
        (volumes, mounts)
    }

    fn resources(&self, bounds: &ResourceBounds) -> ResourceRequirements {
        let resources = self.settings.resources.clone();
        resources.unwrap_or_else(|| bounds.defaults(self.load))
    }

    fn security(&self) -> SecurityContext {
        let mut security = confined();
        security.merge_from(self.settings.container_security_context.clone().unwrap_or_default());
        security
    }

    /// Whether the store is reached with workload identity on AKS. The token that AKS then injects takes precedence over
    /// a client secret.
    fn uses_azure_identity(&self) -> bool {
        let is_azure = self.store.url.as_ref().is_some_and(|url| url.starts_with("az://"));
        is_azure && (self.settings.service_account_name.is_some() || self.store.secret_name.is_none())
    }
}

/// The labels and annotations of the spec, and Muster's `own` labels, which take precedence.
pub(crate) fn metadata(settings: &BackupJob, own: BTreeMap<String, String>) -> ObjectMeta {
    let mut added = settings.metadata.clone().unwrap_or_default();
    added.labels.extend(own);
    ObjectMeta {
        labels: Some(added.labels),
        annotations: Some(added.annotations).filter(|annotations| !annotations.is_empty()),
        ..ObjectMeta::default()
    }
}

/// The labels of a Job, which is not one of the cluster's pods.
pub(crate) fn labels(names: &Names, schedule: Option<&str>) -> BTreeMap<String, String> {
    let mut labels = names.selector();
    labels.insert(BACKUP_OF.to_owned(), names.cluster().to_owned());
    labels.extend(schedule.map(|name| (BACKUP_SCHEDULE.to_owned(), name.to_owned())));
    labels.insert("app.kubernetes.io/managed-by".to_owned(), "muster".to_owned());
    labels
}

fn pod_metadata(names: &Names, work: &Work<'_>) -> ObjectMeta {
    let own = BTreeMap::from([
        (BACKUP_OF.to_owned(), names.cluster().to_owned()),
        ("app.kubernetes.io/name".to_owned(), "muster-backup".to_owned()),
    ]);
    let mut metadata = metadata(&work.settings, own);
    let labels = metadata.labels.get_or_insert_default();
    // The CRD rejects this label too. With it, the cluster's Services would route clients to this pod.
    labels.remove(CLUSTER_LABEL);
    if work.uses_azure_identity() {
        labels
            .entry(AZURE_IDENTITY.to_owned())
            .or_insert_with(|| "true".to_owned());
    }
    metadata
}

/// The volume with these `items` of a Secret, or with all of them.
fn secret_volume(name: &str, secret: String, items: Option<Vec<KeyToPath>>) -> Volume {
    Volume {
        name: name.into(),
        secret: Some(SecretVolumeSource {
            secret_name: Some(secret),
            items,
            ..SecretVolumeSource::default()
        }),
        ..Volume::default()
    }
}

/// The arguments for a retention policy.
fn kept(retention: &BackupRetention) -> Vec<String> {
    let flags = [
        ("--keep-last", retention.last),
        ("--keep-hourly", retention.hourly),
        ("--keep-daily", retention.daily),
        ("--keep-weekly", retention.weekly),
        ("--keep-monthly", retention.monthly),
    ];
    let set = flags.into_iter().filter_map(|(flag, number)| Some((flag, number?)));
    set.flat_map(|(flag, number)| [flag.to_owned(), number.to_string()])
        .collect()
}
