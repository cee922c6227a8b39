//! etcd versions, the supported range, and the steps of an upgrade.

use std::fmt;
use std::str::FromStr;

/// The version of a new cluster whose spec names none.
pub const DEFAULT: &str = "3.6.18";

/// The repository of upstream's images.
pub const DEFAULT_REPOSITORY: &str = "gcr.io/etcd-development/etcd";

/// The oldest version with `/livez` and `/readyz`, on which the probes rely.
pub const MINIMUM: Version = Version::new(3, 5, 11);

/// The first version that is not supported any more.
pub const LIMIT: Version = Version::new(3, 8, 0);

/// An etcd release.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version {
    /// 3, for every etcd of the last decade.
    pub major: u32,
    /// The minor version; clusters move one at a time.
    pub minor: u32,
    /// The patch version.
    pub patch: u32,
}

/// A minor version of etcd, such as 3.6.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MinorVersion(pub u32, pub u32);

/// A reason to refuse a version, or a step from one version to another.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum VersionError {
    /// The text is not a version.
    #[error("version {0:?} must have the form 3.6.18 or v3.6.18")]
    Malformed(String),
    /// The version is outside the supported range.
    #[error("etcd {0} is not supported: use a version that is at least {MINIMUM} and lower than {LIMIT}")]
    Unsupported(Version),
    /// The step is a downgrade to a minor version for which the data has not been converted.
    #[error(
        "cannot downgrade etcd from {from} to {to}: downgrade one minor version at a time, from 3.6 or later, with all members running"
    )]
    Downgrade {
        /// The version that runs.
        from: Version,
        /// The version that is asked for.
        to: Version,
    },
    /// The step skips a minor version.
    #[error("cannot upgrade etcd from {from} to {to} directly: upgrade one minor version at a time")]
    Skips {
        /// The version that runs.
        from: Version,
        /// The version that is asked for.
        to: Version,
    },
    /// The version that runs is too old for the step.
    #[error("upgrade etcd {from} to {required} or a later {major}.{minor} before you upgrade to {to}", major = required.major, minor = required.minor)]
    TooOld {
        /// The version that runs.
        from: Version,
        /// The version that is asked for.
        to: Version,
        /// The patch version that can take the step.
        required: Version,
    },
}

impl Version {
    /// The release in an image's tag, if it has one. A suffix names a build of that release, as in `3.6.4-0` or
    /// `v3.5.21-arm64`, unless it marks a pre-release. Some vendors number their images differently, for example by
    /// year.
    pub fn of_image(image: &str) -> Option<Self> {
        let name = image.split('@').next()?.rsplit('/').next()?;
        let (_, tag) = name.split_once(':')?;
        // A tag cannot contain `+`, for which `_` is the usual substitute.
        let (release, suffix) = tag.split_once(['-', '_']).unwrap_or((tag, ""));
        let word = suffix.split(|letter: char| !letter.is_ascii_alphabetic()).next()?;
        let is_release = !PRE_RELEASES.iter().any(|mark| word.eq_ignore_ascii_case(mark));
        let version: Self = release.parse().ok()?;
        (is_release && version.major == 3).then_some(version)
    }

    /// A version.
    pub const fn new(major: u32, minor: u32, patch: u32) -> Self {
        Self { major, minor, patch }
    }

    /// Refuses a version that the agent or the probes cannot work with.
    ///
    /// # Errors
    /// The version is outside of [`MINIMUM`] to [`LIMIT`].
    pub fn supported(self) -> Result<Self, VersionError> {
        if self >= MINIMUM && self < LIMIT {
            Ok(self)
        } else {
            Err(VersionError::Unsupported(self))
        }
    }

