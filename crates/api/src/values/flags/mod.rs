//! Finds the entries of `spec.etcdOptions` with which a release of etcd would not start.
//!
//! A custom image, or a patch release later than the table, may have more flags. For those, an unknown flag is refused
//! only if it is a near miss of a known one, or if etcd has removed it.

use muster_reasons::cure::{Installer, Setting};

use self::table::{COMPARED, FLAGS, GATES, IGNORED};
pub use self::value::Kind;
use crate::values::version::Version;

pub mod allowed;
pub mod limits;
mod table;
#[cfg(test)]
mod tests;
mod value;

/// etcd's defaults for `--heartbeat-interval` and `--election-timeout`, and its limit for the latter, in milliseconds.
const HEARTBEAT: u64 = 100;
const ELECTION: u64 = 1000;
const LONGEST_ELECTION: u64 = 50_000;

/// An option with which etcd would not start.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message(Installer::Operator))]
pub struct FlagError(String);

impl FlagError {
    /// The message for a user of `installer`.
    #[must_use]
    pub fn message(&self, installer: Installer) -> String {
        format!("in {}, {}", Setting::EtcdOptions.name(installer), self.0)
    }
}

/// The etcd that is to run with the options.
#[derive(Debug, Clone, Copy)]
pub struct Target {
    /// Its version.
    pub version: Version,
    /// Whether the image is the etcd project's own.
    pub upstream: bool,
}

/// Each kind of value, with the flags that take it.
#[must_use]
pub fn by_kind() -> Vec<(Kind, Vec<&'static str>)> {
    let mut kinds: Vec<(Kind, Vec<&str>)> = Vec::new();
    for (name, kind, _) in FLAGS {
        match kinds.iter_mut().find(|(known, _)| known == kind) {
            Some((_, names)) => names.push(name),
            None => kinds.push((*kind, vec![name])),
        }
    }
    kinds
}

/// Checks the options for `target`, except for those in `present`, which its pods already have.
///
/// # Errors
/// etcd does not have a flag, cannot parse its value, or rejects a combination.
pub fn check(target: Target, options: &[String], present: &[String]) -> Result<(), FlagError> {
    let mut added = options.iter().filter(|option| !present.contains(option));
    added.try_for_each(|option| target.check(option)).map_err(FlagError)?;
    if options == present {
        return Ok(());
    }
    combination(target.version, options).map_err(FlagError)
}

/// The name of an option's flag, and its value.
fn parts(option: &str) -> (&str, Option<&str>) {
    let option = option.trim_start_matches('-');
    let parts = option.split_once('=');
    parts.map_or((option, None), |(name, value)| (name, Some(value)))
}

impl Target {
    /// Whether the table has every flag of this etcd.
    fn is_known(self) -> bool {
        let covers =
            |latest: &Version| latest.minor_version() == self.version.minor_version() && self.version <= *latest;
        self.upstream && COMPARED.iter().any(covers)
    }

