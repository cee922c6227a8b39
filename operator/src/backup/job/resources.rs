//! The default requests and limits of a Job's containers, fitted to the namespace's LimitRanges and ResourceQuotas. No
//! fixed values suit all namespaces: a quota demands limits, and a LimitRange bounds them from both sides. Pure.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{LimitRange, LimitRangeItem, ResourceQuota, ResourceRequirements};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;

use crate::k8s::container::quantities;

const MI: f64 = 1_048_576.0;
/// Quota scopes that select every pod of a Job.
const SCOPES: [&str; 2] = ["NotBestEffort", "NotTerminating"];

/// The preferred amounts of one resource, in millicores or MiB.
#[derive(Debug, Clone, Copy)]
struct Wanted {
    request: f64,
    limit: f64,
    /// A quota never lowers the limit below this.
    floor: f64,
    /// The largest request that is made only to satisfy a limit-to-request ratio.
    reserve: f64,
}

/// Compression uses one or two cores if the node is idle, with a tenth of the CPU shares of an etcd on that node.
const CPU: Wanted = Wanted {
    request: 10.0,
    limit: 2000.0,
    floor: 50.0,
    reserve: 100.0,
};
const MEMORY: Wanted = Wanted {
    request: 64.0,
    limit: 256.0,
    floor: 64.0,
    reserve: 1024.0,
};
/// With `verify`, etcd runs in the container. A replay holds an index of all keys, as etcd does.
const TRIAL_MEMORY: Wanted = Wanted {
    limit: 4096.0,
    ..MEMORY
};

/// A quota never lowers an archiver's limits. Its own pod counts against the quota, so each new limit would lead to
/// another.
const ARCHIVER_CPU: Wanted = Wanted {
    limit: 1000.0,
    floor: 1000.0,
    ..CPU
};
const ARCHIVER_MEMORY: Wanted = Wanted {
    request: 96.0,
    limit: 256.0,
    floor: 256.0,
    ..MEMORY
};

/// The work of a container, as far as its resources and its scratch volume depend on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Load {
    /// Streams a snapshot.
    Stream,
    /// Streams a snapshot and starts etcd from it.
    Verify,
    /// Builds a snapshot from another one and from segments.
    Replay,
    /// Follows a cluster's changes.
    Archive,
}

/// What a namespace allows a container. The default allows everything.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ResourceBounds {
    cpu: Bounds,
    memory: Bounds,
}

impl ResourceBounds {
    pub(crate) fn new(ranges: &[LimitRange], quotas: &[ResourceQuota]) -> Self {
        Self {
            cpu: Bounds::new("cpu", 0.001, ranges, quotas),
            memory: Bounds::new("memory", MI, ranges, quotas),
        }
    }

    /// The resources of a container whose spec names none.
    pub(super) fn defaults(&self, load: Load) -> ResourceRequirements {
        let (cpu, memory) = match load {
            Load::Stream => (CPU, MEMORY),
            Load::Verify | Load::Replay => (CPU, TRIAL_MEMORY),
            Load::Archive => (ARCHIVER_CPU, ARCHIVER_MEMORY),
        };
        let (cpu, memory) = (self.cpu.fit(cpu), self.memory.fit(memory));
        let written = |cpu, memory| quantities(&text(cpu, 1000.0, ["m", ""]), &text(memory, 1024.0, ["Mi", "Gi"]));
        ResourceRequirements {
            requests: Some(written(cpu.0, memory.0)),
            limits: Some(written(cpu.1, memory.1)),
            ..ResourceRequirements::default()
        }
    }
}

/// Formats an amount as the API server does: in the larger unit if that is exact.
fn text(amount: f64, step: f64, [small, large]: [&str; 2]) -> String {
    if amount % step == 0.0 {
        format!("{}{large}", amount / step)
    } else {
        format!("{amount}{small}")
    }
}

