//! The task against a real etcd, whose folder `MUSTER_ETCD` names. `make users` runs these tests with each minor version.

mod alarms;
mod restored;
mod revoked;
mod world;

use std::time::Instant;

use etcd_client::{Client, ConnectOptions};
use muster_api::protocol::declared_users::GrantedAccess::{Read, ReadWrite};
use muster_api::protocol::declared_users::{DeclaredUser, Grant, GrantedAccess, Password};

use self::world::{AGENTS, ROOT_PASSWORD, World};
use super::*;
use crate::etcd::Etcd;
use crate::etcd::authentication::{Login, create_agent_user};

const LONG: &str = "0123456789abcdefghijklmnopqrstuv";

fn user(name: &str, password: Option<&str>, prefix: &str, access: GrantedAccess) -> DeclaredUser {
    let key = prefix.to_owned();
    DeclaredUser {
        name: name.into(),
        password: password.map(|text| Password(text.into())),
        grants: vec![Grant {
            key,
            prefix: true,
            access,
        }],
    }
}

fn shop_and_api() -> [DeclaredUser; 2] {
    [
        user("shop", Some(LONG), "/shop/", ReadWrite),
        user("api", None, "/api/", ReadWrite),
    ]
}

impl World {
    /// Whether etcd accepts the request. `who` is `USER:PASSWORD`, or the name in a certificate.
    fn allows(&self, who: &str, request: &str) -> bool {
        let result = if who.contains(':') {
            self.etcdctl("nobody", &format!("--user={who} {request}"))
        } else {
            self.etcdctl(who, request)
        };
        let refusals = ["permission denied", "authentication failed"];
        let unexpected = |error: &&String| !refusals.iter().any(|words| error.contains(words));
        assert_eq!(result.as_ref().err().filter(unexpected), None);
        result.is_ok()
    }

    /// Declares the users, applies them with `agent`, and checks that nothing is left to do.
    async fn apply(&self, agent: &mut UsersReconciler, users: &[DeclaredUser]) {
        let digest = self.declare(users);
        assert!(agent.settle(&digest).await.unwrap());
        assert_eq!(agent.applied.digest, digest);
        let revision = agent.store.revision().await.unwrap();
        assert_eq!(agent.revision, revision, "the agent miscounted its writes");
        self.agent().settle(&digest).await.unwrap();
        assert_eq!(agent.store.revision().await.unwrap(), revision, "the next leader wrote");
    }

