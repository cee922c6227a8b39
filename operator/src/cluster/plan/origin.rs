//! Keeps the birth record in line with the origin of the data that `spec.bootstrap` names: a snapshot, a migration from
//! an external cluster, or adopted volumes.

use k8s_openapi::api::core::v1::ConfigMap;
use muster_api::crd::status::{EtcdClusterStatus, MemberStatus, Role};
use muster_api::protocol::birth::{BirthRecord, Founding, UNCLAIMED, key};
use muster_api::protocol::snapshot_source::SnapshotSource;

use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::birth_record::parsed;
use crate::cluster::observe::members::without_seat;

/// The keys that describe one etcd cluster. They are removed when the record is reset to unclaimed.
const OF_CLUSTER: [&str; 9] = [
    key::TOKEN,
    key::SEAT,
    key::VOLUME,
    key::CLUSTER_ID,
    key::NAMESPACE,
    key::RESTORED_FROM,
    key::BEGUN,
    key::RECOVER,
    key::PREDECESSORS,
];

/// The changes that give the record the origin in the spec. The record may have outlived an earlier EtcdCluster of this
/// name. `serves` means that a cluster ID is published.
pub(crate) fn to_record(cluster: &DesiredCluster, record: Option<&ConfigMap>, serves: bool) -> RecordNotes {
    let Some(data) = record.and_then(|record| record.data.as_ref()) else {
        return RecordNotes::new();
    };
    let Ok(parsed) = BirthRecord::from_data(data) else {
        return RecordNotes::new();
    };
    let is_copy = copied_from(cluster, record).is_some() && !serves;
    let is_new = parsed.owner != cluster.spec.owner_uid();
    let formed = matches!(parsed.phase, Founding::Formed(_)) && !parsed.is_given_up();
    let mut wanted: RecordNotes = vec![(key::RESTORE, cluster.spec.snapshot.clone())];
    let opens = may_open(cluster, &parsed, is_new) || (is_copy && cluster.spec.adopts);
    if opens {
        wanted.extend(OF_CLUSTER.map(|key| (key, None)));
        wanted.extend([
            (key::PHASE, Some(UNCLAIMED.to_owned())),
            (key::SNAPSHOT, cluster.spec.snapshot.clone()),
            (
                key::JOINS,
                Some(endpoints(cluster).join(",")).filter(|urls| !urls.is_empty()),
            ),
            (key::ADOPTS, cluster.spec.adopts.then(|| true.to_string())),
        ]);
    } else if awaits_first_start(&parsed) && !needs_unclaimed(cluster) {
        // If the founder starts first, it records the snapshot that it actually used.
        wanted.push((key::SNAPSHOT, cluster.spec.snapshot.clone()));
    } else if cluster.spec.adopts && is_restored(record) {
        // The agents know whether a member serves, and otherwise claim the record as it is.
        wanted.push((key::ADOPTS, Some(true.to_string())));
    }
    if opens || !is_copy {
        wanted.push((key::HOME, cluster.spec.namespace.clone()));
    }
    if is_new || formed || parsed.restore != cluster.spec.snapshot {
        wanted.push((key::RESOLVED, None));
    }
    // A record without an owner was recreated by an agent.
    if is_new && formed && !opens && !parsed.owner.is_empty() {
        wanted.push((key::INHERITED, parsed.cluster_id().map(|id| id.to_string())));
    }
    wanted.retain(|(key, value)| data.get(*key) != value.as_ref());
    wanted
}

/// The changes that give the record the revision scale in the spec, and the revision at which a restored cluster started.
/// That note outlives `restoredFrom`, which a reset removes. A record that was re-created gets it back from the status.
pub(crate) fn revisions(
    cluster: &DesiredCluster,
    record: Option<&ConfigMap>,
    published: &EtcdClusterStatus,
) -> RecordNotes {
    let data = record.and_then(|record| record.data.as_ref());
    let Some((data, parsed)) = data.and_then(|data| Some((data, BirthRecord::from_data(data).ok()?))) else {
        return RecordNotes::new();
    };
    let is_silent = parsed.seen_revisions().next().is_none();
    let in_status = published.restored_from.as_ref().filter(|_| is_silent);
    let mut noted = parsed.having_seen(in_status.map(SnapshotSource::started_at)).unknown;
    let scale = cluster.spec.revision_scale.map(|scale| scale.name().to_owned());
    let mut wanted = vec![
        (key::REVISION_SCALE, scale),
        (key::HIGHEST_REVISION, noted.remove(key::HIGHEST_REVISION)),
    ];
    wanted.retain(|(key, value)| data.get(*key) != value.as_ref());
    wanted
}

/// Whether no volume can bootstrap from the record as it is, so that it may be reset to unclaimed with another origin.
fn may_open(cluster: &DesiredCluster, record: &BirthRecord, is_new: bool) -> bool {
    match &record.phase {
        Founding::Unclaimed => true,
        // A recovery that was abandoned may continue from another seat, which needs the record as it is.
        Founding::Claimed(_) if !record.predecessors.is_empty() => false,
        _ if record.is_given_up() => is_new,
        Founding::Claimed(claim) => claim.volume.is_none() && needs_unclaimed(cluster),
        Founding::Formed(_) => false,
    }
}