    fn flags(self) -> impl Iterator<Item = &'static str> {
        let flags = FLAGS.iter();
        flags.filter_map(move |(name, _, (from, until))| (*from..*until).contains(&self.version).then_some(*name))
    }

    fn check(self, option: &str) -> Result<(), String> {
        let (name, value) = parts(option);
        let version = self.version;
        let absent = |advice: String| Err(format!("etcd {version} has no flag --{name}: {advice}"));
        let renamed = || {
            let bare = name.trim_start_matches("experimental-");
            self.flags()
                .find(|flag| flag.trim_start_matches("experimental-") == bare)
        };
        match FLAGS.iter().find(|(flag, ..)| *flag == name) {
            Some((.., (_, until))) if version >= *until => absent(format!(
                "it was removed in {}.{}, so remove it",
                until.major, until.minor
            )),
            Some((.., (from, _))) if version < *from && self.is_known() => match renamed() {
                Some(flag) => absent(format!("write --{flag}")),
                None => absent(format!("it was added in {from}, so remove it or upgrade etcd")),
            },
            Some((_, kind, _)) => self.check_value(name, *kind, value),
            None if IGNORED.contains(&name) => Ok(()),
            None => match self.flags().find(|flag| is_near_miss(name, flag)) {
                Some(flag) => absent(format!("write --{flag}")),
                None if self.is_known() => absent(match renamed() {
                    Some(flag) => format!("write --{flag}"),
                    None => "remove it, or look up its name in `etcd --help`".to_owned(),
                }),
                None => Ok(()),
            },
        }
    }

    fn check_value(self, name: &str, kind: Kind, value: Option<&str>) -> Result<(), String> {
        let version = self.version;
        if !kind.accepts(value) {
            let takes = kind.description();
            return Err(match (value, value.and_then(|value| kind.meant(value))) {
                (None, _) => format!("--{name} takes {takes}: write --{name}=VALUE as one entry"),
                (Some(value), None) => format!("--{name} takes {takes}, not {value:?}"),
                (Some(value), Some(meant)) => format!("etcd cannot parse --{name}={value}: write --{name}={meant}"),
            });
        }
        let value = value.unwrap_or_default();
        let is_3_5 = version < Version::new(3, 6, 0);
        let rejected = |advice: &str| Err(format!("etcd {version} rejects --{name}={value}: {advice}"));
        let is_gate = |gate: &str| GATES.iter().any(|(known, from)| *known == gate && version >= *from);
        match name {
            "v2-deprecation" if value == "not-yet" && !is_3_5 => rejected("remove the flag"),
            "log-level" if value.eq_ignore_ascii_case("warning") && is_3_5 && self.is_known() => {
                rejected("write --log-level=warn")
            }
            "max-request-bytes" if value.starts_with(['-', '+']) => rejected("write the number without a sign"),
            "feature-gates" if self.is_known() => match value::gates(value).find(|(gate, _)| !is_gate(gate)) {
                Some((gate, _)) => rejected(&format!("it has no feature gate {gate}; see `etcd --help`")),
                None => Ok(()),
            },
            _ => Ok(()),
        }
    }
}

/// Checks the combinations that `Config.Validate` of etcd rejects.
fn combination(version: Version, options: &[String]) -> Result<(), String> {
    let flags = || options.iter().map(|option| parts(option));
    let value = |name: &str| flags().find_map(|(flag, value)| (flag == name).then_some(value));
    let millis = |name, default| value(name).flatten().and_then(limits::parse).unwrap_or(default);
    let (heartbeat, election) = (
        millis("heartbeat-interval", HEARTBEAT),
        millis("election-timeout", ELECTION),
    );
    if heartbeat == 0 || election / 5 < heartbeat || election > LONGEST_ELECTION {
        return Err(format!(
            "etcd rejects --heartbeat-interval={heartbeat} with --election-timeout={election}: the timeout must be at \
             least 5 times the interval and at most {LONGEST_ELECTION}, for example 250 and 2500"
        ));
    }
    let mut renamed = flags().filter_map(|(flag, _)| flag.strip_prefix("experimental-"));
    match renamed.find(|flag| value(flag).is_some() && *flag != "warning-unary-request-duration") {
        Some(flag) => Err(format!(
            "etcd {version} rejects --{flag} together with --experimental-{flag}: remove one of them"
        )),
        None => Ok(()),
    }
}

/// Whether at most two letters have to be added, removed or replaced to get from `typed` to `flag`.
fn is_near_miss(typed: &str, flag: &str) -> bool {
    fn within(a: &[u8], b: &[u8], edits: u8) -> bool {
        let same = a.iter().zip(b).take_while(|(a, b)| a == b).count();
        let (a, b) = (&a[same..], &b[same..]);
        if a.is_empty() || b.is_empty() {
            return a.len() + b.len() <= usize::from(edits);
        }
        let rests = [(&a[1..], b), (a, &b[1..]), (&a[1..], &b[1..])];
        edits > 0 && rests.into_iter().any(|(a, b)| within(a, b, edits - 1))
    }
    within(typed.as_bytes(), flag.as_bytes(), 2)
}
