//! Builders for the parts of a pod spec that etcd pods, backup Jobs and the operator's Deployment share.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    Capabilities, ContainerPort, EmptyDirVolumeSource, EnvVar, EnvVarSource, HTTPGetAction, KeyToPath,
    ObjectFieldSelector, PodSecurityContext, Probe, SeccompProfile, SecurityContext, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use crate::k8s::platform::Users;

/// The UID and GID of every process, unless the platform assigns them.
pub(crate) const USER: i64 = 65532;

/// The security context of a non-root pod. The etcd image runs as root by default, so the pod sets a UID unless the
/// platform assigns one.
pub fn unprivileged(users: Users) -> PodSecurityContext {
    let user = match users {
        Users::OfPod => Some(USER),
        Users::OfPlatform => None,
    };
    PodSecurityContext {
        run_as_non_root: Some(true),
        run_as_user: user,
        run_as_group: user,
        fs_group: user,
        fs_group_change_policy: Some("OnRootMismatch".into()),
        seccomp_profile: Some(SeccompProfile {
            type_: "RuntimeDefault".into(),
            ..SeccompProfile::default()
        }),
        ..PodSecurityContext::default()
    }
}

/// A container security context with no capabilities, no privilege escalation and a read-only root file system.
pub fn confined() -> SecurityContext {
    SecurityContext {
        allow_privilege_escalation: Some(false),
        read_only_root_filesystem: Some(true),
        capabilities: Some(Capabilities {
            drop: Some(vec!["ALL".into()]),
            add: None,
        }),
        ..SecurityContext::default()
    }
}

/// CPU and memory quantities for resource requests or limits.
pub fn quantities(cpu: &str, memory: &str) -> BTreeMap<String, Quantity> {
    [("cpu", cpu), ("memory", memory)]
        .map(|(resource, quantity)| (resource.to_owned(), Quantity(quantity.to_owned())))
        .into()
}

/// A named port of a container.
pub fn port(name: &str, number: u16) -> ContainerPort {
    ContainerPort {
        name: Some(name.into()),
        container_port: number.into(),
        ..ContainerPort::default()
    }
}

/// An HTTP probe. `period` and `timeout` are in seconds.
pub fn probe(path: &str, port: u16, period: i32, timeout: i32, failures: i32) -> Probe {
    Probe {
        http_get: Some(HTTPGetAction {
            path: Some(path.into()),
            port: IntOrString::Int(port.into()),
            ..HTTPGetAction::default()
        }),
        period_seconds: Some(period),
        timeout_seconds: Some(timeout),
        failure_threshold: Some(failures),
        ..Probe::default()
    }
}

pub(crate) fn mount(name: &str, path: &str, read_only: Option<bool>) -> VolumeMount {
    VolumeMount {
        name: name.into(),
        mount_path: path.into(),
        read_only,
        ..VolumeMount::default()
    }
}

pub(crate) fn empty_dir(name: &str, size_limit: Option<String>) -> Volume {
    Volume {
        name: name.into(),
        empty_dir: Some(EmptyDirVolumeSource {
            size_limit: size_limit.map(Quantity),
            medium: None,
        }),
        ..Volume::default()
    }
}

/// A key of a Secret or a ConfigMap, and its path in a volume.
pub(crate) fn file(key: &str, path: &str) -> KeyToPath {
    KeyToPath {
        key: key.into(),
        path: path.into(),
        mode: None,
    }
}

/// An environment variable with a literal value.
pub fn value(name: &str, value: &str) -> EnvVar {
    EnvVar {
        name: name.into(),
        value: Some(value.into()),
        value_from: None,
    }
}

/// An environment variable that the downward API sets from a field of the pod.
pub(crate) fn field(name: &str, path: &str) -> EnvVar {
    downward(name, field_selector(path))
}

/// The same for any selector of a field.
pub fn downward(name: &str, selector: ObjectFieldSelector) -> EnvVar {
    let source = EnvVarSource {
        field_ref: Some(selector),
        ..EnvVarSource::default()
    };
    EnvVar {
        name: name.into(),
        value: None,
        value_from: Some(source),
    }
}

pub(crate) fn field_selector(path: &str) -> ObjectFieldSelector {
    ObjectFieldSelector {
        field_path: path.into(),
        api_version: Some("v1".into()),
    }
}

/// The variable with which each of Muster's programs logs JSON, if that is wanted.
pub(crate) fn json_logs(is_wanted: bool) -> Option<EnvVar> {
    is_wanted.then(|| value("MUSTER_LOG_FORMAT", "json"))
}