    /// Refuses a step that etcd cannot take.
    ///
    /// # Errors
    /// The step goes down a minor version, skips one, or needs a later patch version first.
    pub fn follows(self, from: Self) -> Result<(), VersionError> {
        let to = self;
        let (old, new) = ((from.major, from.minor), (to.major, to.minor));
        if new < old {
            return Err(VersionError::Downgrade { from, to });
        }
        if new > (old.0, old.1 + 1) {
            return Err(VersionError::Skips { from, to });
        }
        let required = match old {
            _ if old == new => return Ok(()),
            (3, 5) => FIRST_THAT_UPGRADES_TO_3_6,
            (3, 6) => FIRST_THAT_UPGRADES_TO_3_7,
            _ => return Ok(()),
        };
        if from < required {
            Err(VersionError::TooOld { from, to, required })
        } else {
            Ok(())
        }
    }

    /// True if etcd can be downgraded from `from` to this version after converting its data, which it supports since
    /// 3.6.
    #[must_use]
    pub fn is_one_minor_before(self, from: Self) -> bool {
        from.minor_version().previous() == Some(self.minor_version()) && from.minor >= 6
    }

    /// The minor version of this release.
    #[must_use]
    pub fn minor_version(self) -> MinorVersion {
        MinorVersion(self.major, self.minor)
    }

    /// A message about the known defects of this version. A watch ignored the user's permissions (GHSA-xg4h-6gfc-h4m8), and
    /// before 3.7 so did a request with an empty `range_end` (`mkGteRange` in etcd). Up to 3.7.4, a defragmentation does not sync
    /// the rename of the new file (`defrag` in `backend.go`).
    pub fn advisory(self) -> Option<String> {
        let (learners, sound) = match (self.major, self.minor) {
            (3, 5) => (Self::new(3, 5, 31), Self::new(3, 5, 37)),
            (3, 6) => (Self::new(3, 6, 12), Self::new(3, 6, 18)),
            (3, 7) => (Self::new(3, 7, 0), Self::new(3, 7, 5)),
            _ => return None,
        };
        let defects = match self {
            _ if self < learners => {
                "known bugs that affect learners, and let users reach keys beyond their permissions"
            }
            _ if self > Self::new(3, 7, 0) && self < sound => {
                "a known bug that can cost a member its latest writes if its node crashes after a defragmentation"
            }
            _ if self < sound => "a known bug that lets users reach keys beyond their permissions",
            _ => return None,
        };
        let (major, minor) = (self.major, self.minor);
        Some(format!(
            "etcd {self} has {defects}; upgrade to {sound} or a later {major}.{minor}."
        ))
    }
}

/// Why a member that reports this version should not be defragmented, if so. Early releases corrupt the database if a
/// snapshot from the leader arrives during defragmentation.
#[must_use]
pub fn defragmentation_defect(version: &str) -> Option<String> {
    let first = match version.parse::<Version>() {
        Ok(version) if version.minor_version() == MinorVersion(3, 5) => Version::new(3, 5, 23),
        _ => Version::new(3, 6, 5),
    };
    let sound = version.parse().is_ok_and(|version: Version| version >= first);
    (!sound).then(|| format!("defragmentation can corrupt data in etcd {version} (fixed in {first})"))
}

/// The first words of a tag's suffix that mark a build from before the release.
const PRE_RELEASES: [&str; 7] = ["alpha", "beta", "rc", "pre", "preview", "snapshot", "nightly"];

/// Older releases can leave membership behind that 3.6 refuses to start with.
const FIRST_THAT_UPGRADES_TO_3_6: Version = Version::new(3, 5, 26);
/// etcd's upgrade guide requires it.
const FIRST_THAT_UPGRADES_TO_3_7: Version = Version::new(3, 6, 11);

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

impl FromStr for Version {
    type Err = VersionError;

    fn from_str(text: &str) -> Result<Self, VersionError> {
        let malformed = || VersionError::Malformed(text.to_owned());
        let number = |part: Option<&str>| {
            part.filter(|part| part.bytes().all(|b| b.is_ascii_digit()))
                .and_then(|part| part.parse().ok())
                .ok_or_else(malformed)
        };
        let mut parts = text.strip_prefix('v').unwrap_or(text).split('.');
        let version = Self::new(number(parts.next())?, number(parts.next())?, number(parts.next())?);
        if parts.next().is_some() {
            Err(malformed())
        } else {
            Ok(version)
        }
    }
}