/// Whether there is a bootstrap claim for a new cluster, as opposed to a recovery.
fn awaits_first_start(record: &BirthRecord) -> bool {
    matches!(record.phase, Founding::Claimed(_)) && record.predecessors.is_empty()
}

/// Whether the origin in the spec needs a record without a bootstrap claim.
fn needs_unclaimed(cluster: &DesiredCluster) -> bool {
    cluster.spec.adopts || cluster.spec.joins.is_some()
}

/// The namespace that the record was copied from, as by a Velero restore into another namespace.
pub(crate) fn copied_from<'a>(cluster: &DesiredCluster, record: Option<&'a ConfigMap>) -> Option<&'a str> {
    let home = record?.data.as_ref()?.get(key::HOME)?;
    (Some(home) != cluster.spec.namespace.as_ref()).then_some(home.as_str())
}

/// Whether a tool has restored the record, and no member has served since.
fn is_restored(record: Option<&ConfigMap>) -> bool {
    let uid = record.and_then(|record| record.metadata.uid.as_deref());
    parsed(record).is_some_and(|record| record.is_copy(uid))
}

/// The client URLs of the cluster to migrate from.
pub(crate) fn endpoints(cluster: &DesiredCluster) -> Vec<String> {
    cluster
        .spec
        .joins
        .iter()
        .flat_map(|join| join.endpoints.clone())
        .collect()
}

/// The changes that mark a migration or an adoption of volumes as complete, once all seats vote and no other member is
/// left. From then on, a member that is added by hand is left alone, and another cluster's volume is refused again.
pub(crate) fn settled(
    cluster: &DesiredCluster,
    record: Option<&ConfigMap>,
    published: &EtcdClusterStatus,
) -> RecordNotes {
    let members = &published.members;
    let is_seat = |member: &MemberStatus| {
        cluster.spec.names.seat_of_peer_url(&member.peer_url).is_some() && member.role == Role::Voter
    };
    let is_complete = members.len() >= cluster.spec.size as usize && members.iter().all(is_seat);
    // The status may have been restored with the record.
    if cluster.spec.size == 0 || !is_complete || is_restored(record) {
        return RecordNotes::new();
    }
    let noted = |key: &&str| record.is_some_and(|record| record.data.iter().flatten().any(|(known, _)| known == key));
    let done = [key::JOINS, key::ADOPTS].into_iter().filter(noted);
    done.map(|key| (key, None)).collect()
}

/// The number of published members that belong to no seat; 0 unless a migration is in progress.
pub(crate) fn old_members(cluster: &DesiredCluster, published: &EtcdClusterStatus) -> usize {
    if cluster.migrating {
        without_seat(&cluster.spec.names, published)
    } else {
        0
    }
}

