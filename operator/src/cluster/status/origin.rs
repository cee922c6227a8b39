//! Reports where a cluster's data came from, and whether that is what the spec asks for.

use k8s_openapi::api::core::v1::ConfigMap;
use muster_api::crd::backup::restore::AWAITED_FILE;
use muster_api::protocol::birth::{Founding, key};
use muster_api::protocol::snapshot_source::SnapshotSource;

use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::birth_record::parsed;

/// The value of `status.restoredFrom`. It keeps its stored value while a recovery can still be withdrawn, and if the
/// birth record was lost.
pub(super) fn restored_from(observed: &ObservedCluster) -> Option<SnapshotSource> {
    let published = || observed.cluster.status.as_ref()?.restored_from.clone();
    let Some(record) = parsed(observed.record.as_ref()).map(|record| record.effective()) else {
        return published();
    };
    let mut source = match &record.phase {
        Founding::Formed(formed) if formed.claim.is_none() => record.restored_from.or_else(published),
        Founding::Formed(_) => record.restored_from,
        Founding::Claimed(_) if !record.predecessors.is_empty() && !record.begun => published(),
        Founding::Claimed(_) | Founding::Unclaimed => None,
    }?;
    // Only in the status: if the record's name differed from the spec's, the restore would seem to have another source.
    if source.source == AWAITED_FILE {
        "a file".clone_into(&mut source.source);
    }
    Some(source)
}

/// Whether the founder has yet to record the snapshot that it starts from. The cluster may already serve by then.
pub(super) fn is_unrecorded(record: Option<&ConfigMap>) -> bool {
    parsed(record).map(|record| record.effective()).is_some_and(|record| {
        let is_certain = record.predecessors.is_empty() || record.begun;
        matches!(record.phase, Founding::Claimed(_)) && record.snapshot.is_some() && is_certain
    })
}

/// Whether the cluster was formed before the present EtcdCluster was created.
pub(super) fn is_inherited(record: Option<&ConfigMap>) -> bool {
    let inherited = record.and_then(|record| record.data.as_ref()?.get(key::INHERITED)?.parse().ok());
    inherited.is_some_and(|id| {
        parsed(record).is_some_and(|record| record.cluster_id() == Some(id) || record.predecessors.contains(&id))
    })
}

/// The message if the snapshot that the spec names was not restored, or the cluster that it names was not joined.
pub(super) fn not_restored(wanted: Option<&str>, joins: &[String], object: Option<&ConfigMap>) -> Option<String> {
    let record = parsed(object)?.effective();
    let Founding::Formed(formed) = &record.phase else {
        return None;
    };
    // A recovery overwrites the founder and the snapshot. After a migration or a lost record there is no founder.
    let has_founder = formed.claim.is_some() && record.predecessors.is_empty();
    if !joins.is_empty() && has_founder {
        return Some(format!(
            "The cluster did not join {}: it is using the existing data on volumes with its name. To join that \
             cluster, create an EtcdCluster with a different name.",
            joins.join(", ")
        ));
    }
    let wanted = wanted?;
    let is_other = if has_founder {
        record.snapshot.as_deref() != Some(wanted)
    } else {
        // The cluster was waiting for the snapshot when a member with data appeared.
        formed.claim.is_none() && record.snapshot.is_some()
    };
    (is_other || is_inherited(object)).then(|| {
        format!(
            "Nothing was restored from {wanted}: this EtcdCluster is using the existing data on its volumes. To \
             restore the snapshot, create an EtcdCluster with a different name, or discard the existing data first \
             (docs/guides/restore.md). Otherwise, remove spec.bootstrap."
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A birth record with these `key=value` pairs.
    fn record(pairs: &str) -> ConfigMap {
        let pairs = pairs.split_whitespace().map(|pair| pair.split_once('=').unwrap());
        ConfigMap {
            data: Some(pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()),
            ..ConfigMap::default()
        }
    }

    const FOUNDED: &str = "phase=formed clusterID=7 token=t seat=0 volume=v";

    #[test]
    fn a_cluster_says_when_it_has_other_data_than_the_snapshot_in_its_spec() {
        for (pairs, is_reported) in [
            (format!("{FOUNDED} snapshot=b"), false),
            (format!("{FOUNDED} snapshot=b inherited=6"), false),
            (format!("{FOUNDED} snapshot=db-1 predecessors=6"), false),
            (format!("{FOUNDED} abandoned=7"), false),
            ("phase=formed clusterID=7".to_owned(), false),
            ("phase=unclaimed snapshot=b".to_owned(), false),
            (FOUNDED.to_owned(), true),
            (format!("{FOUNDED} snapshot=a"), true),
            (format!("{FOUNDED} snapshot=b inherited=7"), true),
            (format!("{FOUNDED} snapshot=db-1 predecessors=6 inherited=6"), true),
            ("phase=formed clusterID=7 snapshot=b".to_owned(), true),
        ] {
            let reported = not_restored(Some("b"), &[], Some(&record(&pairs)));
            assert_eq!(reported.is_some(), is_reported, "{pairs}");
            assert_eq!(not_restored(None, &[], Some(&record(&pairs))), None, "{pairs}");
        }
    }

    #[test]
    fn a_cluster_with_a_founder_of_its_own_has_joined_no_other() {
        let reported = |pairs| not_restored(None, &["http://old:2379".to_owned()], Some(&record(pairs)));
        assert!(reported(FOUNDED).unwrap().contains("did not join http://old:2379"));
        assert_eq!(reported("phase=formed clusterID=7"), None);
    }

    #[test]
    fn a_restored_cluster_is_not_ready_before_its_source_is_recorded() {
        let claimed = FOUNDED.replace("formed", "claimed");
        let waits = |pairs: String| is_unrecorded(Some(&record(&pairs)));
        assert!(
            waits(format!("{claimed} snapshot=b"))
                && waits(format!("{claimed} snapshot=db-1 predecessors=6 begun=true"))
        );
        assert!(!waits(format!("{FOUNDED} snapshot=b")) && !waits(format!("{claimed} snapshot=db-1 predecessors=6")));
    }
}
