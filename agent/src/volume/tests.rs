//! Tests of volume adoption.

use super::*;

fn home(cluster: &str) -> Home {
    Home {
        namespace: "ns".into(),
        cluster: cluster.into(),
    }
}

#[test]
fn repeated_adoption_keeps_complete_data_and_archives_incomplete_data() {
    for whole in [true, false] {
        let root = tempfile::tempdir().unwrap();
        let mut volume = Volume::open(root.path(), "old-0", &home("old"), [1; 16]).unwrap();
        volume.update(|identity| identity.wal_seen = true).unwrap();
        volume.update(|identity| identity.learner = !whole).unwrap();
        std::fs::create_dir_all(volume.data_dir().join("member")).unwrap();
        // The first cluster is abandoned before it starts.
        for cluster in ["first", "second"] {
            let pod = format!("{cluster}-0");
            assert!(Volume::open(root.path(), &pod, &home(cluster), [2; 16]).is_err());
            let adopted = Volume::adopt(root.path(), &pod, home(cluster), [2; 16]).unwrap();
            assert_eq!(adopted.identity().foreign, whole, "{cluster}");
            assert_eq!(adopted.data_dir().join("member").exists(), whole, "{cluster}");
        }
        assert_eq!(root.path().join("archive").exists(), !whole);
    }
}