impl MinorVersion {
    /// The minor version in the version that etcd reports, which may have any suffix.
    #[must_use]
    pub fn of(version: &str) -> Option<Self> {
        let mut numbers = version.split('.').map(|number| number.parse().ok());
        Some(Self(numbers.next()??, numbers.next()??))
    }

    /// The previous minor version of the same major version.
    #[must_use]
    pub fn previous(self) -> Option<Self> {
        Some(Self(self.0, self.1.checked_sub(1)?))
    }
}

impl fmt::Display for MinorVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.0, self.1)
    }
}

impl FromStr for MinorVersion {
    type Err = VersionError;

    fn from_str(text: &str) -> Result<Self, VersionError> {
        let found = Self::of(text).filter(|found| found.to_string() == text);
        found.ok_or_else(|| VersionError::Malformed(text.to_owned()))
    }
}

/// Whether appending a tag gives an image reference. Only a registry's host may be followed by a colon, for its port.
#[must_use]
pub fn is_repository(text: &str) -> bool {
    let name = text.rsplit('/').next().unwrap_or_default();
    !name.is_empty() && !name.contains([':', '@']) && !text.contains("://") && !text.contains(char::is_whitespace)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn v(text: &str) -> Version {
        text.parse().unwrap()
    }

    #[test]
    fn early_releases_have_the_defragmentation_defect() {
        for sound in ["3.5.23", "3.5.35", "3.6.5", "3.7.0"] {
            assert_eq!(defragmentation_defect(sound), None, "{sound}");
        }
        for defective in ["3.5.22", "3.6.4", "3.6.0", "", "3.6.16-custom"] {
            assert!(defragmentation_defect(defective).is_some(), "{defective}");
        }
    }

    #[test]
    fn a_version_is_read_with_and_without_a_leading_v() {
        assert_eq!(v("3.5.21"), Version::new(3, 5, 21));
        assert_eq!(v("v3.5.21"), v("3.5.21"));
        for text in ["", "3", "3.5", "3.5.21.1", "3.5.x", "vv3.5.21", "3.5.+1", "3.5.21-rc.0"] {
            assert!(text.parse::<Version>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn a_tag_names_its_release_whatever_build_follows() {
        for image in [
            "etcd:3.5.21",
            "registry.k8s.io/etcd:3.5.21-0",
            "quay.io/coreos/etcd:v3.5.21-arm64",
            "bitnami/etcd:3.5.21-debian-12-r3",
            "rancher/hardened-etcd:v3.5.21-k3s1-build20250411",
            "etcd:v3.5.21-k3s1-rc1",
            "etcd:3.5.21-alpine",
            "etcd:v3.5.21_vmware.1",
            "mirror:5000/etcd:3.5.21-0@sha256:00",
            "[fd00::1]:5000/etcd:3.5.21-0",
        ] {
            assert_eq!(Version::of_image(image), Some(v("3.5.21")), "{image}");
        }
    }

    #[test]
    fn a_pre_release_and_a_tag_of_another_kind_name_no_release() {
        for image in [
            "etcd:v3.7.0-rc.1",
            "etcd:3.7.0-RC1",
            "etcd:v3.7.0-beta.0-arm64",
            "registry.k8s.io/etcd:3.6.0-alpha.0-0",
            "etcd:3.5-debian-12",
            "etcd:3.5.21.1",
            "etcd:2026.1.15-0",
            "etcd:latest",
            "mirror:5000/etcd",
            "mirror:5000/etcd@sha256:00",
        ] {
            assert_eq!(Version::of_image(image), None, "{image}");
        }
    }

    #[test]
    fn the_default_is_supported_and_needs_no_advice() {
        assert_eq!(v(DEFAULT).supported(), Ok(v(DEFAULT)));
        assert_eq!(v(DEFAULT).advisory(), None);
    }

    #[test]
    fn versions_outside_the_range_are_refused() {
        for text in ["3.4.40", "3.5.10", "3.8.0", "4.0.0"] {
            assert_eq!(v(text).supported(), Err(VersionError::Unsupported(v(text))));
        }
        for text in ["3.5.11", "3.5.21", "3.6.0", "3.6.99", "3.7.3"] {
            assert!(v(text).supported().is_ok());
        }
    }

    #[test]
    fn a_cluster_moves_one_minor_version_at_a_time_and_not_back() {
        assert!(v("3.6.0").follows(v("3.5.26")).is_ok());
        assert!(v("3.5.20").follows(v("3.5.21")).is_ok());
        assert!(matches!(
            v("3.5.21").follows(v("3.6.0")),
            Err(VersionError::Downgrade { .. })
        ));
        assert!(matches!(
            v("3.7.0").follows(v("3.5.30")),
            Err(VersionError::Skips { .. })
        ));
        assert!(matches!(
            v("4.0.0").follows(v("3.6.12")),
            Err(VersionError::Skips { .. })
        ));
    }

    #[test]
    fn an_early_3_5_does_not_jump_to_3_6() {
        let error = v("3.6.16").follows(v("3.5.21")).unwrap_err();
        assert_eq!(
            error.to_string(),
            "upgrade etcd 3.5.21 to 3.5.26 or a later 3.5 before you upgrade to 3.6.16"
        );
    }

    #[test]
    fn an_early_3_6_does_not_jump_to_3_7() {
        assert!(v("3.7.3").follows(v("3.6.11")).is_ok());
        assert!(matches!(
            v("3.7.3").follows(v("3.6.10")),
            Err(VersionError::TooOld { .. })
        ));
    }

    #[test]
    fn a_minor_version_is_read_as_it_is_written() {
        assert_eq!("3.6".parse(), Ok(MinorVersion(3, 6)));
        for text in ["", "3", "3.6.0", "3.06", "+3.6", "3.x"] {
            assert!(text.parse::<MinorVersion>().is_err(), "{text:?}");
        }
        assert_eq!(MinorVersion::of("3.10.0-rc.1"), Some(MinorVersion(3, 10)));
        assert!(MinorVersion(3, 10) > MinorVersion(3, 9));
    }

    #[test]
    fn etcd_can_be_downgraded_by_one_minor_version_since_3_6() {
        assert!(v("3.6.16").is_one_minor_before(v("3.7.3")));
        assert!(v("3.5.35").is_one_minor_before(v("3.6.0")));
        for (to, from) in [
            ("3.4.40", "3.5.35"),
            ("3.5.35", "3.7.3"),
            ("3.6.1", "3.6.2"),
            ("3.7.0", "3.6.16"),
        ] {
            assert!(!v(to).is_one_minor_before(v(from)), "{from} to {to}");
        }
    }

    #[test]
    fn versions_with_known_defects_come_with_advice() {
        for text in ["3.5.21", "3.5.30", "3.6.0", "3.6.11"] {
            assert!(
                v(text).advisory().is_some_and(|said| said.contains("learners")),
                "{text}"
            );
        }
        for text in ["3.5.31", "3.5.36", "3.6.13", "3.6.17", "3.7.0"] {
            assert!(
                v(text).advisory().is_some_and(|said| said.contains("permissions")),
                "{text}"
            );
        }
        for text in ["3.7.1", "3.7.4"] {
            let said = v(text).advisory().unwrap();
            assert!(
                said.contains("defragmentation") && !said.contains("permissions"),
                "{said}"
            );
        }
        for text in ["3.5.37", "3.6.18", "3.7.5", DEFAULT] {
            assert!(v(text).advisory().is_none(), "{text}");
        }
    }
}
