//! CEL validation rules of backups, schedules and restores, with their error messages.

use kube::core::Rule;

use crate::Reason;
use crate::crd::rules::rule;

/// A public key of age, in its text form.
pub(crate) const RECIPIENT: &str = "^age1[0-9a-z]+$";
pub(crate) const STORE_URL: &str = "^(s3|gs|az)://[^/?#\\s]+(/[^?#\\s]*)?$";
/// A cluster with its namespace.
pub(crate) const CLUSTER_PLACE: &str = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?$";
/// Settings that name no file and no address to which credentials are sent, because permission to create an EtcdBackup
/// must not give access to other Secrets. (AWS signs requests, and sends no secret to the endpoint. A proxy gets only a
/// tunnel for HTTPS, and no request to a metadata service.)
const SETTING: &str = "^(AWS_(REGION|DEFAULT_REGION|ENDPOINT|ENDPOINT_URL|VIRTUAL_HOSTED_STYLE_REQUEST|ALLOW_HTTP|CHECKSUM_ALGORITHM|CONDITIONAL_PUT|UNSIGNED_PAYLOAD|REQUEST_PAYER|DISABLE_TAGGING|DISABLE_BULK_DELETE|PROXY_URL|PROXY_EXCLUDES|S3_EXPRESS|SERVER_SIDE_ENCRYPTION|SSE_KMS_KEY_ID|SSE_BUCKET_KEY_ENABLED)|AZURE_STORAGE_ACCOUNT_NAME|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$";
/// Longest name of a Job whose pods get it as a label.
const LONGEST_JOB: usize = 63;
/// Longest name of a CronJob, which appends 11 characters to name each Job.
const LONGEST_CRON_JOB: usize = 52;
/// The fields of a restore that choose its snapshot: all but `job`, which may have to be corrected for the Job to run.
const SNAPSHOT_FIELDS: [&str; 8] = [
    "backupName",
    "store",
    "key",
    "skipHashCheck",
    "latestOf",
    "until",
    "timeline",
    "fromFile",
];

/// The operator checks this, too.
pub(super) const UNTIL_OF_CLUSTER: &str =
    "spec.bootstrap.restore.until requires store and latestOf, and timeline requires until";

/// age refuses this mix, because the classic key would undo the protection of the other. The backup program reports it, too.
pub const MIXED_RECIPIENTS: &str = "recipients cannot mix post-quantum keys (age1pq1…, the default of age-keygen 1.4) with classic ones: replace the classic keys and keep their identities, or make another classic key with age-keygen -pq=false (see docs/guides/backup.md#change-the-key)";

/// A condition on a spec, with the message for one that breaks it.
///
/// A stored object that breaks it must still take other updates, and Kubernetes 1.29 has no validation ratcheting.
/// So each check is two rules. One holds while there is no status, which is always so on creation. The other holds once
/// there is one, and only for a value that changes.
pub(super) struct Check {
    pub(super) holds: String,
    /// The expression that an update leaves the field as it was.
    pub(super) unchanged: String,
    pub(super) message: &'static str,
}

impl Check {
    /// The rule for a new object.
    pub(super) fn when_new(self) -> Rule {
        rule(format!("has(self.status) || {}", self.holds), self.message)
    }

    /// The rule for an update.
    pub(super) fn when_changed(self) -> Rule {
        let expression = format!("!has(self.status) || ({}) || {}", self.unchanged, self.holds);
        rule(expression, self.message)
    }
}

/// The recipients of the backup spec in this field are all post-quantum or all classic.
pub(super) fn one_kind_of_recipient(field: &str) -> Check {
    let [path, old] = ["self", "oldSelf"].map(|object| format!("{object}.{field}"));
    let is_post_quantum = "(key.startsWith('age1pq1') || key.startsWith('age1tagpq1'))";
    Check {
        holds: format!(
            "!has({path}.recipients) || {path}.recipients.all(key, {is_post_quantum}) || !{path}.recipients.exists(key, {is_post_quantum})"
        ),
        unchanged: format!("has({path}.recipients) && has({old}.recipients) && {path}.recipients == {old}.recipients"),
        message: MIXED_RECIPIENTS,
    }
}

/// The Job has the same name.
pub(crate) fn backup_name() -> Rule {
    name("EtcdBackup", LONGEST_JOB)
}

/// The CronJob has the same name.
pub(crate) fn schedule_name() -> Rule {
    name("EtcdBackupSchedule", LONGEST_CRON_JOB)
}

fn name(kind: &str, longest: usize) -> Rule {
    rule(
        format!(
            "size(self.metadata.name) <= {longest} && self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
        ),
        format!(
            "metadata.name of an {kind} must have at most {longest} lowercase letters, digits and hyphens, and not start or end with a hyphen, because it is used in Job names"
        ),
    )
}

