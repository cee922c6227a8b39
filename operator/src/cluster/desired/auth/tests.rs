//! Takes a cluster of three from each kind of access to each other, and checks every step.

use muster_api::crd::auth::AuthStatus;
use serde_json::{Value, json};

use super::*;
use crate::cluster::desired::tests::desired;

/// A cluster whose transport stays the same.
#[derive(Debug, Clone)]
struct World {
    template: PodLogin,
    pods: [PodLogin; 3],
    wish: AuthWish,
    is_enabled: bool,
}

impl World {
    fn new(spec: &ValidSpec) -> Self {
        let reached = MemberTransport::NoData(spec.transport);
        let first = plan(spec, reached, spec.transport, None, &EtcdClusterStatus::default());
        Self {
            pods: std::array::repeat(first.login.clone()),
            template: first.login,
            wish: first.wish,
            is_enabled: first.wish == AuthWish::On,
        }
    }

    /// One reconciliation, after which the agents follow the request, and one pod is replaced.
    fn step(&mut self, spec: &ValidSpec) {
        let present = PresentPods {
            login: self.template.clone(),
            is_rolled_out: self.pods.iter().all(|pod| *pod == self.template),
            wish: self.wish,
        };
        let published = EtcdClusterStatus {
            auth: Some(AuthStatus {
                enabled: self.is_enabled,
                message: String::new(),
                users: None,
            }),
            ..EtcdClusterStatus::default()
        };
        let next = plan(
            spec,
            MemberTransport::ByPods(spec.transport),
            spec.transport,
            Some(&present),
            &published,
        );
        self.template = next.login;
        self.wish = next.wish;
        match self.wish {
            AuthWish::On => self.is_enabled = true,
            AuthWish::Off => self.is_enabled = false,
            AuthWish::Nothing | AuthWish::Tell => {}
        }
        if let Some(pod) = self.pods.iter_mut().find(|pod| **pod != self.template) {
            pod.clone_from(&self.template);
        }
    }

    fn assert_safe(&self, transport: Transport) {
        let any_ignores = self.pods.iter().any(|pod| pod.ignores_certificates);
        assert!(self.is_enabled || !any_ignores, "etcd is open: {self:?}");
        let needs_password = self.is_enabled && (any_ignores || transport == Transport::Plain);
        let all_have_it = self.pods.iter().all(|pod| pod.password.is_some());
        assert!(all_have_it || !needs_password, "an agent is locked out: {self:?}");
    }
}

fn spec(tls: &Value, enabled: bool) -> ValidSpec {
    let spec = json!({ "size": 3, "tls": tls, "auth": { "enabled": enabled } });
    desired("db", &serde_json::from_value(spec).unwrap()).unwrap().spec
}

#[test]
fn no_step_opens_etcd_or_locks_an_agent_out_even_if_the_spec_changes_midway() {
    let plain = json!({ "mode": "Disabled" });
    let mutual = json!({});
    let ignoring = json!({ "clientCertificates": "Ignored" });
    let with_tls = vec![spec(&mutual, false), spec(&mutual, true), spec(&ignoring, true)];
    for specs in [vec![spec(&plain, false), spec(&plain, true)], with_tls] {
        let pairs = specs.iter().flat_map(|from| specs.iter().map(move |to| (from, to)));
        for (first, second) in pairs {
            for (last, steps) in specs.iter().flat_map(|last| (0..10).map(move |steps| (last, steps))) {
                let mut world = World::new(first);
                for wanted in std::iter::repeat_n(second, steps).chain(std::iter::repeat_n(last, 12)) {
                    world.step(wanted);
                    world.assert_safe(wanted.transport);
                }
                assert_eq!(Some(world.is_enabled), last.auth, "{world:?}");
                let ignores = last.ignores_certificates == Some(true);
                assert!(
                    world.pods.iter().all(|pod| pod.ignores_certificates == ignores),
                    "{world:?}"
                );
            }
        }
    }
}

#[test]
fn pods_keep_their_secret_if_the_spec_no_longer_mentions_authentication() {
    let mut wanted = spec(&json!({ "mode": "Disabled" }), true);
    let source = SecretEntry {
        name: "etcd".into(),
        key: "etcd-root-password".into(),
    };
    wanted.pods.root_password = Some(source.clone());
    let mut world = World::new(&wanted);
    wanted.auth = None;
    wanted.pods.root_password = None;
    world.step(&wanted);
    assert_eq!(world.template.password, Some(source));
    assert!(world.is_enabled);
}
