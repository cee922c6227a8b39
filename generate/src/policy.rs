//! The admission policies. A Role can say which kinds of objects the operator writes, but not which of them: these
//! policies leave it those of EtcdClusters. They hold for every service account called `muster-operator`, in whichever
//! namespace it is, so that one copy of them is enough for several operators.
//!
//! One more holds for everybody: [`of_deletions`].

use k8s_openapi::api::admissionregistration::v1::{
    MatchCondition, MatchResources, NamedRuleWithOperations, ValidatingAdmissionPolicy,
    ValidatingAdmissionPolicyBinding, ValidatingAdmissionPolicyBindingSpec, ValidatingAdmissionPolicySpec, Validation,
};
use muster_api::crd::sizes::MAX_SIZE;
use muster_api::protocol::names::{BACKUP_MANUAL, BACKUP_SCHEDULE, CLAIM_CLUSTER, CLUSTER_LABEL, GROUP};
use muster_api::protocol::rollback::order::ROLLBACK;

use super::operator::{self, NAME};
use super::{crd, manifest, yaml};

mod agents;
mod archivers;
mod owners;
mod pods;

/// The fields of a volume claim's spec beside the size. Kubernetes itself changes some of them.
const CLAIM_FIELDS: [&str; 8] = [
    "accessModes",
    "dataSource",
    "dataSourceRef",
    "selector",
    "storageClassName",
    "volumeAttributesClassName",
    "volumeMode",
    "volumeName",
];

const COMMENT: &str = "\
Generated. Admission policies that restrict the operator to the objects of EtcdClusters and block unsafe deletions.
Also the RBAC verb delete, which OpenShift requires for changing owner references, and which a policy keeps from deleting.
Requires Kubernetes 1.30 or later:
  kubectl apply --server-side -f policy.yaml";

pub(super) fn text() -> anyhow::Result<String> {
    Ok(manifest(COMMENT, objects()?))
}

/// The policies, and after them the RBAC objects that are safe only with them.
pub(super) fn objects() -> anyhow::Result<Vec<String>> {
    let mut objects = unbound_objects()?;
    objects.push(yaml(&operator::cluster_role_binding(owners::ROLE))?);
    Ok(objects)
}

/// The objects that do not depend on the operator's namespace.
pub(super) fn unbound_objects() -> anyhow::Result<Vec<String>> {
    let mut objects = Vec::new();
    for policy in policies()? {
        objects.push(yaml(&binding(&policy))?);
        objects.push(yaml(&policy)?);
    }
    objects.push(yaml(&owners::role())?);
    Ok(objects)
}

fn policies() -> anyhow::Result<Vec<ValidatingAdmissionPolicy>> {
    let [jobs, cron_jobs, deployments] = pods::of_jobs();
    Ok(vec![
        of_clusters(),
        of_deletions(),
        of_objects(),
        agents::of_roles()?,
        agents::of_bindings(),
        pods::of_pods(),
        jobs,
        cron_jobs,
        deployments,
        archivers::of_archivers(),
        of_backups(),
        of_new_claims(),
        of_claims(),
        of_evictions(),
        owners::denial(),
    ])
}

/// The expression that a field is as it was.
fn same(field: &str) -> String {
    let (new, old) = (format!("object.{field}"), format!("oldObject.{field}"));
    format!("has({new}) == has({old}) && (!has({new}) || {new} == {old})")
}

/// The EtcdClusters, whose size becomes that of a StatefulSet which somebody has scaled.
fn of_clusters() -> ValidatingAdmissionPolicy {
    let others = crd::spec_fields();
    let others = others.iter().filter(|field| *field != "size");
    let others: Vec<String> = others.map(|field| same(&format!("spec.{field}"))).collect();
    let size = validation(
        others.join(" && "),
        "the operator may change only the size in an EtcdCluster's spec",
    );
    let order = |object: &str| {
        let all = format!("{object}.metadata.annotations");
        format!("(has({all}) && '{ROLLBACK}' in {all} ? [{all}['{ROLLBACK}']] : [])")
    };
    let rollback = validation(
        format!("{} == {}", order("object"), order("oldObject")),
        format!("the operator may not order a rollback or change the annotation {ROLLBACK}"),
    );
    let updates = of(GROUP, &["etcdclusters"], &["UPDATE"]);
    policy("clusters", vec![updates], vec![size, rollback])
}

