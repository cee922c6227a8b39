//! Finds the data that a repair has set aside. The directory is the only record, so deleting it ends every report of it.

use std::path::Path;

use muster_api::protocol::status_report::RepairReport;

use super::archive::{Archived, archives, list};

/// The newest archive of corrupt or differing data on the volume at `root`.
pub(crate) fn last_repair(root: &Path) -> Option<RepairReport> {
    let Archived { name, .. } = list(root).ok()?.into_iter().rfind(Archived::is_of_repair)?;
    let why = std::fs::read_to_string(archives(root).join(&name).join("why.txt")).unwrap_or_default();
    Some(RepairReport {
        directory: format!("archive/{name}"),
        at: why.split_once(": ").and_then(|(time, _)| time.parse().ok()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_released_archive_has_its_time() {
        for archives in muster_test_compatibility::paths("stored/archive") {
            let repair = last_repair(archives.parent().unwrap()).unwrap();
            let why = muster_test_compatibility::read(&archives.with_file_name(repair.directory).join("why.txt"));
            assert!(why.starts_with(&repair.at.unwrap().to_string()), "{why}");
        }
    }

    #[test]
    fn only_corrupt_and_differing_data_count_as_a_repair() {
        let root = tempfile::tempdir().unwrap();
        let found_with = |name: &str| {
            std::fs::create_dir_all(archives(root.path()).join(name)).unwrap();
            last_repair(root.path()).map(|repair| (repair.directory, repair.at))
        };
        assert_eq!(found_with("1-removed"), None);
        assert_eq!(found_with("2-corrupt"), Some(("archive/2-corrupt".into(), None)));
        assert_eq!(found_with("3-differs"), Some(("archive/3-differs".into(), None)));
        assert_eq!(found_with("4-learner"), Some(("archive/3-differs".into(), None)));
    }
}