/// The bounds of one resource, in millicores or MiB.
#[derive(Debug, Clone, Copy)]
struct Bounds {
    min: f64,
    max: f64,
    /// The largest limit, as a multiple of the request.
    ratio: f64,
    /// The unused part of the quotas.
    free_requests: f64,
    free_limits: f64,
}

impl Default for Bounds {
    fn default() -> Self {
        Self {
            min: 0.0,
            max: f64::INFINITY,
            ratio: f64::INFINITY,
            free_requests: f64::INFINITY,
            free_limits: f64::INFINITY,
        }
    }
}

impl Bounds {
    fn new(resource: &str, unit: f64, ranges: &[LimitRange], quotas: &[ResourceQuota]) -> Self {
        let mut bounds = Self::default();
        let items = ranges.iter().flat_map(|range| &range.spec);
        for item in items.flat_map(|spec| &spec.limits) {
            bounds.narrow(item, resource, unit);
        }
        let free = |name: &str| {
            let free = quotas.iter().filter_map(|quota| free(quota, name));
            free.fold(f64::INFINITY, f64::min) / unit
        };
        bounds.free_requests = free(resource).min(free(&format!("requests.{resource}")));
        bounds.free_limits = free(&format!("limits.{resource}"));
        bounds
    }

    fn narrow(&mut self, item: &LimitRangeItem, resource: &str, unit: f64) {
        let share = match item.type_.as_str() {
            "Container" => 1.0,
            // The other half is for injected containers.
            "Pod" => 0.5,
            _ => return,
        };
        // Rounding to a millionth removes the error of the division.
        let in_units = |amount: f64| (amount / unit * 1e6).round() / 1e6;
        if let Some(min) = amount(item.min.as_ref(), resource) {
            self.min = self.min.max(in_units(min).ceil());
        }
        if let Some(max) = amount(item.max.as_ref(), resource) {
            self.max = self.max.min((in_units(max) * share).floor());
        }
        if let Some(ratio) = amount(item.max_limit_request_ratio.as_ref(), resource) {
            self.ratio = self.ratio.min(ratio.max(1.0));
        }
    }

    /// The request and the limit. A Job takes at most half of the free quota, so that an etcd pod or a sidecar still fits. It
    /// halves its limit to get there, so that small changes of the quota's usage do not change a CronJob.
    fn fit(&self, wanted: Wanted) -> (f64, f64) {
        let least = wanted.request.max(self.min);
        let request = |limit: f64| least.max((limit / self.ratio).ceil()).min(limit);
        let most = (wanted.reserve.max(least) * self.ratio).floor();
        let mut limit = wanted.limit.min(most).min(self.max).max(self.min);
        let floor = wanted.floor.max(self.min);
        // Halving does not lower a request that is already at its minimum.
        let requests_too_much = |limit| request(limit) > least.max(self.free_requests / 2.0);
        while limit > floor && (limit > self.free_limits / 2.0 || requests_too_much(limit)) {
            limit = (limit / 2.0).floor().max(floor);
        }
        (request(limit), limit)
    }
}

/// What a quota has left of a resource; none if it does not limit that resource for every pod of a Job.
fn free(quota: &ResourceQuota, resource: &str) -> Option<f64> {
    let spec = quota.spec.as_ref()?;
    let mut scopes = spec.scopes.iter().flatten();
    if spec.scope_selector.is_some() || !scopes.all(|scope| SCOPES.contains(&scope.as_str())) {
        return None;
    }
    let used = quota.status.as_ref().and_then(|status| status.used.as_ref());
    Some(amount(spec.hard.as_ref(), resource)? - amount(used, resource).unwrap_or_default())
}

