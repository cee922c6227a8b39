//! Validates `spec.users`, each user on its own: an invalid one must not stop the cluster or the other users.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kube::ResourceExt;
use muster_api::Reason;
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::crd::tls::{Tls, TlsMode};
use muster_api::crd::users::{
    Authentication, MAX_NAME_BYTES, Permission, RESERVED_PREFIXES, SecretEntry, User, UserSecret, entry, issued_name,
};
use muster_api::protocol::declared_users::{self, Grant};
use muster_api::protocol::names::{GROUP, Names};
use serde::Serialize;

use super::dns_name::is_subdomain;
use crate::pki::users::Wanted;

#[cfg(test)]
mod tests;

/// An entry of `spec.users`.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct CheckedUser {
    pub(crate) name: String,
    /// The name of the user's Secret.
    pub(crate) secret: String,
    /// The permissions, if they are valid. They apply even if `plan` is not, so that a typo cannot block a revocation.
    pub(crate) grants: Option<Vec<Grant>>,
    /// The settings, or the message that says which field is invalid.
    pub(crate) plan: Result<UserPlan, String>,
}

/// The settings of a valid user.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct UserPlan {
    pub(crate) has_password: bool,
    /// The source of the password, if that is not the user's own Secret.
    pub(crate) password_from: Option<SecretEntry>,
    pub(crate) additions: UserSecret,
    /// The validity period of the certificate.
    pub(crate) life: Duration,
}

impl UserPlan {
    /// The certificate of the user with this name.
    pub(crate) fn certificate<'a>(&self, name: &'a str) -> Wanted<'a> {
        Wanted {
            common_name: (!self.has_password).then_some(name),
            life: self.life,
        }
    }
}

/// Validates the users of `spec`, which is the spec of `cluster` or a copy with further defaults.
pub(super) fn check(cluster: &EtcdCluster, spec: &EtcdClusterSpec) -> Vec<CheckedUser> {
    if spec.users.is_empty() {
        return Vec::new();
    }
    let names = Names::new(cluster.name_any());
    let own = own_secrets(&names, spec);
    let holders = holders(cluster, spec, &names);
    let checked = spec.users.iter().enumerate().map(|(index, user)| {
        let secret = user.secret_name(&names);
        let holder = holders.get(&secret).filter(|holder| ***holder != user.name);
        let is_taken = |by: &str| format!("secret.name: {secret} is {by}: choose another name");
        let plan = if !is_subdomain(&secret) {
            Err(format!(
                "secret.name: {secret:?} is not a valid name of a Secret: set another one"
            ))
        } else if own.contains(&secret) {
            Err(is_taken("one of the cluster's own Secrets"))
        } else if let Some(holder) = holder {
            Err(is_taken(&format!("the Secret of user {holder:?}")))
        } else {
            plan(user, spec, &names)
        };
        let grants: Result<Vec<_>, _> = user.permissions.iter().map(grant).collect();
        let plan = grants.as_ref().map_err(String::clone).and(plan);
        CheckedUser {
            name: user.name.clone(),
            grants: grants.ok(),
            plan: plan.map_err(|problem| format!("spec.users[{index}].{problem}.")),
            secret,
        }
    });
    checked.collect()
}

/// The user that each Secret name belongs to: the one that already has it, or else the first.
fn holders<'a>(cluster: &EtcdCluster, spec: &'a EtcdClusterSpec, names: &Names) -> BTreeMap<String, &'a str> {
    let stored = cluster.status.iter().flat_map(|status| &status.users);
    let stored = stored.filter(|user| user.reason != Reason::UserInvalid.name());
    let held: BTreeSet<_> = stored.map(|user| (&user.name, &user.secret_name)).collect();
    let mut holders = BTreeMap::new();
    for user in &spec.users {
        let secret = user.secret_name(names);
        if held.contains(&(&user.name, &secret)) || !holders.contains_key(&secret) {
            holders.insert(secret, user.name.as_str());
        }
    }
    holders
}

fn own_secrets(names: &Names, spec: &EtcdClusterSpec) -> BTreeSet<String> {
    let mut own = BTreeSet::from_iter(super::tls::managed_secrets(names));
    own.insert(declared_users::secret_name(names));
    own.extend(spec.users.iter().map(|user| issued_name(names, &user.name)));
    if let Some(provided) = spec.tls.as_ref().and_then(|tls| tls.secret_names.clone()) {
        own.extend([provided.server, provided.peer, provided.agent]);
    }
    own
}

/// The error starts with the field's path below the user.
fn plan(user: &User, spec: &EtcdClusterSpec, names: &Names) -> Result<UserPlan, String> {
    let name = &user.name;
    if name == "root" || RESERVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
        return Err("name is reserved: choose another name".into());
    }
    if name.is_empty() || name.len() > MAX_NAME_BYTES || name.contains(char::is_control) {
        return Err(format!(
            "name must have 1 to {MAX_NAME_BYTES} bytes in UTF-8, and no control characters"
        ));
    }
    let tls = spec.tls.as_ref().filter(|tls| tls.mode != TlsMode::Disabled);
    let tls = tls.ok_or("secret requires TLS: enable it in spec.tls, or remove the user")?;
    if !user.permissions.is_empty() && !spec.auth.as_ref().is_some_and(|auth| auth.enabled) {
        return Err("permissions require authentication: set spec.auth.enabled to true".into());
    }
    let has_password = user.authentication == Some(Authentication::Password) || user.password_from.is_some();
    if !has_password && tls.ignores_client_certificates() {
        return Err("authentication must be Password, because etcd ignores client certificates".into());
    }
    let additions = user.secret.clone().unwrap_or_default();
    check_additions(&additions, names)?;
    let lasting = Tls {
        mode: tls.mode,
        certificate_duration: user.certificate_duration.clone().or(tls.certificate_duration.clone()),
        ..Tls::default()
    };
    Ok(UserPlan {
        has_password,
        password_from: user.password_from.clone(),
        additions,
        life: lasting
            .duration()
            .map_err(|error| error.to_string().replacen("spec.tls.", "", 1))?,
    })
}

fn grant(permission: &Permission) -> Result<Grant, String> {
    let (key, prefix) = match (&permission.key, &permission.prefix) {
        (Some(key), None) if !key.is_empty() => (key.clone(), false),
        (None, Some(prefix)) => (prefix.clone(), true),
        _ => return Err("permissions: each must set either key or prefix, but not both".into()),
    };
    let access = permission.access.into();
    Ok(Grant { key, prefix, access })
}

fn check_additions(additions: &UserSecret, names: &Names) -> Result<(), String> {
    let (own, group) = (names.labels(), format!("{GROUP}/"));
    if let Some(label) = additions.labels.keys().find(|label| own.contains_key(*label)) {
        return Err(format!("secret.labels: {label} is reserved for Muster: remove it"));
    }
    if let Some(annotation) = additions.annotations.keys().find(|key| key.starts_with(&group)) {
        return Err(format!(
            "secret.annotations: {annotation} is reserved for Muster: remove it"
        ));
    }
    if additions.keys.keys().any(|key| !entry::ALL.contains(&key.as_str())) {
        return Err(format!("secret.keys can rename only {}", entry::ALL.join(", ")));
    }
    let renamed = entry::ALL.map(|entry| additions.keys.get(entry).map_or(entry, String::as_str));
    if BTreeSet::from(renamed).len() < renamed.len() {
        return Err("secret.keys gives two entries the same name: choose distinct names".into());
    }
    Ok(())
}
