//! Reads the value of `--to`, in the forms that people have at hand.

use k8s_openapi::jiff::Timestamp;
use muster_api::protocol::rollback::order::Source;
use muster_api::values::restore_target::{RestoreTarget, TargetError};
use muster_api::values::{duration, time};

const MONTHS: [&str; 12] = [
    "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
];
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
/// The abbreviations that `date` prints for one offset only. CST, IST, PST and others stand for several.
const ZONES: [(&str, &[&str]); 16] = [
    ("-10", &["hst"]),
    ("-09", &["akst"]),
    ("-08", &["akdt"]),
    ("-07", &["pdt", "mst"]),
    ("-06", &["mdt"]),
    ("-05", &["est"]),
    ("-04", &["edt"]),
    ("+00", &["utc", "gmt", "wet"]),
    ("+01", &["cet", "west"]),
    ("+02", &["cest", "eet", "sast"]),
    ("+03", &["eest", "msk"]),
    ("+08", &["hkt", "awst"]),
    ("+09", &["jst", "kst"]),
    ("+10", &["aest"]),
    ("+11", &["aedt"]),
    ("+13", &["nzdt"]),
];

/// The value of `--to`.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Target {
    Source(Source),
    /// The key of a snapshot, which stands for its EtcdBackup or its revision.
    Key(String),
}

/// Reads a target. A relative time counts back from `now`.
pub(crate) fn parse(text: &str, now: Timestamp) -> Result<Target, String> {
    let text = text.trim();
    let point = |target| Target::Source(Source::Point { target, timeline: None });
    let error = match text.parse::<RestoreTarget>() {
        Ok(target) => return Ok(point(target)),
        Err(error) => error,
    };
    if let Some(time) = ago(text, now).or_else(|| time::parse_lenient(text)) {
        return Ok(point(RestoreTarget::Time(time)));
    }
    if let Some(time) = of_date(text) {
        return time.map(|time| point(RestoreTarget::Time(time)));
    }
    let name = text.strip_prefix("etcdbackup/").unwrap_or(text);
    let is_plain = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || "-.".contains(letter);
    // A bare date is a valid name, but far more likely an incomplete time.
    let is_name = name.chars().all(is_plain) && text.contains(|letter: char| letter.is_ascii_lowercase());
    match error {
        TargetError::Unknown(_) if is_name && name.starts_with(|first: char| first != '-') => {
            Ok(Target::Source(Source::Backup(name.to_owned())))
        }
        TargetError::Unknown(_) if text.split('/').filter(|part| !part.is_empty()).count() == 3 => {
            Ok(Target::Key(text.to_owned()))
        }
        TargetError::Unknown(_) => Err(format!("{error}, \"10m ago\", an EtcdBackup or a snapshot's key")),
        _ => Err(error.to_string()),
    }
}

/// Reads `10m ago` and `-10m`.
fn ago(text: &str, now: Timestamp) -> Option<Timestamp> {
    let span = text.strip_suffix(" ago").or_else(|| text.strip_prefix('-'))?;
    now.checked_sub(duration::parse_typed(span)?)
        .ok()
        .map(time::whole_millis)
}

/// Reads the output of `date` and `date -R` in English, whose locales order the fields differently. `None` for other text.
fn of_date(text: &str) -> Option<Result<Timestamp, String>> {
    let lower = text.to_lowercase().replace(',', " ");
    let mut words: Vec<&str> = lower.split_whitespace().filter(|it| !WEEKDAYS.contains(it)).collect();
    let mut take = |fits: &dyn Fn(&str) -> bool| Some(words.remove(words.iter().position(|it| fits(it))?));
    let is_number = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit());
    let month = take(&|word| MONTHS.contains(&word))?;
    let month = MONTHS.iter().position(|name| *name == month)? + 1;
    let year = take(&|word| is_number(word) && word.len() == 4)?;
    let day = take(&is_number)?;
    let (hour, rest) = take(&|word| word.matches(':').count() == 2)?.split_once(':')?;
    let hour = match (hour.parse::<u8>().ok()?, take(&|word| ["am", "pm"].contains(&word))) {
        (hour, None) => hour,
        (hour @ 1..=12, Some(half)) => hour % 12 + if half == "pm" { 12 } else { 0 },
        _ => return None,
    };
    let offset = match words[..] {
        [zone] if zone.starts_with(['+', '-']) => Some(zone),
        [zone] => ZONES.iter().find(|(_, names)| names.contains(&zone)).map(|it| it.0),
        [] => None,
        _ => return None,
    };
    let Some(offset) = offset else {
        return Some(Err(format!(
            "the time {text:?} has no time zone that means one offset everywhere: use the output of `date -u` or `date -R`"
        )));
    };
    time::parse_lenient(&format!("{year}-{month}-{day}T{hour}:{rest}{offset:0<5}")).map(Ok)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<String, String> {
        parse(text, "2027-01-01T03:10:00Z".parse().unwrap()).map(|target| match target {
            Target::Source(source) => source.to_string(),
            Target::Key(key) => format!("key {key}"),
        })
    }

    #[test]
    fn a_time_may_be_relative_or_the_output_of_date() {
        for text in [
            "2027-01-01T04:00:00+01:00",
            "2027-01-01 03:00:00 UTC",
            "10m ago",
            "10M ago",
            "10 minutes ago",
            "-10m",
            "-9m60s",
            "Fri Jan  1 03:00:00 UTC 2027",
            "Fri Jan  1 04:00:00 CET 2027\n",
            "Thu 31 Dec 2026 10:00:00 PM EST",
            "Fri Jan  1 12:00:00 PM JST 2027",
            "Fri Jan  1 12:00:00 AM -03 2027",
            "Fri, 01 Jan 2027 08:30:00 +0530",
        ] {
            assert_eq!(read(text).as_deref(), Ok("2027-01-01T03:00:00Z"), "{text}");
        }
    }

    #[test]
    fn a_target_is_otherwise_a_revision_a_backup_or_a_key() {
        for (text, expected) in [
            ("88312", "revision 88312"),
            ("nightly-1", "EtcdBackup nightly-1"),
            ("etcdbackup/88312", "EtcdBackup 88312"),
            ("apps/db/20270101T030000Z-12", "key apps/db/20270101T030000Z-12"),
        ] {
            assert_eq!(read(text).as_deref(), Ok(expected));
        }
    }

    #[test]
    fn an_ambiguous_time_is_refused_with_a_form_that_works() {
        for text in [
            "2027-01-01T03:00:00",
            "2027-01-01",
            "03:00",
            "etcdbackup/",
            "-10x",
            "10 ago",
        ] {
            assert!(read(text).unwrap_err().contains("2027-01-01T03:00:00Z"), "{text}");
        }
        for text in [
            "Fri Jan  1 08:30:00 IST 2027",
            "Fri Jan  1 11:00:00 CST 2027",
            "Jan 1 03:00:00 2027",
        ] {
            assert!(read(text).unwrap_err().contains("`date -u`"), "{text}");
        }
        assert!(read("-10").is_err() && read("Fri Feb 30 03:00:00 UTC 2027").is_err());
    }
}
