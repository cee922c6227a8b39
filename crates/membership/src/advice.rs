//! The parts of messages that tell an administrator what to do: a command to run, a file to read or a key to set.
//!
//! No decision depends on them. This is the only module that knows `kubectl` and the names of a cluster's objects.
//! The core does not know how the cluster was installed, so the agent adds the cures that depend on that.

use muster_reasons::cure::Setting;

use crate::types::{Birth, ClusterId, Me};

/// The namespace, if the peer URL contains it.
fn namespace(me: &Me) -> Option<&str> {
    let host = me.peer_url.split("://").nth(1).and_then(|rest| rest.split(':').next());
    host.and_then(|host| host.split('.').nth(2))
}

/// `kubectl`, with the namespace if it is known.
fn kubectl(me: &Me) -> String {
    match namespace(me) {
        Some(namespace) => format!("kubectl --namespace {namespace}"),
        None => "kubectl".into(),
    }
}

/// The command that abandons a lost cluster, so that its seats bootstrap a new one: from the snapshot `restore` of the
/// spec if there is one, and otherwise empty.
pub(crate) fn start_over(me: &Me, cluster: ClusterId, restore: Option<&str>) -> String {
    let aim = match restore {
        Some(snapshot) => format!("to restore from {snapshot}"),
        None => "to restore a backup, see docs/troubleshooting/disaster-recovery.md first; to start over with an empty store instead"
            .to_owned(),
    };
    format!("{aim}: {}", abandon(me, cluster))
}

/// The choices for a new cluster of the etcd chart whose store has data of the `earlier` one. The chart's Job restores on request.
pub(crate) fn restore_or_start_empty(me: &Me, earlier: ClusterId) -> String {
    format!(
        "to restore the newest data, run `{}`, or set startFromSnapshot.enabled; to start empty instead, run `{}`",
        patch_record(me, "\"snapshot\":\"the newest backup\""),
        abandon(me, earlier)
    )
}

/// The etcd chart's setting for an empty start without a listing.
pub(crate) fn skip_listing() -> &'static str {
    "empty and unchecked with disasterRecovery.startEmpty=true"
}

/// Where to find out why no listing arrives. The operator sends none, and reports what it has found itself.
pub(crate) fn inspect_listing(me: &Me) -> String {
    format!(
        "the EtcdCluster's conditions or the chart's Job have the result of that check: for the latter, see \
         `{} describe pod --selector etcd.etcd.io/backup-of={}`, and if it has finished, delete it and upgrade",
        kubectl(me),
        me.cluster_name()
    )
}

/// The choices for a volume of `cluster` that keeps the snapshot `restore` from being restored.
pub(crate) fn restore_or_recover(me: &Me, cluster: ClusterId, restore: &str) -> String {
    format!(
        "restore from {restore} as requested, which sets this volume's data of cluster {cluster} aside, with any later writes: `{}`; or give that restore \
         up, and {}",
        abandon(me, cluster),
        recover(me)
    )
}

fn abandon(me: &Me, cluster: ClusterId) -> String {
    patch_record(me, &format!("\"abandoned\":\"{cluster}\""))
}

/// The command that merges these JSON `entries` into the birth record.
fn patch_record(me: &Me, entries: &str) -> String {
    format!(
        "{} patch configmap {}-birth --type merge -p '{{\"data\":{{{entries}}}}}'",
        kubectl(me),
        me.cluster_name(),
    )
}

/// The command that confirms that data without a recorded owner belongs to this cluster.
pub(crate) fn adopt(me: &Me, cluster: ClusterId) -> String {
    let entries = format!(
        "\"phase\":\"formed\",\"clusterID\":\"{cluster}\"{}",
        namespace_entry(me)
    );
    format!(
        "if this is the original cluster and not a copy: {}",
        patch_record(me, &entries)
    )
}

/// The choices for volumes whose birth record is a copy.
pub(crate) fn adopt_or_resume(me: &Me) -> String {
    format!(
        "start a new cluster from the newest volume, with higher revisions: `{}`; or, only if these are the original volumes, \
         resume: `{}`",
        patch_record(me, "\"adoptsOnce\":\"true\""),
        patch_record(me, "\"uid\":null")
    )
}

