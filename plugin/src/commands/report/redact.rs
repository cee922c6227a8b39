//! Redacts secrets from objects and text.
//!
//! A string in an object is kept only if its field is on an allowlist: names, placement, sizes, images, and what
//! Kubernetes, etcd and Muster write themselves. Every other string is replaced with [`REMOVED`] and remembered.
//! Remembered strings are then redacted from every file of the report, because an error or a log may quote them.
//! Secrets are read only for this purpose: their values are searched for, and never written.

use std::collections::BTreeSet;

use aho_corasick::{AhoCorasick, MatchKind};
use anyhow::Result;
use muster_api::protocol::birth::key;
use serde_json::{Map, Value};

/// The placeholder for a redacted string.
pub(super) const REMOVED: &str = "(removed)";
/// Minimum length, in characters, of a string to search for. Short ones such as "true" and "1" occur everywhere.
const SHORTEST: usize = 6;

/// Keys whose entire content is kept: Kubernetes, etcd or Muster writes it, or it is public and used for matching.
const OPEN: &[&str] = &[
    "status",
    "labels",
    "matchLabels",
    "nodeSelector",
    "selector",
    "resources",
    "ownerReferences",
    "endpoints",
    "ports",
    "accessModes",
    "matchExpressions",
    "matchFields",
];

/// Keys whose string values are kept.
const KEPT: &[&str] = &[
    "apiVersion",
    "kind",
    "name",
    "namespace",
    "uid",
    "resourceVersion",
    "creationTimestamp",
    "deletionTimestamp",
    "generateName",
    "version",
    "image",
    "imagePullPolicy",
    "size",
    "sizeLimit",
    "mode",
    "after",
    "interval",
    "plaintextClients",
    "statefulSetScalePolicy",
    "whenDeleted",
    "retention",
    "holdRotation",
    "trust",
    "whenScaled",
    "storageClassName",
    "volumeName",
    "volumeMode",
    "update",
    "updateStrategy",
    "logLevel",
    "logFormat",
    "policy",
    "clusterDomain",
    "certificateDuration",
    "authentication",
    "access",
    "nodeName",
    "schedulerName",
    "priorityClassName",
    "runtimeClassName",
    "serviceAccountName",
    "restartPolicy",
    "dnsPolicy",
    "mountPath",
    "fieldPath",
    "topologyKey",
    "whenUnsatisfiable",
    "effect",
    "operator",
    "type",
    "addressType",
    "clusterIP",
    "minAvailable",
    "maxUnavailable",
    "podManagementPolicy",
];

/// Environment variables that Muster sets in the pods. Users cannot override them.
const VARIABLES: &[&str] = &[
    "POD_NAME",
    "POD_NAMESPACE",
    "POD_UID",
    "POD_IP",
    "POD_IPS",
    "MUSTER_CLUSTER",
    "MUSTER_ETCD_IMAGE",
    "MUSTER_LOG",
    "MUSTER_DOMAIN",
    "MUSTER_TLS_NAME",
    "MUSTER_TLS_TRUST",
    "MUSTER_TLS_OPTIONAL",
    "ETCDCTL_ENDPOINTS",
    "ETCDCTL_CACERT",
    "ETCDCTL_CERT",
    "ETCDCTL_KEY",
];

/// Annotations that only programs write, and that contain no user-supplied text.
const ANNOTATIONS: &[&str] = &[
    "etcd.etcd.io/applied-replicas",
    "etcd.etcd.io/applied-size",
    "etcd.etcd.io/shrink",
    "etcd.etcd.io/shrink-generation",
    "etcd.etcd.io/confirm-members",
    "etcd.etcd.io/version",
    "etcd.etcd.io/agent-image",
    "etcd.etcd.io/peer-listener",
    "etcd.etcd.io/cluster-id",
    "etcd.etcd.io/auth",
    "etcd.etcd.io/replace",
    "etcd.etcd.io/down-since",
    "etcd.etcd.io/healed",
    "etcd.etcd.io/users",
    "kubectl.kubernetes.io/restartedAt",
    "pv.kubernetes.io/bind-completed",
    "pv.kubernetes.io/bound-by-controller",
    "volume.kubernetes.io/selected-node",
    "volume.kubernetes.io/storage-provisioner",
];

