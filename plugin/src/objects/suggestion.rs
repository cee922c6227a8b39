//! Guesses the EtcdCluster that a user meant by a name that is none.

use muster_api::Names;

/// The cluster that `typed` stands for, and how they are related. `schedules` has each schedule's name and its cluster.
pub(super) fn suggest(typed: &str, clusters: &[String], schedules: &[(String, String)]) -> Option<String> {
    if clusters.iter().any(|cluster| cluster == typed) {
        return None;
    }
    let name = typed.rsplit('/').next()?.to_lowercase();
    let cluster = |fits: &dyn Fn(&String) -> bool| clusters.iter().find(|cluster| fits(cluster));
    if let Some(cluster) = cluster(&|cluster| *cluster == name) {
        return Some(format!("Did you mean {cluster}?"));
    }
    if let Some(cluster) = cluster(&|cluster| Names::new(cluster).seat_of_pod(&name).is_some()) {
        return Some(format!("{name} is a pod's name. Did you mean {cluster}?"));
    }
    let (_, cluster) = schedules.iter().find(|(schedule, _)| *schedule == name)?;
    Some(format!("{name} is an EtcdBackupSchedule. Did you mean {cluster}?"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_a_schedule_a_kind_and_the_wrong_case_lead_to_the_cluster() {
        let (clusters, schedules) = (["db-1", "db"].map(String::from), [("nightly".into(), "db".into())]);
        for (typed, meant) in [
            ("DB", "db"),
            ("etcdcluster/db", "db"),
            ("etcdcluster.etcd.etcd.io/db-1", "db-1"),
            ("db-2", "db"),
            ("pod/db-1-0", "db-1"),
            ("Nightly", "db"),
        ] {
            let suggestion = suggest(typed, &clusters, &schedules).unwrap();
            assert!(
                suggestion.ends_with(&format!("Did you mean {meant}?")),
                "{typed}: {suggestion}"
            );
        }
        assert_eq!(suggest("web", &clusters, &schedules), None);
        assert_eq!(suggest("db-1", &clusters, &schedules), None);
    }
}