/// A quantity in the API server's canonical form, in cores or bytes.
fn amount(amounts: Option<&BTreeMap<String, Quantity>>, resource: &str) -> Option<f64> {
    let text = &amounts?.get(resource)?.0;
    match text.strip_suffix('m') {
        Some(thousandths) => Some(thousandths.parse::<f64>().ok()? / 1000.0),
        None => text.parse().ok().or_else(|| muster_api::quantity(text)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// The CPU request and limit, then those of memory.
    fn fitted(limits: Value, quota: Value, verifies: bool) -> String {
        let range = serde_json::from_value(json!({ "spec": { "limits": limits } })).unwrap();
        let bounds = ResourceBounds::new(&[range], &[serde_json::from_value(quota).unwrap()]);
        let found = json!(bounds.defaults(if verifies { Load::Verify } else { Load::Stream }));
        let both = |resource: &str| ["requests", "limits"].map(|part| found[part][resource].as_str().unwrap());
        [both("cpu"), both("memory")].concat().join(" ")
    }

    #[test]
    fn the_defaults_stay_where_nothing_bounds_them() {
        let storage = json!([{ "type": "PersistentVolumeClaim", "max": { "storage": "1Gi" } }]);
        assert_eq!(fitted(storage, json!({}), false), "10m 2 64Mi 256Mi");
        assert_eq!(fitted(json!([]), json!({}), true), "10m 2 64Mi 4Gi");
    }

    #[test]
    fn the_use_of_a_quota_does_not_change_an_archiver() {
        let hard = json!({ "limits.cpu": "1", "limits.memory": "256Mi", "memory": "96Mi" });
        let full = serde_json::from_value(json!({ "spec": { "hard": hard }, "status": { "used": hard } })).unwrap();
        let unbounded = ResourceBounds::default().defaults(Load::Archive);
        assert_eq!(ResourceBounds::new(&[], &[full]).defaults(Load::Archive), unbounded);
    }

    #[test]
    fn the_defaults_fit_a_limit_range() {
        for (mut item, expected) in [
            (
                json!({ "max": { "cpu": "700m", "memory": "1G" } }),
                "10m 700m 64Mi 953Mi",
            ),
            (json!({ "max": { "cpu": "5m", "memory": "48Mi" } }), "5m 5m 48Mi 48Mi"),
            (json!({ "min": { "cpu": "3", "memory": "100Mi" } }), "3 3 100Mi 4Gi"),
            (
                json!({ "maxLimitRequestRatio": { "cpu": "4", "memory": "1500m" } }),
                "100m 400m 1Gi 1536Mi",
            ),
            (
                json!({ "max": { "memory": "1Gi" }, "maxLimitRequestRatio": { "cpu": "1", "memory": "3" } }),
                "100m 100m 342Mi 1Gi",
            ),
            (
                json!({ "default": { "cpu": "5m", "memory": "32Mi" } }),
                "10m 2 64Mi 4Gi",
            ),
        ] {
            item["type"] = json!("Container");
            assert_eq!(fitted(json!([item]), json!({}), true), expected, "{item}");
        }
        let pod = json!([{ "type": "Pod", "max": { "cpu": "1", "memory": "1Gi" } }]);
        assert_eq!(fitted(pod, json!({}), true), "10m 500m 64Mi 512Mi");
    }

    #[test]
    fn the_defaults_take_at_most_half_of_what_a_quota_has_left() {
        let mut quota = json!({
            "spec": { "hard": { "limits.cpu": "4", "limits.memory": "8Gi" } },
            "status": { "used": { "limits.cpu": "3300m", "limits.memory": "5Gi" } },
        });
        assert_eq!(fitted(json!([]), quota.clone(), true), "10m 250m 64Mi 1Gi");
        quota["status"]["used"] = quota["spec"]["hard"].clone();
        assert_eq!(fitted(json!([]), quota.clone(), true), "10m 50m 64Mi 64Mi");
        quota["spec"]["scopes"] = json!(["Terminating"]);
        assert_eq!(fitted(json!([]), quota, true), "10m 2 64Mi 4Gi");
        let ratio = json!([{ "type": "Container", "maxLimitRequestRatio": { "memory": "2" } }]);
        let requests = json!({ "spec": { "hard": { "requests.memory": "600Mi", "cpu": "15m" } } });
        assert_eq!(fitted(ratio, requests, true), "10m 2 256Mi 512Mi");
    }
}