    fn assert_shop_and_api(&self) {
        let shop = format!("shop:{LONG}");
        assert!(self.allows(&shop, "put /shop/a 1") && self.allows("api", "put /api/a 1"));
        assert!(!self.allows(&shop, "get /api/a") && !self.allows("api", "get /shop/a"));
    }
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn users_are_created_changed_and_removed() {
    let world = World::start().await;
    let mut agent = world.agent();
    world.apply(&mut agent, &[]).await;
    assert_eq!(world.admin("role list"), "root\n");
    world.apply(&mut agent, &shop_and_api()).await;
    world.assert_shop_and_api();

    let swapped = [user("shop", None, "/shop/", Read), user("api", Some("short"), "", Read)];
    world.apply(&mut agent, &swapped).await;
    assert!(!world.allows(&format!("shop:{LONG}"), "get /shop/a"));
    assert!(world.allows("api:short", "get /shop/a") && !world.allows("api:short", "put /api/a 1"));

    // A key and a prefix with the same text, which is neither ASCII nor harmless in a shell.
    let mut odd = user("api", Some("other"), "/é;$(x)", ReadWrite);
    odd.grants.push(Grant {
        prefix: false,
        ..odd.grants[0].clone()
    });
    world.apply(&mut agent, &[odd.clone()]).await;
    assert!(world.allows("api:other", "put /é;$(x)y 1") && !world.allows("api:short", "get /é;$(x)"));
    for narrowed in [0, 1] {
        odd.grants[narrowed].access = Read;
        world.apply(&mut agent, &[odd.clone()]).await;
    }
    assert!(world.allows("api:other", "get /é;$(x)") && !world.allows("api:other", "put /é;$(x) 1"));

    world.apply(&mut agent, &[]).await;
    assert_eq!(world.admin("user list"), format!("{AGENTS}\nroot\n"));
    assert_eq!(world.admin("role list"), "muster:managed\nroot\n");
    assert!(!world.allows("api", "get /é;$(x)"));
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn drift_is_corrected() {
    let world = World::start().await;
    let mut agent = world.agent();
    world.apply(&mut agent, &shop_and_api()).await;
    let drifts: [&[&str]; 5] = [
        &[
            "role grant-permission muster:user:shop read --from-key /",
            "user grant-role api root",
        ],
        &[
            "role grant-permission muster:managed read --prefix /",
            "role revoke-permission muster:user:api --prefix /api/",
        ],
        &["role delete muster:user:shop", "user delete api"],
        &[
            "role delete muster:managed",
            "user delete shop",
            "user add shop:changed",
        ],
        &[
            "user delete shop",
            "user add shop --no-password",
            "user delete api",
            "user add api:added",
        ],
    ];
    for drift in drifts {
        for line in drift {
            world.admin(line);
        }
        world.apply(&mut agent, &shop_and_api()).await;
        world.assert_shop_and_api();
    }
    assert!(!world.allows("api:added", "get /api/a"));
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn an_unmanaged_user_is_left_alone_until_it_is_handed_over() {
    let world = World::start().await;
    for line in [
        "user add shop:theirs",
        "role add theirs",
        "role grant-permission theirs read /x",
        "user grant-role shop theirs",
    ] {
        world.admin(line);
    }
    let mut agent = world.agent();
    for users in [&shop_and_api()[..], &[], &shop_and_api()] {
        world.apply(&mut agent, users).await;
        assert!(world.allows("shop:theirs", "get /x") && !world.allows("shop:theirs", "get /shop/a"));
    }
    let [problem] = &agent.applied.problems[..] else {
        panic!("{:?}", agent.applied)
    };
    assert_eq!(problem.name, "shop");
    world.admin(problem.message.split_once("etcdctl ").unwrap().1);
    world.apply(&mut agent, &shop_and_api()).await;
    assert_eq!(agent.applied.problems, []);
    world.assert_shop_and_api();
    assert!(!world.allows(&format!("shop:{LONG}"), "get /x"));
    assert!(world.admin("role get theirs").contains("/x"));
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn a_list_that_is_stale_missing_or_not_announced_changes_nothing() {
    let world = World::start().await;
    let mut agent = world.agent();
    let nobody = world.declare(&[]);
    world.apply(&mut agent, &shop_and_api()).await;
    let applied = agent.applied.digest.clone();
    let revision = agent.store.revision().await.unwrap();
    let stale = world.agent().settle(&nobody).await;
    assert!(matches!(stale, Err(PassError::Unconfirmed)), "{stale:?}");

    let digest = world.declare(&shop_and_api()[..1]);
    for secret in [None, Some(br#"{"version":1,"users":[]}"#.to_vec())] {
        world.objects.lock().unwrap().secret = secret;
        for _ in 0..FAILURE_THRESHOLD {
            agent.check(&digest).await;
        }
        let report = agent.report.borrow().clone().unwrap();
        assert!(
            report.message.contains("Secret c-etcd-users does not have"),
            "{report:?}"
        );
        assert_eq!(report.digest, applied);
    }
    assert_eq!(agent.store.revision().await.unwrap(), revision);
    agent.check(&world.declare(&shop_and_api()[..1])).await;
    let report = agent.report.borrow().clone().unwrap();
    assert_eq!((report.digest, report.message), (digest, String::new()));
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn a_member_from_a_snapshot_accepts_login_tokens_and_its_users_are_brought_in_line() {
    let mut world = World::start().await;
    let mut agent = world.agent();
    let old = [
        user("shop", Some("old"), "", ReadWrite),
        user("gone", Some(LONG), "", Read),
    ];
    world.apply(&mut agent, &old).await;
    world.admin("snapshot save snapshot.db");
    let tls = world.certificates.of_etcd_client(None).unwrap().unwrap();
    let options = ConnectOptions::new().with_tls(tls).with_user("gone", LONG);
    // With one of its default tokens, etcd would wait forever for the log index in it.
    let options = options
        .with_auto_token_refresh(false)
        .with_timeout(Duration::from_secs(30));
    let mut client = Client::connect([&world.url], Some(options)).await.unwrap();
    world.apply(&mut agent, &shop_and_api()).await;

    // Like a replaced member, this etcd has no log entry of the login.
    world.restore("snapshot.db").await;
    client.get("/a", None).await.unwrap();
    world.apply(&mut agent, &shop_and_api()).await;
    world.assert_shop_and_api();
    assert!(client.get("/a", None).await.is_err());
    assert!(!world.admin("user list").contains("gone"));
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn roots_login_token_lets_the_agents_back_in() {
    let world = World::start().await;
    world.admin(&format!("user delete {AGENTS}"));
    let login = Etcd::new(world.certificates.clone())
        .log_in(&world.url, ROOT_PASSWORD)
        .await;
    let Ok(Login::Done(root)) = login else {
        panic!("root cannot log in")
    };
    // Two writes with one token, the first of which changes the auth revision.
    create_agent_user(*root, AGENTS).await.unwrap();
    assert!(world.allows("agent", "put a 1"));
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn five_hundred_users_cost_one_request_for_each_idle_check() {
    let world = World::start().await;
    let numbered = |n| user(&format!("u{n:03}"), Some(LONG), &format!("/{n}/"), ReadWrite);
    let mut users: Vec<_> = (0..500).map(numbered).collect();
    let began = Instant::now();
    world.agent().settle(&world.declare(&users)).await.unwrap();
    println!("500 users were created in {:.1?}", began.elapsed());

    let (mut next, password) = (world.agent(), LONG.to_uppercase());
    users[499].password = Some(Password(password.clone()));
    let (digest, began) = (world.declare(&users), Instant::now());
    let before = next.store.revision().await.unwrap().unwrap().revision;
    next.settle(&digest).await.unwrap();
    println!("the next leader changed the last password in {:.1?}", began.elapsed());
    assert_eq!(next.store.revision().await.unwrap().unwrap().revision, before + 1);
    assert!(world.allows(&format!("u499:{password}"), "put /499/a 1"));

    let index = world.raft_index();
    next.settle(&digest).await.unwrap();
    assert_eq!(world.raft_index(), index + 1);
}
