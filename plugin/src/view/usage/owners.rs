//! Finds the declared users that own a prefix or a key. etcd does not record who wrote a key, so an owner is a user that may.

use std::collections::BTreeSet;

use super::Selection;
use super::escape::escape;
use crate::objects::UserPart;

/// The names of users, sorted and escaped.
pub(super) struct Owners {
    /// Those with the most specific permission that covers all keys of a row.
    pub(super) of_all: Vec<String>,
    /// The others with a permission for some keys of the row.
    pub(super) of_part: Vec<String>,
}

/// A permission to write.
struct Grant<'a> {
    user: &'a str,
    /// The key or the prefix.
    path: &'a [u8],
    is_key: bool,
    /// The prefix under which `path` would count as a key.
    row: Option<&'a [u8]>,
}

impl Grant<'_> {
    fn covers_prefix(&self, prefix: &[u8]) -> bool {
        !self.is_key && prefix.starts_with(self.path)
    }

    fn specificity(&self) -> (usize, bool) {
        (self.path.len(), self.is_key)
    }
}

/// All permissions to write.
pub(super) struct Writers<'a>(Vec<Grant<'a>>);

impl<'a> Writers<'a> {
    pub(super) fn of(users: &'a [UserPart], selection: &Selection) -> Self {
        let mut grants = vec![];
        for user in users {
            for permission in user.permissions.iter().filter(|permission| permission.allows_writes()) {
                let path = permission.key.as_ref().or(permission.prefix.as_ref());
                grants.extend(path.map(|path| Grant {
                    user: &user.name,
                    path: path.as_bytes(),
                    is_key: permission.key.is_some(),
                    row: selection.prefix_of(path.as_bytes()),
                }));
            }
        }
        Self(grants)
    }

    pub(super) fn of_prefix(&self, prefix: &[u8]) -> Owners {
        let of_all = self.most_specific(|grant| grant.covers_prefix(prefix));
        let inside = self.0.iter().filter(|grant| grant.row == Some(prefix));
        let of_part: BTreeSet<_> = inside.map(|grant| grant.user).collect();
        Owners {
            of_part: names(of_part.difference(&of_all)),
            of_all: names(&of_all),
        }
    }

    pub(super) fn of_key(&self, key: &[u8]) -> Owners {
        Owners {
            of_all: names(&self.most_specific(|grant| grant.covers_prefix(key) || grant.path == key)),
            of_part: vec![],
        }
    }

    fn most_specific(&self, covers: impl Fn(&Grant<'_>) -> bool) -> BTreeSet<&'a str> {
        let covering = || self.0.iter().filter(|grant| covers(grant));
        let most = covering().map(Grant::specificity).max();
        let chosen = covering().filter(|grant| Some(grant.specificity()) == most);
        chosen.map(|grant| grant.user).collect()
    }
}

fn names<'a>(users: impl IntoIterator<Item = &'a &'a str>) -> Vec<String> {
    users.into_iter().map(|user| escape(user.as_bytes())).collect()
}
