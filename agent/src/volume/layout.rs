//! Locates etcd's data on a volume from another tool. Charts and operators use different data directories.

use std::fs;
use std::path::{Path, PathBuf};

use super::{Result, VolumeError, sync_dir};

/// Finds the only `member` directory, at the volume's root or one level down, and moves it to `data/member`. Returns
/// true if `data/member` exists afterwards. Other files are untouched.
///
/// # Errors
/// There are several such directories, or the volume cannot be read or written.
pub(super) fn gather(root: &Path) -> Result<bool> {
    let (data, target) = (root.join("data"), root.join("data").join("member"));
    if target.try_exists().map_err(VolumeError::io("read", &target))? {
        return Ok(true);
    }
    let mut folders = vec![root.to_owned()];
    for entry in fs::read_dir(root).map_err(VolumeError::io("read", root))? {
        let entry = entry.map_err(VolumeError::io("read", root))?;
        // Hidden directories are those of storage systems, such as `.snapshot`. `restored` is unfinished work of an agent.
        let name = entry.file_name();
        if !name.as_encoded_bytes().starts_with(b".") && name != "restored" {
            folders.push(entry.path());
        }
    }
    let members = folders.iter().map(|folder| folder.join("member"));
    let mut members: Vec<PathBuf> = members
        .filter(|member| member.join("snap").join("db").is_file())
        .collect();
    members.sort();
    match members.as_slice() {
        [] => Ok(false),
        [member] => {
            fs::create_dir_all(&data).map_err(VolumeError::io("create", &data))?;
            fs::rename(member, &target).map_err(VolumeError::io("move", member))?;
            sync_dir(&data)?;
            sync_dir(root).map(|()| true)
        }
        [first, second, ..] => Err(VolumeError::SeveralMembers {
            first: first.clone(),
            second: second.clone(),
        }),
    }
}

#[cfg(test)]
mod tests {
    use crate::volume::{Home, Volume};

    use super::*;

    fn volume_with(files: &[&str]) -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        for file in files {
            let path = root.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, file).unwrap();
        }
        root
    }

    fn home() -> Home {
        Home {
            namespace: "ns".into(),
            cluster: "db".into(),
        }
    }

    #[test]
    fn chart_data_is_adopted_in_any_layout_even_after_a_refusal() {
        for files in [
            &["data/member/snap/db", "data/member_id"][..],
            &["data/member/snap/db", "member_removal.log"],
            &["member/snap/db"],
            &["default.etcd/member/snap/db", ".snapshot/member/snap/db"],
        ] {
            let root = volume_with(files);
            _ = Volume::open(root.path(), "db-0", &home(), [1; 16]);
            let volume = Volume::adopt(root.path(), "db-0", home(), [2; 16]).unwrap();
            assert!(volume.identity().foreign, "{files:?}");
            assert_eq!(fs::read_to_string(volume.database()).unwrap(), files[0]);
        }
    }

    #[test]
    fn a_volume_with_several_members_or_only_other_files_is_not_adopted() {
        for (files, cause) in [
            (&["a/member/snap/db", "b/member/snap/db"][..], "keep only one"),
            (&["pgdata/PG_VERSION"], "do not belong to etcd"),
        ] {
            let root = volume_with(files);
            let error = Volume::adopt(root.path(), "db-0", home(), [2; 16]).unwrap_err();
            assert!(error.to_string().contains(cause), "{error}");
            assert!(!root.path().join("identity.json").exists());
        }
    }
}
