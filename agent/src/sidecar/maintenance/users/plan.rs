//! The steps that make one etcd user match its declaration. There is no I/O here.
//!
//! A user belongs to Muster if its own role exists or it holds [`MARKER`]. The role is created before the user, and the user
//! holds the marker before the role is deleted, so a user stays Muster's wherever the steps are interrupted.

use std::collections::BTreeMap;

use muster_api::protocol::declared_users::{DeclaredUser, Grant, GrantedAccess, ROLE_PREFIX};

use crate::etcd::auth_store::{KeyRange, PasswordCheck, Permission, Step};

/// The role without permissions that every user of Muster holds.
pub(super) const MARKER: &str = "muster:managed";
/// bcrypt's limit, in bytes.
const MAX_PASSWORD_LENGTH: usize = 72;

/// The role that has a user's permissions.
pub(super) fn role_of(user: &str) -> String {
    format!("{ROLE_PREFIX}user:{user}")
}

/// The user whose own role this is.
pub(super) fn user_of(role: &str) -> Option<&str> {
    role.strip_prefix(ROLE_PREFIX)?.strip_prefix("user:")
}

/// What etcd has under one name.
#[derive(Debug, Clone, Default)]
pub(super) struct Found {
    /// The user's roles; `None` if the user does not exist.
    pub(super) roles: Option<Vec<String>>,
    /// The permissions of the user's own role; `None` if that role does not exist.
    pub(super) permissions: Option<Vec<Permission>>,
    /// The result of a login with the declared password. It is tried only for a declared user of Muster that exists.
    pub(super) login: Option<PasswordCheck>,
}

impl Found {
    /// Whether the user exists and belongs to Muster.
    pub(super) fn is_managed(&self) -> bool {
        self.roles.is_some() && (self.permissions.is_some() || self.holds(MARKER))
    }

    fn holds(&self, role: &str) -> bool {
        self.roles.iter().flatten().any(|held| held == role)
    }
}

/// Why a declared user is left as it is.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum Problem {
    #[error(
        "etcd has a user of this name that Muster did not create. Choose another name, or hand the user over, which \
         replaces its roles and password: etcdctl role add {0}"
    )]
    Foreign(String),
    #[error("The name is reserved. Choose another one.")]
    Reserved,
    #[error("The password must have 1 to {MAX_PASSWORD_LENGTH} bytes. Correct it in the user's Secret.")]
    PasswordLength,
    #[error("A permission has an empty key. Name a key, or use an empty prefix for all keys.")]
    EmptyKey,
}

/// The steps for the user `name`, in order.
///
/// # Errors
/// See [`Problem`].
pub(super) fn plan(name: &str, declared: Option<&DeclaredUser>, found: &Found) -> Result<Vec<Step>, Problem> {
    // Without root or the agents' user, no member could join or leave.
    let reserved = name.is_empty() || name == "root" || name.starts_with("muster-member-");
    match declared {
        None if reserved => Ok(Vec::new()),
        None => Ok(removal(name, found)),
        Some(_) if reserved => Err(Problem::Reserved),
        Some(_) if found.roles.is_some() && !found.is_managed() => Err(Problem::Foreign(role_of(name))),
        Some(user) => validate(user).map(|()| update(user, found)),
    }
}

fn validate(user: &DeclaredUser) -> Result<(), Problem> {
    let length = user.password.as_ref().map(|password| password.0.len());
    if length.is_some_and(|length| !(1..=MAX_PASSWORD_LENGTH).contains(&length)) {
        return Err(Problem::PasswordLength);
    }
    if user.grants.iter().any(|grant| grant.key.is_empty() && !grant.prefix) {
        Err(Problem::EmptyKey)
    } else {
        Ok(())
    }
}

/// Deletes the role first: one that outlived its user would claim the next user of that name.
fn removal(name: &str, found: &Found) -> Vec<Step> {
    let mut steps = Vec::new();
    if found.is_managed() && !found.holds(MARKER) {
        steps.push(Step::GrantRole(MARKER.into()));
    }
    if found.permissions.is_some() {
        steps.push(Step::DeleteRole(role_of(name)));
    }
    if found.is_managed() {
        steps.push(Step::DeleteUser);
    }
    steps
}

