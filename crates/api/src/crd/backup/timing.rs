//! The rules that the API server checks `schedule` and `timeZone` against: what a CronJob accepts.

use super::rules::Check;

const SPACE: &str = "[[:space:]]";
const MINUTE: &str = "0*[0-5]?[0-9]";
const HOUR: &str = "0*(1?[0-9]|2[0-3])";
const DAY: &str = "0*([1-9]|[12][0-9]|3[01])";
const MONTH: &str = "0*([1-9]|1[0-2])|(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)";
const WEEKDAY: &str = "0*[0-6]|(?i:sun|mon|tue|wed|thu|fri|sat)";
const NAMED: &str = "@(yearly|annually|monthly|weekly|daily|midnight|hourly|every ([0-9.]+(ns|us|ms|s|m|h))+)";
/// Day and month of the dates that no year has.
const NO_DATE: &str = "3[01] +(0?2|(?i:feb))|31 +(0?[469]|11|(?i:apr|jun|sep|nov))";

/// The first parts of the names in the IANA time zone database.
const AREAS: &str =
    "Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Brazil|Canada|Chile|Etc|Europe|Indian|Mexico|Pacific|US";
/// Its names without an area.
const PLAIN_ZONES: &str = "UTC|UCT|GMT([-+]?0)?|CET|EET|MET|WET|EST|HST|MST|CST6CDT|EST5EDT|MST7MDT|PST8PDT|Cuba|Egypt|\
    Eire|Factory|GB|GB-Eire|Greenwich|Hongkong|Iceland|Iran|Israel|Jamaica|Japan|Kwajalein|Libya|NZ|NZ-CHAT|Navajo|PRC|\
    Poland|Portugal|ROC|ROK|Singapore|Turkey|Universal|W-SU|Zulu";

const SAME_SCHEDULE: &str = "self.spec.schedule == oldSelf.spec.schedule";

/// The syntax of a CronJob's schedule. Silent about a time zone, which [`without_zone`] explains.
pub(super) fn syntax() -> Check {
    let field = |value: &str| {
        let item = format!("([*?]|({value})(-({value}))?)(/0*[1-9][0-9]*)?");
        format!("{item}(,({item})?)*")
    };
    let fields = [MINUTE, HOUR, DAY, MONTH, WEEKDAY].map(field);
    let fields = fields.join(&format!("{SPACE}+"));
    Check {
        holds: format!(
            "self.spec.schedule.contains('TZ=') || self.spec.schedule.matches('^({NAMED}|{SPACE}*{fields}{SPACE}*)$')"
        ),
        unchanged: SAME_SCHEDULE.into(),
        message: "spec.schedule must have five fields: minute (0-59), hour (0-23), day of month (1-31), month (1-12) and day of week (0-6 or SUN-SAT), without seconds, year, L, W or #. For example, \"0 3 * * *\" is every day at 03:00; @hourly, @daily and \"@every 6h\" also work",
    }
}

/// A CronJob refuses a time zone in its schedule.
pub(super) fn without_zone() -> Check {
    Check {
        holds: "!self.spec.schedule.contains('TZ=')".to_owned(),
        unchanged: SAME_SCHEDULE.into(),
        message: "spec.schedule cannot contain CRON_TZ or TZ: use spec.timeZone, for example schedule: \"0 3 * * *\" and timeZone: Europe/Vienna",
    }
}

/// A CronJob accepts the 30th of February, and never runs. The operator reports the forms that this does not know.
pub(super) fn has_a_date() -> Check {
    Check {
        holds: format!(
            "(has(self.spec.suspend) && self.spec.suspend) || !self.spec.schedule.matches('^[^ ]+ +[^ ]+ +({NO_DATE}) +[*?]$')"
        ),
        unchanged: SAME_SCHEDULE.into(),
        message: "spec.schedule never matches a date: correct the day of month (third field) or the month (fourth field), for example \"0 3 28 2 *\". For no scheduled backups, set spec.suspend to true",
    }
}

/// The form of a time zone. Whether a city exists, only the API server's database knows.
pub(super) fn zone() -> Check {
    let name = format!("^((posix|right)/)?(({AREAS})(/[A-Z][-+_A-Za-z0-9]*){{1,2}}|{PLAIN_ZONES})$");
    Check {
        holds: format!("!has(self.spec.timeZone) || self.spec.timeZone.matches('{name}')"),
        unchanged:
            "has(self.spec.timeZone) && has(oldSelf.spec.timeZone) && self.spec.timeZone == oldSelf.spec.timeZone"
                .into(),
        message: "spec.timeZone must be a name from the IANA time zone database, for example Europe/Vienna, America/New_York or UTC, and not an abbreviation such as CEST or an offset",
    }
}