/// The command that records `cluster` as the successor of `other`, and of the one in `birth`. If that is another cluster, the patch
/// removes its founder and its origin. New members learn from the record whether to use an `own_token_key`.
pub(crate) fn continue_with(
    me: &Me,
    cluster: ClusterId,
    other: ClusterId,
    birth: &Birth,
    own_token_key: bool,
) -> String {
    // The last predecessor stays the one from whose data the cluster started.
    let mut replaced = Vec::from_iter(birth.predecessors.iter().chain(&birth.cluster).copied());
    if !replaced.contains(&other) {
        replaced.insert(0, other);
    }
    replaced.retain(|id| *id != cluster);
    let predecessors = Vec::from_iter(replaced.iter().map(ToString::to_string)).join(",");
    let mut entries = format!(
        "\"phase\":\"formed\",\"clusterID\":\"{cluster}\",\"predecessors\":\"{predecessors}\",\"abandoned\":null"
    );
    if birth.cluster != Some(cluster) {
        entries += ",\"token\":null,\"restoredFrom\":null";
        if own_token_key {
            entries += &format!(",\"ownTokenKeys\":\"{cluster}\"");
        }
        entries += &namespace_entry(me);
    }
    format!("continue with {cluster}: `{}`", patch_record(me, &entries))
}

/// The patch entry that shows that a birth record without a founder was not copied from another namespace.
fn namespace_entry(me: &Me) -> String {
    namespace(me).map_or_else(String::new, |name| format!(",\"namespace\":\"{name}\""))
}

/// The two remedies if there is evidence of an older cluster that the birth record does not name.
pub(crate) fn restore_or_give_up(cluster: ClusterId) -> String {
    format!("restore the birth record, or set abandoned={cluster} in it to abandon the old cluster")
}

/// The two remedies if the last copy of the data belongs to an abandoned recovery.
pub(crate) fn resume_or_discard() -> &'static str {
    "if no member is left, remove the key abandoned from the birth record to resume it, or delete this seat's PVC \
     and pod to start without the data"
}

/// The two remedies for a birth record that is claimed but has no cluster ID.
pub(crate) fn complete_the_record() -> &'static str {
    "restore its clusterID, or set phase to unclaimed if the cluster never formed"
}

/// The command that brings back enough pods for a quorum.
pub(crate) fn scale_up(me: &Me, replicas: u32) -> String {
    format!(
        "if no operator scales it up, run: {} scale statefulset {} --replicas={replicas}",
        kubectl(me),
        me.cluster_name()
    )
}

/// The advice to recover the cluster from one seat's data.
pub(crate) fn recover(me: &Me) -> String {
    format!("recover the cluster from one seat's data: {}", recover_command(me))
}

pub(crate) fn recover_command(me: &Me) -> String {
    format!("kubectl muster recover {}{}", me.cluster_name(), plugin_flag(me))
}

/// The command that gives this seat a new member on a new volume.
#[must_use]
pub fn replace(me: &Me) -> String {
    let (name, seat, flag) = (me.cluster_name(), me.seat.0, plugin_flag(me));
    format!("replace the member: kubectl muster replace {name} {seat}{flag}")
}

/// The namespace flag for the end of a command, because kubectl accepts no flag before the name of a plugin.
fn plugin_flag(me: &Me) -> String {
    namespace(me).map_or_else(String::new, |name| format!(" --namespace {name}"))
}

/// The remedy for an etcd image without `etcdutl`.
pub(crate) fn change_image() -> String {
    let image = Setting::Image.any_name();
    format!("set {image} to an image with etcdutl (docs/guides/etcd-image.md)")
}

/// The remedy for data that may be another cluster's.
pub(crate) fn start_from_copy() -> String {
    format!(
        "start a new cluster from this data with {}",
        Setting::Adoption.any_name()
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::Seat;

    #[test]
    fn a_command_names_the_cluster_and_its_namespace() {
        let me = |peer_url: &str| Me {
            seat: Seat(12),
            name: "my-db-12".into(),
            peer_url: peer_url.into(),
            volume: String::new(),
        };
        let full = me("http://my-db-12.my-db-peer.prod.svc.cluster.local:2380");
        assert_eq!(
            (full.cluster_name(), kubectl(&full).as_str()),
            ("my-db", "kubectl --namespace prod")
        );
        assert!(recover(&full).ends_with(": kubectl muster recover my-db --namespace prod"));
        assert_eq!(kubectl(&me("http://my-db-12.my-db-peer:2380")), "kubectl");
    }
}