/// The deletion of an EtcdCluster while its seats and the members of a cluster that moves in are one cluster: without the seats the
/// others would have no quorum.
fn quorum_elsewhere(deletes_the_pods: &str) -> Validation {
    let has = ["spec.bootstrap", "spec.bootstrap.join", "status", "status.members"];
    let has = has.map(|field| format!("has(oldObject.{field})")).join(" && ");
    let name = "oldObject.metadata.name";
    let seat = format!("member.peerURL.matches('//' + {name} + '-[0-9]+[.]' + {name} + '-peer[.]')");
    let voters =
        |whose: &str| format!("oldObject.status.members.filter(member, member.role == 'Voter' && {whose}).size()");
    let (seats, others) = (voters(&seat), voters(&format!("!{seat}")));
    validation(
        format!("!({deletes_the_pods}) || !({has}) || {others} == 0 || {others} > {seats}"),
        "deleting this EtcdCluster would make the old cluster lose quorum. Scale it to 1 first, and wait until its \
         other members have left (docs/guides/migration.md, \"Roll back a migration\"). To delete both clusters, or \
         if the old members are already gone, delete it with --cascade=orphan, then delete its StatefulSet",
    )
}

/// The deletion of an EtcdCluster in the moment between a change of `storage.whenDeleted` to `Retain` and the operator's
/// act on it: the garbage collection would delete the volumes that the spec keeps. A finalizer would prevent that, too, but
/// would keep EtcdClusters and whole namespaces from going where there is no operator any more. So this leaves alone
/// what deletes no volume, and a namespace that ends with all of them anyway.
fn of_deletions() -> ValidatingAdmissionPolicy {
    let is_delete = |field: &str| format!("has({field}) && {field} == 'Delete'");
    let wanted = format!(
        "has(oldObject.spec.storage) && ({} || {})",
        is_delete("oldObject.spec.storage.whenDeleted"),
        is_delete("oldObject.spec.storage.retention")
    );
    let in_effect = format!("has(oldObject.status) && {}", is_delete("oldObject.status.whenDeleted"));
    let options = "request.options";
    let orphans =
        format!("has({options}) && has({options}.propagationPolicy) && {options}.propagationPolicy == 'Orphan'");
    let ends = "namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp)";
    let kept = validation(
        format!("!({in_effect}) || ({wanted}) || ({ends}) || ({orphans})"),
        "the volumes would be deleted, because the operator has not yet applied storage.whenDeleted: Retain. Try \
         again when status.whenDeleted is Retain. If no operator is running, use --cascade=orphan to delete only the \
         EtcdCluster",
    );
    let deletions = of(GROUP, &["etcdclusters"], &["DELETE"]);
    let joined = quorum_elsewhere(&format!("!({ends}) && !({orphans})"));
    // A namespace that is being deleted loses its pods and PVCs whatever becomes of the EtcdCluster.
    let protected = validation(
        format!("!has(oldObject.spec.deletionProtection) || !oldObject.spec.deletionProtection || ({ends})"),
        "spec.deletionProtection is true: set it to false before you delete this EtcdCluster",
    );
    let mut policy = policy("deletions", vec![deletions], vec![protected, kept, joined]);
    if let Some(spec) = &mut policy.spec {
        spec.match_conditions = None;
    }
    policy
}

/// The expression that an object is an etcd cluster's. One whose label somebody took away still is if an EtcdCluster owns
/// it.
fn is_clusters(object: &str) -> String {
    let metadata = format!("{object}.metadata");
    let labelled = format!("has({metadata}.labels) && '{CLUSTER_LABEL}' in {metadata}.labels");
    let owner = format!("owner.kind == 'EtcdCluster' && owner.apiVersion.startsWith('{GROUP}/')");
    format!("({labelled}) || (has({metadata}.ownerReferences) && {metadata}.ownerReferences.exists(owner, {owner}))")
}

