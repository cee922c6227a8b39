//! The declared users of a cluster.

use std::fmt::Write as _;

use muster_api::crd::users::UserStatus;

use crate::text::{GOOD, Table, WARN, paint, text_or};

/// The maximum number of users that are listed without `-o wide`.
const MOST_LISTED: usize = 10;

/// The table of users. Of many users, it lists only the first that are not ready, unless `wide` is set.
pub(super) fn users(users: &[UserStatus], wide: bool) -> String {
    let mut listed: Vec<_> = users.iter().collect();
    let mut text = String::new();
    if !wide && users.len() > MOST_LISTED {
        listed.retain(|user| !user.ready);
        let (all, ready) = (users.len(), users.len() - listed.len());
        let _ = writeln!(text, "\nUsers: {ready} of {all} ready; -o wide lists all");
        listed.truncate(MOST_LISTED);
    }
    if listed.is_empty() {
        return text;
    }
    let mut table = Table::of(&listed);
    table.column("USER", |user| &user.name);
    table.column("READY", |user| {
        let (style, ready) = if user.ready { (GOOD, "True") } else { (WARN, "False") };
        paint(style, ready)
    });
    table.column("SECRET", |user| text_or(&user.secret_name, "-"));
    table.column("REASON", |user| &user.reason);
    table.column("MESSAGE", |user| &user.message);
    text + "\n" + &table.text()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::{Form, for_programs};

    fn user(name: &str, ready: bool) -> UserStatus {
        UserStatus {
            name: name.into(),
            secret_name: format!("secret-{name}"),
            ready,
            reason: "UserPending".into(),
            message: String::new(),
        }
    }

    #[test]
    fn of_many_users_only_those_that_are_not_ready_are_listed() {
        let many: Vec<_> = (0..500).map(|n| user(&n.to_string(), n != 77)).collect();
        let listed = |text: String| text.matches("secret-").count();
        let text = users(&many, false);
        assert!(
            text.contains("499 of 500 ready") && text.contains("secret-77"),
            "{text}"
        );
        assert_eq!(
            [text, users(&many, true), users(&many[..10], false)].map(listed),
            [1, 500, 10]
        );
    }

    #[test]
    fn names_stay_text_in_yaml() {
        for name in ["123", "true", "null", "y", "no", "~", "1e3", "0x1f", "1_000"] {
            let yaml = for_programs(Some(Form::Yaml), &user(name, true)).unwrap().unwrap();
            let first = yaml.lines().next().unwrap().replace('\'', "\"");
            assert_eq!(first, format!("name: \"{name}\""));
        }
    }
}
