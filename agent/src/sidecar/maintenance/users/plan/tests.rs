//! The plan against a model of one user in etcd's auth store, with an interruption after any step.

use std::collections::BTreeSet;

use GrantedAccess::{Read, ReadWrite, Write};
use muster_api::protocol::declared_users::Password;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::RngSeed;

use super::*;

const NAME: &str = "shop";
const OWN: &str = "muster:user:shop";
/// A role of an administrator, which may read and write `/b/`.
const OTHER: &str = "other";
/// The keys at which access is compared.
const KEYS: [&str; 8] = ["!", "/a", "/a/", "/a/b", "/a/bc", "/a0", "/b/", "z"];

/// The readable (`false`) and writable (`true`) keys.
type Access = BTreeSet<(&'static str, bool)>;

#[derive(Debug, Clone, Default, PartialEq)]
struct Store {
    user: Option<User>,
    role: Option<Vec<Permission>>,
}

#[derive(Debug, Clone, PartialEq)]
struct User {
    password: Option<Password>,
    roles: Vec<String>,
}

impl Store {
    fn find(&self, declared: Option<&DeclaredUser>) -> Found {
        let login = self
            .user
            .as_ref()
            .zip(declared)
            .map(|(user, declared)| match &user.password {
                None => PasswordCheck::NoPassword,
                password if *password == declared.password => PasswordCheck::Accepted,
                _ => PasswordCheck::Rejected,
            });
        Found {
            roles: self.user.as_ref().map(|user| user.roles.clone()),
            permissions: self.role.clone(),
            login,
        }
    }

    fn plan(&self, declared: Option<&DeclaredUser>) -> Result<Vec<Step>, Problem> {
        plan(NAME, declared, &self.find(declared))
    }

    /// Follows etcd's `auth/store.go`, and panics where etcd would refuse or ignore the step.
    fn apply(&mut self, step: &Step) {
        if let Step::AddRole(role) | Step::DeleteRole(role) | Step::Grant(role, _) | Step::Revoke(role, _) = step {
            assert_eq!(role, OWN);
        }
        match step.clone() {
            Step::AddRole(_) => assert!(self.role.replace(Vec::new()).is_none()),
            Step::DeleteRole(role) => {
                self.role.take().unwrap();
                if let Some(user) = &mut self.user {
                    user.roles.retain(|held| *held != role);
                }
            }
            Step::Grant(_, (range, access)) => {
                let entries = self.role.as_mut().unwrap();
                match entries.iter_mut().find(|entry| entry.0.key == range.key) {
                    Some(first) if first.0 == range => first.1 = access,
                    _ => entries.push((range, access)),
                }
            }
            Step::Revoke(_, range) => {
                let entries = self.role.as_mut().unwrap();
                assert!(entries.iter().any(|entry| entry.0 == range));
                entries.retain(|entry| entry.0 != range);
            }
            Step::AddUser(password) => {
                let roles = Vec::new();
                assert!(self.user.replace(User { password, roles }).is_none());
            }
            Step::DeleteUser => assert!(self.user.take().is_some()),
            Step::SetPassword(password) => *self.user.as_mut().unwrap().password.as_mut().unwrap() = password,
            Step::GrantRole(role) => {
                let roles = &mut self.user.as_mut().unwrap().roles;
                assert!(!roles.contains(&role) && (role == MARKER || self.role.is_some()));
                roles.push(role);
            }
            Step::RevokeRole(role) => {
                let roles = &mut self.user.as_mut().unwrap().roles;
                roles.remove(roles.iter().position(|held| *held == role).unwrap());
            }
        }
    }

    fn access(&self) -> Access {
        let found = self.find(None);
        let allows = |key: &str, write| {
            let own = self.role.iter().flatten().any(|(range, access)| {
                let key = key.as_bytes();
                let inside = match range.end.as_slice() {
                    [] => key == range.key,
                    end => key >= range.key.as_slice() && (end == [0] || key < end),
                };
                inside && *access != if write { Read } else { Write }
            });
            found.holds("root") || (found.holds(OTHER) && key == "/b/") || (found.holds(OWN) && own)
        };
        access(allows)
    }

    fn password(&self) -> Option<Option<Password>> {
        self.user.as_ref().map(|user| user.password.clone())
    }
}

fn access(allows: impl Fn(&str, bool) -> bool) -> Access {
    let all = KEYS.into_iter().flat_map(|key| [(key, false), (key, true)]);
    all.filter(|(key, write)| allows(key, *write)).collect()
}

fn declared_access(user: Option<&DeclaredUser>) -> Access {
    access(|key, write| {
        user.iter().flat_map(|user| &user.grants).any(|grant| {
            let inside = key == grant.key || (grant.prefix && key.starts_with(&grant.key));
            inside && grant.access != if write { Read } else { Write }
        })
    })
}

fn prefix(key: &str, access: GrantedAccess) -> Grant {
    let key = key.to_owned();
    Grant {
        key,
        prefix: true,
        access,
    }
}

fn user(password: Option<&str>, grants: Vec<Grant>) -> DeclaredUser {
    let (name, password) = (NAME.to_owned(), password.map(|text| Password(text.into())));
    DeclaredUser { name, password, grants }
}

fn any_user() -> impl Strategy<Value = DeclaredUser> {
    let keys = select(vec!["", "/a", "/a/", "/a/b", "/b/"]);
    let grant = (keys, any::<bool>(), select(vec![Read, Write, ReadWrite]));
    let grant = grant.prop_map(|(key, is_prefix, access)| Grant {
        prefix: is_prefix || key.is_empty(),
        ..prefix(key, access)
    });
    let password = select(vec![None, Some("one"), Some("two")]);
    (password, prop::collection::vec(grant, 0..5)).prop_map(|(password, grants)| user(password, grants))
}

/// Anything that an administrator or a restore may have left.
fn any_store() -> impl Strategy<Value = Store> {
    let roles = subsequence(vec![MARKER, OWN, OTHER, "root"], 0..=4);
    (any_user(), roles, prop::bool::weighted(0.85), prop::bool::weighted(0.8)).prop_map(
        |(like, roles, has_user, has_role)| {
            let roles = roles.into_iter().filter(|role| has_role || *role != OWN);
            Store {
                role: has_role.then(|| like.grants.iter().map(|grant| (range(grant), grant.access)).collect()),
                user: has_user.then(|| User {
                    password: like.password,
                    roles: roles.map(str::to_owned).collect(),
                }),
            }
        },
    )
}

/// Applies up to `limit` steps of one plan, and checks what must hold after each.
fn run(store: &mut Store, declared: Option<&DeclaredUser>, limit: usize) {
    let (before, wanted) = (store.clone(), declared_access(declared));
    let password = declared.map(|user| user.password.clone());
    for step in store.plan(declared).unwrap().iter().take(limit) {
        store.apply(step);
        let access = store.access();
        let (as_before, as_declared) = (access.is_subset(&before.access()), access.is_subset(&wanted));
        assert!(as_before || as_declared, "old and new access together after {step:?}");
        if before.password() != password {
            assert!(as_declared || store.password() != password, "old access after {step:?}");
            assert!(
                as_before || store.password() != before.password(),
                "new access after {step:?}"
            );
        }
        assert!(
            store.user.is_none() || store.find(None).is_managed(),
            "disowned by {step:?}"
        );
        let orphaned_role = declared.is_none() && store.user.is_none() && store.role.is_some();
        assert!(!orphaned_role, "{step:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2000, rng_seed: RngSeed::Fixed(41), ..ProptestConfig::default() })]

    /// After each interruption, the next leader may have another declaration.
    #[test]
    fn a_user_matches_its_declaration_after_any_interruptions(
        mut store in any_store(),
        interrupted in prop::collection::vec((prop::option::weighted(0.8, any_user()), 0..10usize), 0..4),
        last in prop::option::weighted(0.8, any_user()),
    ) {
        if store.user.is_some() && !store.find(None).is_managed() {
            prop_assert_eq!(store.plan(None), Ok(vec![]));
            prop_assert_eq!(store.plan(Some(&user(None, vec![]))), Err(Problem::Foreign(OWN.into())));
            store.apply(&Step::AddRole(OWN.into()));
        }
        for (declared, limit) in &interrupted {
            run(&mut store, declared.as_ref(), *limit);
        }
        run(&mut store, last.as_ref(), usize::MAX);
        prop_assert_eq!(store.plan(last.as_ref()), Ok(vec![]));
        prop_assert_eq!(store.access(), declared_access(last.as_ref()));
        prop_assert_eq!(store.password(), last.as_ref().map(|user| user.password.clone()));
        prop_assert_eq!(store.role.is_some(), last.is_some());
        prop_assert!(store.user.iter().all(|user| user.roles.len() == 2));
    }
}

#[test]
fn narrowing_or_widening_never_interrupts_the_access_that_stays() {
    let wide = user(None, vec![prefix("/a/", ReadWrite)]);
    for narrow in [prefix("/a/", Read), prefix("/a/b", ReadWrite), prefix("/a/b", Write)] {
        let narrow = user(None, vec![narrow]);
        let mut store = Store::default();
        run(&mut store, Some(&narrow), usize::MAX);
        for next in [&wide, &narrow] {
            for step in store.plan(Some(next)).unwrap() {
                store.apply(&step);
                assert!(store.access().is_superset(&declared_access(Some(&narrow))), "{step:?}");
            }
        }
    }
}

#[test]
fn root_and_the_agents_are_never_changed_even_with_musters_roles() {
    let found = Found {
        roles: Some(vec![MARKER.into(), "root".into()]),
        permissions: Some(Vec::new()),
        login: None,
    };
    for name in ["root", &muster_api::Names::new("db").member_common_name("ns")] {
        assert_eq!(plan(name, None, &found), Ok(vec![]));
        assert_eq!(plan(name, Some(&user(None, vec![])), &found), Err(Problem::Reserved));
    }
}

#[test]
fn what_etcd_would_refuse_is_a_problem_of_that_user() {
    let problem = |user: DeclaredUser| Store::default().plan(Some(&user)).err();
    assert_eq!(problem(user(Some(&"x".repeat(72)), vec![])), None);
    assert_eq!(
        problem(user(Some(&"x".repeat(73)), vec![])),
        Some(Problem::PasswordLength)
    );
    assert_eq!(problem(user(Some(""), vec![])), Some(Problem::PasswordLength));
    let empty = Grant {
        prefix: false,
        ..prefix("", Read)
    };
    assert_eq!(problem(user(None, vec![empty])), Some(Problem::EmptyKey));
}