/// The expression that a birth record of format version 1 gets the cluster's label.
fn labels_legacy_record() -> String {
    let labels = "oldObject.metadata.labels";
    format!(
        "object != null && oldObject != null && request.resource.resource == 'configmaps' && has({labels}) \
         && 'app.kubernetes.io/managed-by' in {labels} && {labels}['app.kubernetes.io/managed-by'] == 'muster' \
         && 'app.kubernetes.io/instance' in {labels} && oldObject.metadata.name == {labels}['app.kubernetes.io/instance'] + '-birth'"
    )
}

/// The expression that a PVC is changed which a StatefulSet of format version 1 made: see `is_pvc` in the operator.
fn is_legacy_claim() -> String {
    let labels = "oldObject.metadata.labels";
    format!(
        "object != null && has({labels}) && {labels}.size() == 2 \
         && 'app.kubernetes.io/name' in {labels} && {labels}['app.kubernetes.io/name'] == 'etcd' \
         && 'app.kubernetes.io/instance' in {labels} \
         && {seats}.exists(seat, oldObject.metadata.name == 'data-' + {labels}['app.kubernetes.io/instance'] + '-' + seat)",
        seats = list(&(0..MAX_SIZE).map(|seat| seat.to_string()).collect::<Vec<_>>())
    )
}

/// The objects that the operator makes.
fn of_objects() -> ValidatingAdmissionPolicy {
    let kinds = vec![
        writes("", &["configmaps", "secrets", "services", "serviceaccounts"]),
        writes("apps", &["statefulsets", "deployments"]),
        of("batch", &["jobs", "cronjobs"], &["CREATE", "UPDATE", "DELETE"]),
        writes("cert-manager.io", &["certificates"]),
        writes("policy", &["poddisruptionbudgets"]),
        of(
            "networking.k8s.io",
            &["networkpolicies"],
            &["CREATE", "UPDATE", "DELETE"],
        ),
        writes("rbac.authorization.k8s.io", &["roles", "rolebindings"]),
    ];
    let ours = validation(
        format!(
            "[object, oldObject].all(it, it == null || {}) || ({})",
            is_clusters("it"),
            labels_legacy_record()
        ),
        format!(
            "the operator may write only objects that have the label {CLUSTER_LABEL} or are owned by an EtcdCluster"
        ),
    );
    policy("objects", kinds, vec![ours])
}

/// The EtcdBackups that people create are theirs alone.
fn of_backups() -> ValidatingAdmissionPolicy {
    let scheduled = format!(
        "has(it.metadata.labels) && '{BACKUP_SCHEDULE}' in it.metadata.labels && !('{BACKUP_MANUAL}' in it.metadata.labels)"
    );
    let ours = validation(
        format!("[object, oldObject].all(it, it == null || ({scheduled}))"),
        format!(
            "the operator may create and delete only scheduled EtcdBackups, which have the label {BACKUP_SCHEDULE} \
             and not {BACKUP_MANUAL}"
        ),
    );
    policy(
        "backups",
        vec![of(GROUP, &["etcdbackups"], &["CREATE", "DELETE"])],
        vec![ours],
    )
}

/// The volume claims of seats to come. They get new volumes: with the others, somebody else's data would come into reach.
fn of_new_claims() -> ValidatingAdmissionPolicy {
    let none = ["volumeName", "dataSource", "dataSourceRef"].map(|field| format!("!has(object.spec.{field})"));
    let validations = vec![
        validation(
            is_clusters("object"),
            format!("the operator may create only PVCs with the label {CLUSTER_LABEL}"),
        ),
        validation(
            none.join(" && "),
            "the operator may create only PVCs for new, empty volumes",
        ),
    ];
    let pvcs = of("", &["persistentvolumeclaims"], &["CREATE"]);
    policy("new-claims", vec![pvcs], validations)
}