/// The strings redacted so far, which are searched for in all other text.
#[derive(Debug, Default)]
pub(super) struct Redaction {
    known: BTreeSet<String>,
}

impl Redaction {
    /// Remembers a string to redact everywhere, and each of its lines, because a log may quote them separately.
    pub(super) fn remember(&mut self, text: &str) {
        let lines = text.lines().map(str::trim).chain([text.trim()]);
        let long = lines.filter(|line| line.chars().count() >= SHORTEST);
        self.known.extend(long.map(str::to_owned));
    }

    /// Redacts every string of an object that is not on an allowlist.
    pub(super) fn object(&mut self, object: &mut Value) {
        self.clean("", object);
    }

    fn clean(&mut self, key: &str, value: &mut Value) {
        match value {
            _ if OPEN.contains(&key) => self.last_words(value),
            Value::Object(fields) if key == "annotations" => self.strings(fields, ANNOTATIONS),
            Value::Object(fields) if key == "data" => self.strings(fields, key::KNOWN),
            Value::Object(fields) => {
                // Managed fields contain field names and map keys that the user chose.
                fields.remove("managedFields");
                let variable = fields.get("name").and_then(Value::as_str);
                let ours = variable.is_some_and(|name| VARIABLES.contains(&name));
                for (key, value) in fields.iter_mut().filter(|(key, _)| !(ours && *key == "value")) {
                    self.clean(key, value);
                }
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.clean(key, item)),
            Value::String(text) if key == "etcdOptions" => *text = self.option(text),
            Value::String(text) if !KEPT.contains(&key) => self.remove(text),
            _ => {}
        }
    }

    /// Redacts termination messages. They are in the status, but a user's container may write anything there.
    fn last_words(&mut self, value: &mut Value) {
        match value {
            Value::Object(fields) => {
                let ended = fields.contains_key("exitCode");
                for (key, value) in fields.iter_mut() {
                    match value {
                        Value::String(text) if ended && key == "message" => self.remove(text),
                        _ => self.last_words(value),
                    }
                }
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.last_words(item)),
            _ => {}
        }
    }

    /// Redacts the values of a map with arbitrary keys, except under the `known` keys.
    fn strings(&mut self, fields: &mut Map<String, Value>, known: &[&str]) {
        for (_, value) in fields.iter_mut().filter(|(key, _)| !known.contains(&key.as_str())) {
            if let Value::String(text) = value {
                self.remove(text);
            }
        }
    }

    fn remove(&mut self, text: &mut String) {
        self.remember(text);
        REMOVED.clone_into(text);
    }

    /// Redacts the value of an etcd flag, unless it is a number, a duration or a switch.
    fn option(&mut self, option: &str) -> String {
        let (flag, value) = option.split_once('=').unwrap_or((option, "true"));
        if !flag.starts_with("--") {
            self.remember(option);
            return REMOVED.to_owned();
        }
        let plain = value.starts_with(|first: char| first.is_ascii_digit()) && value.len() < 16;
        if plain || ["true", "false", "periodic", "revision"].contains(&value) {
            return option.to_owned();
        }
        self.remember(value);
        format!("{flag}={REMOVED}")
    }

    /// Redacts the remembered strings, and the environment variables that etcd logs at startup.
    ///
    /// # Errors
    /// There are too many strings to search for.
    pub(super) fn text(&self, text: &str) -> Result<String> {
        let lines = text.lines().map(|line| {
            if line.contains("environment variable") {
                REMOVED
            } else {
                line
            }
        });
        let clean: String = lines.flat_map(|line| [line, "\n"]).collect();
        // Logs contain strings in their JSON-escaped form.
        let quoted = self.known.iter().map(|text| Value::from(text.as_str()).to_string());
        let forms: BTreeSet<_> = quoted.map(|text| text[1..text.len() - 1].to_owned()).collect();
        let forms: Vec<_> = forms.union(&self.known).collect();
        // One string may contain another.
        let search = AhoCorasick::builder()
            .match_kind(MatchKind::LeftmostLongest)
            .build(&forms)?;
        Ok(search.replace_all(&clean, &vec![REMOVED; forms.len()]))
    }
}

#[cfg(test)]
mod tests;