/// Access is first reduced and then extended, and the password changes in between. So the user never has the old and the new
/// access together, and neither password ever gives the access that was meant for the other.
fn update(user: &DeclaredUser, found: &Found) -> Vec<Step> {
    let role = role_of(&user.name);
    let mut steps = Vec::new();
    if found.permissions.is_none() {
        steps.push(Step::AddRole(role.clone()));
    }
    // etcd decides when it creates a user whether that user can have a password.
    let has_password = found.login != Some(PasswordCheck::NoPassword);
    let kept = found.roles.as_ref().filter(|_| has_password == user.password.is_some());
    if kept.is_none() {
        steps.extend(found.roles.as_ref().map(|_| Step::DeleteUser));
        steps.push(Step::AddUser(user.password.clone()));
    }
    let held = kept.map(Vec::as_slice).unwrap_or_default();
    if !held.iter().any(|held| held == MARKER) {
        steps.push(Step::GrantRole(MARKER.into()));
    }
    let (reduce, extend) = permission_steps(&role, &user.grants, found.permissions.as_deref().unwrap_or_default());
    steps.extend(reduce);
    let extra = held.iter().filter(|held| **held != role && *held != MARKER);
    steps.extend(extra.cloned().map(Step::RevokeRole));
    if kept.is_some() && found.login == Some(PasswordCheck::Rejected) {
        steps.extend(user.password.clone().map(Step::SetPassword));
    }
    steps.extend(extend);
    if !held.contains(&role) {
        steps.push(Step::GrantRole(role));
    }
    steps
}

/// The steps that add no access, and those that follow once the role has no more than is declared. A range that is narrowed or
/// widened is granted before its predecessor is revoked, so that clients are not interrupted.
fn permission_steps(role: &str, grants: &[Grant], entries: &[Permission]) -> (Vec<Step>, Vec<Step>) {
    let wanted = merged(grants.iter().map(|grant| (range(grant), grant.access)));
    let found = merged(entries.iter().cloned());
    // etcd updates an entry in place only if it is the first for its key, and otherwise adds a second one.
    let updates_in_place = |range: &KeyRange| {
        let shares_key = |other: &&KeyRange| other.key == range.key;
        let ranges = entries.iter().map(|(range, _)| range).chain(wanted.keys());
        ranges.filter(shares_key).count() == 2
    };
    let (mut reduce, mut revoke, mut extend) = (Vec::new(), Vec::new(), Vec::new());
    for (range, &access) in &wanted {
        let grant = Step::Grant(role.into(), (range.clone(), access));
        match found.get(range) {
            Some(&has) if has == access => {}
            Some(&has) if includes(access, has) => extend.push(grant),
            Some(&has) if includes(has, access) && updates_in_place(range) => reduce.push(grant),
            Some(_) => {
                revoke.push(Step::Revoke(role.into(), range.clone()));
                extend.push(grant);
            }
            None if is_covered(range, access, &found) => reduce.push(grant),
            None => extend.push(grant),
        }
    }
    for (range, &access) in found.iter().filter(|(range, _)| !wanted.contains_key(range)) {
        let step = Step::Revoke(role.into(), range.clone());
        if is_covered(range, access, &wanted) {
            extend.push(step)
        } else {
            revoke.push(step)
        }
    }
    reduce.append(&mut revoke);
    (reduce, extend)
}

fn range(grant: &Grant) -> KeyRange {
    let key = grant.key.as_bytes().to_vec();
    match key.split_last() {
        _ if !grant.prefix => KeyRange { key, end: Vec::new() },
        // UTF-8 has no byte 0xff.
        Some((last, rest)) => {
            let end = [rest, &[last + 1]].concat();
            KeyRange { key, end }
        }
        None => KeyRange {
            key: vec![0],
            end: vec![0],
        },
    }
}

/// The total access for each range.
fn merged(permissions: impl Iterator<Item = Permission>) -> BTreeMap<KeyRange, GrantedAccess> {
    let mut total = BTreeMap::new();
    for (range, access) in permissions {
        let known = total.entry(range).or_insert(access);
        if *known != access {
            *known = GrantedAccess::ReadWrite;
        }
    }
    total
}

fn includes(outer: GrantedAccess, inner: GrantedAccess) -> bool {
    outer == inner || outer == GrantedAccess::ReadWrite
}

/// Whether one of `permissions` gives this access to all of `range`.
fn is_covered(range: &KeyRange, access: GrantedAccess, permissions: &BTreeMap<KeyRange, GrantedAccess>) -> bool {
    let contains = |outer: &KeyRange| match (outer.end.as_slice(), range.end.as_slice()) {
        ([], _) => outer == range,
        _ if range.key < outer.key => false,
        ([0], _) => true,
        (_, [0]) => false,
        (_, []) => range.key < outer.end,
        _ => range.end <= outer.end,
    };
    permissions
        .iter()
        .any(|(outer, &has)| includes(has, access) && contains(outer))
}

#[cfg(test)]
mod tests;