/// The StatefulSet's volume claims, which the operator marks, and deletes by this mark.
fn of_claims() -> ValidatingAdmissionPolicy {
    let pvcs = of("", &["persistentvolumeclaims"], &["UPDATE", "DELETE"]);
    let same = CLAIM_FIELDS.map(|field| same(&format!("spec.{field}")));
    let validations = vec![
        validation(
            format!("{} || ({})", is_clusters("oldObject"), is_legacy_claim()),
            format!(
                "the operator may write only PVCs that already have the label {CLUSTER_LABEL} or are owned by an \
                 EtcdCluster"
            ),
        ),
        validation(
            format!("object == null || ({})", same.join(" && ")),
            "the operator may change only the metadata and the requested size of a PVC",
        ),
        validation(
            format!(
                "object != null || (has(oldObject.metadata.annotations) && '{CLAIM_CLUSTER}' in oldObject.metadata.annotations)"
            ),
            format!("the operator may delete only PVCs that a cluster has used: annotation {CLAIM_CLUSTER} is missing"),
        ),
    ];
    policy("claims", vec![pvcs], validations)
}

/// An eviction says nothing of the pod but its name.
fn of_evictions() -> ValidatingAdmissionPolicy {
    let evictions = of("", &["pods/eviction"], &["CREATE"]);
    let seat = validation(
        format!("request.name.matches('-[0-{}]$')", MAX_SIZE - 1),
        "the operator may evict only StatefulSet pods, whose names end with an ordinal",
    );
    policy("evictions", vec![evictions], vec![seat])
}

fn policy(
    part: &str,
    resource_rules: Vec<NamedRuleWithOperations>,
    validations: Vec<Validation>,
) -> ValidatingAdmissionPolicy {
    let account = format!("request.userInfo.username.matches('^system:serviceaccount:[^:]+:{NAME}$')");
    ValidatingAdmissionPolicy {
        metadata: operator::metadata(&format!("{NAME}-{part}"), None),
        spec: Some(ValidatingAdmissionPolicySpec {
            failure_policy: Some("Fail".into()),
            match_constraints: Some(MatchResources {
                resource_rules: Some(resource_rules),
                ..MatchResources::default()
            }),
            match_conditions: Some(vec![MatchCondition {
                name: "operator".into(),
                expression: account,
            }]),
            validations: Some(validations),
            ..ValidatingAdmissionPolicySpec::default()
        }),
        status: None,
    }
}

fn binding(policy: &ValidatingAdmissionPolicy) -> ValidatingAdmissionPolicyBinding {
    ValidatingAdmissionPolicyBinding {
        metadata: policy.metadata.clone(),
        spec: Some(ValidatingAdmissionPolicyBindingSpec {
            policy_name: policy.metadata.name.clone(),
            validation_actions: Some(vec!["Deny".into()]),
            ..ValidatingAdmissionPolicyBindingSpec::default()
        }),
    }
}

fn writes(group: &str, resources: &[&str]) -> NamedRuleWithOperations {
    of(group, resources, &["CREATE", "UPDATE"])
}

fn of(group: &str, resources: &[&str], operations: &[&str]) -> NamedRuleWithOperations {
    let owned = |texts: &[&str]| Some(texts.iter().map(ToString::to_string).collect());
    NamedRuleWithOperations {
        api_groups: owned(&[group]),
        api_versions: owned(&["*"]),
        operations: owned(operations),
        resources: owned(resources),
        ..NamedRuleWithOperations::default()
    }
}

fn validation(expression: impl Into<String>, message: impl Into<String>) -> Validation {
    Validation {
        expression: expression.into(),
        message: Some(message.into()),
        ..Validation::default()
    }
}

/// The words as a list in an expression.
fn list(words: &[impl AsRef<str>]) -> String {
    let quoted: Vec<String> = words.iter().map(|word| format!("'{}'", word.as_ref())).collect();
    format!("[{}]", quoted.join(", "))
}