/// A backup is taken once, so its spec is immutable.
pub(crate) fn same_backup() -> Rule {
    rule(
        "self.spec == oldSelf.spec",
        "spec is immutable: create a new EtcdBackup instead",
    )
}

/// A URL together with a PVC would be ambiguous.
pub(crate) fn one_store() -> Rule {
    rule(
        "has(self.url) != has(self.claimName)",
        "set exactly one of store.url (for a bucket) and store.claimName (for a PVC)",
    )
}

/// Other variables could change what the program does, or what it reads.
pub(crate) fn setting_names() -> Rule {
    rule(
        format!("self.all(name, name.matches('{SETTING}'))"),
        "store.settings allows only AWS_REGION, AWS_ENDPOINT, AZURE_STORAGE_ACCOUNT_NAME, HTTPS_PROXY and a few others (see docs/guides/backup-stores.md): move other settings to the Secret in store.secretName",
    )
}

/// See [`one_store`].
pub(crate) fn one_snapshot() -> Rule {
    rule(
        "[has(self.backupName), has(self.store), has(self.fromFile) && self.fromFile].filter(named, named).size() == 1 && (has(self.store) ? has(self.key) != has(self.latestOf) : !has(self.key) && !has(self.latestOf))",
        "spec.bootstrap.restore must set exactly one of backupName, fromFile and store; store requires either key or latestOf, which are not allowed without it",
    )
}

/// A cluster is bootstrapped once, and the field may be removed afterwards. A cluster that rejects its volumes and has
/// never served may be changed to adopt them, and one that waits because of its backups to restore them.
pub(crate) fn same_bootstrap() -> Rule {
    let has =
        |object: &str, field: &str| format!("(has({object}.spec.bootstrap) && has({object}.spec.bootstrap.{field}))");
    let same = |field: &str, parts: &[&str]| {
        let (new, old) = (has("self", field), has("oldSelf", field));
        let part = |part: &&str| {
            let [new, old] = ["self", "oldSelf"].map(|object| format!("{object}.spec.bootstrap.{field}.{part}"));
            format!("has({new}) == has({old}) && (!has({new}) || {new} == {old})")
        };
        let parts: Vec<String> = parts.iter().map(part).collect();
        format!("({new} == {old} && (!{new} || ({})))", parts.join(" && "))
    };
    let volumes = has("self", "volumes");
    let unchanged = format!(
        "{} && {} && {volumes} == {}",
        same("restore", &SNAPSHOT_FIELDS),
        same("join", &["endpoints"]),
        has("oldSelf", "volumes")
    );
    let removed = format!(
        "!{} && !{} && !{volumes} && has(oldSelf.status.bootstrapped) && oldSelf.status.bootstrapped",
        has("self", "restore"),
        has("self", "join")
    );
    let adopts = format!(
        "{volumes} && !has(oldSelf.status.clusterID) && has(oldSelf.status.reason) && oldSelf.status.reason == '{}'",
        Reason::SeatRefused
    );
    let restores = format!(
        "{} && !{} && !{} && !{} && !has(oldSelf.status.clusterID) && has(oldSelf.status.reason) && oldSelf.status.reason in ['{}', '{}']",
        has("self", "restore"),
        has("oldSelf", "restore"),
        has("oldSelf", "join"),
        has("oldSelf", "volumes"),
        Reason::ClusterLost,
        Reason::RestoreHeldUp
    );
    rule(
        format!("({unchanged}) || (has(oldSelf.status) && (({removed}) || ({adopts}) || ({restores})))"),
        "spec.bootstrap cannot change, except for join.retire and restore.job: create a new EtcdCluster instead. You can add restore while a new cluster waits because of its backups. You can remove it once status.bootstrapped is true (for join, after the external members have left)",
    )
}

/// Muster's own snapshots are always checked.
pub(crate) fn hash_check_of_key() -> Rule {
    rule(
        "!has(self.skipHashCheck) || !self.skipHashCheck || has(self.key)",
        "spec.bootstrap.restore.skipHashCheck requires store and key; for a file, pass --skip-hash-check to kubectl muster restore",
    )
}

/// Segments are found by their cluster.
pub(crate) fn until_of_cluster() -> Rule {
    rule(
        "has(self.until) ? has(self.latestOf) : !has(self.timeline)",
        UNTIL_OF_CLUSTER,
    )
}

/// A cluster has at most one source of initial data.
pub(crate) fn one_origin() -> Rule {
    rule(
        "!has(self.bootstrap) || [has(self.bootstrap.restore), has(self.bootstrap.join), has(self.bootstrap.volumes)].filter(named, named).size() <= 1",
        "spec.bootstrap must set at most one of restore, join and volumes",
    )
}