/// Changes to the birth record's keys. `None` removes a key.
pub(crate) type RecordNotes = Vec<(&'static str, Option<String>)>;

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
    use muster_api::crd::cluster::EtcdClusterSpec;
    use muster_api::crd::migration::Migration;
    use muster_api::values::id::HexId;

    use super::*;
    use crate::cluster::build::birth_record;
    use crate::cluster::desired::tests::desired;

    #[test]
    fn what_came_from_elsewhere_is_forgotten_when_only_seats_vote() {
        let mut cluster = desired("db", &EtcdClusterSpec::of_size(2)).unwrap();
        cluster.spec.joins = Some(Migration {
            endpoints: vec!["https://old-0:2379".into()],
            retire: false,
        });
        let record = BirthRecord {
            joins: endpoints(&cluster),
            adopts: true,
            ..BirthRecord::formed("1", HexId(7))
        };
        let record = birth_record::build(&cluster, &record);
        let member = |peer_url: String, role| MemberStatus {
            id: HexId(1),
            name: String::new(),
            peer_url,
            role,
            started: true,
        };
        let seat = |seat| member(format!("http://db-{seat}.db-peer:2380"), Role::Voter);
        let learner = MemberStatus {
            role: Role::Learner,
            ..seat(1)
        };
        let old = member("https://old-0:2380".into(), Role::Voter);
        let done = |cluster: &DesiredCluster, members: &[&MemberStatus]| {
            let published = EtcdClusterStatus {
                members: members.iter().copied().cloned().collect(),
                ..EtcdClusterStatus::default()
            };
            let notes = settled(cluster, Some(&record), &published);
            notes.into_iter().map(|(key, _)| key).collect::<Vec<_>>()
        };
        let none: [&str; 0] = [];
        assert_eq!(done(&cluster, &[&seat(0), &seat(1), &old]), none);
        assert_eq!(done(&cluster, &[&seat(0), &learner]), none);
        assert_eq!(done(&cluster, &[&seat(0)]), none);
        assert_eq!(done(&cluster, &[&seat(0), &seat(1)]), [key::JOINS, key::ADOPTS]);
    }

    /// The changes for the EtcdCluster `new` in namespace `ns` with this `bootstrap`, given a record of `key=value`
    /// pairs.
    fn notes(bootstrap: &str, pairs: &str, serves: bool) -> String {
        let mut cluster = desired("db", &EtcdClusterSpec::of_size(1)).unwrap();
        cluster.spec.namespace = Some("ns".into());
        cluster.spec.owner = Some(OwnerReference {
            uid: "new".into(),
            ..OwnerReference::default()
        });
        cluster.spec.snapshot = bootstrap.strip_prefix("restore ").map(str::to_owned);
        cluster.spec.adopts = bootstrap == "volumes";
        let pairs = "owner=old home=ns".split(' ').chain(pairs.split(' '));
        let pairs = pairs.map(|pair| pair.split_once('=').unwrap());
        let record = ConfigMap {
            data: Some(pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()),
            ..ConfigMap::default()
        };
        let notes = to_record(&cluster, Some(&record), serves).into_iter();
        let notes = notes.map(|(key, value)| value.map_or_else(|| format!("-{key}"), |value| format!("{key}={value}")));
        notes.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn the_record_gets_the_chosen_scale_and_remembers_16_digits_through_a_reset_or_its_loss() {
        let notes = |revision_scale, in_record: Option<SnapshotSource>, in_status, noted: u64| {
            let spec = EtcdClusterSpec {
                revision_scale,
                ..EtcdClusterSpec::of_size(1)
            };
            let cluster = desired("db", &spec).unwrap();
            let record = BirthRecord {
                restored_from: in_record,
                ..BirthRecord::formed("1", HexId(7)).having_seen([noted])
            };
            let published = EtcdClusterStatus {
                restored_from: in_status,
                ..EtcdClusterStatus::default()
            };
            revisions(&cluster, Some(&birth_record::build(&cluster, &record)), &published)
        };
        let old = || Some(SnapshotSource::default());
        let long = [(key::HIGHEST_REVISION, Some("1000000000000000".to_owned()))];
        assert_eq!(notes(None, old(), None, 9), long);
        assert_eq!(notes(None, None, old(), 0), long);
        assert_eq!(notes(None, None, old(), 9), []);
        assert_eq!(notes(None, None, None, 0), []);
        let short = Some(muster_api::values::revision::RevisionScale::Short);
        assert_eq!(
            notes(short, None, None, 0),
            [(key::REVISION_SCALE, Some("Short".to_owned()))]
        );
    }

    const FORMED: &str = "phase=formed clusterID=7";
    const CLAIMED: &str = "phase=claimed clusterID=7 token=t seat=0 volume=v";

    #[test]
    fn a_record_that_waits_for_a_snapshot_follows_the_spec() {
        let waits = format!("{CLAIMED} snapshot=a restore=a resolved=key");
        assert_eq!(notes("restore b", &waits, false), "restore=b snapshot=b -resolved");
        assert_eq!(notes("", &waits, false), "-restore -snapshot -resolved");
        assert_eq!(notes("restore a", &format!("{waits} owner=new"), false), "");
        assert_eq!(notes("restore b", "phase=unclaimed", false), "restore=b snapshot=b");
    }

    #[test]
    fn a_formed_record_keeps_its_cluster_and_notes_what_follows_if_that_is_abandoned() {
        assert_eq!(
            notes("restore b", FORMED, false),
            "restore=b inherited=0000000000000007"
        );
        assert_eq!(notes("volumes", FORMED, false), "inherited=0000000000000007");
        let abandoned = format!("{FORMED} abandoned=7 predecessors=6 snapshot=db-1");
        let opened = "restore=b -clusterID -predecessors phase=unclaimed snapshot=b";
        assert_eq!(notes("restore b", &abandoned, false), opened);
    }

    #[test]
    fn a_recovery_under_way_keeps_its_snapshot() {
        let recovers = format!("{CLAIMED} predecessors=6 snapshot=db-1");
        assert_eq!(notes("", &recovers, false), "");
        assert_eq!(notes("restore b", &recovers, false), "restore=b");
    }

    #[test]
    fn only_a_claim_that_was_given_back_makes_way_for_volumes() {
        let waits = format!("{CLAIMED} snapshot=a");
        assert_eq!(notes("volumes", &waits, false), "");
        let returned = notes("volumes", &format!("{waits} volume=none"), false);
        assert!(
            returned.ends_with("phase=unclaimed -snapshot adopts=true"),
            "{returned}"
        );
    }

    #[test]
    fn a_restored_record_gets_the_request_for_its_volumes_whatever_the_status_says() {
        let restored = format!("{FORMED} owner=new uid=earlier");
        assert_eq!(notes("", &restored, false), "");
        for has_status in [false, true] {
            assert_eq!(notes("volumes", &restored, has_status), "adopts=true");
        }
    }

    #[test]
    fn a_copy_from_another_namespace_is_opened_only_on_request_and_only_if_nothing_serves() {
        let copy = format!("{FORMED} owner=new home=prod");
        assert_eq!(notes("", &copy, false), "");
        assert_eq!(
            notes("volumes", &copy, false),
            "-clusterID phase=unclaimed adopts=true home=ns"
        );
        assert_eq!(notes("volumes", &copy, true), "home=ns");
    }
}
