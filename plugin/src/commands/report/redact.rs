//! The removal of secrets from objects and texts.
//!
//! In objects a text stays only if its place is on a list: names, placement, sizes, images, and what Kubernetes, etcd and
//! Muster write themselves. Everything else becomes [`REMOVED`], and is remembered. Then each text of the report is searched
//! for what was remembered, as an error or a log may quote it. Secrets are read for that alone: their values are searched for,
//! and never written.

use std::collections::BTreeSet;

use aho_corasick::{AhoCorasick, MatchKind};
use anyhow::Result;
use muster_api::birth::key;
use serde_json::{Map, Value};

/// The mark in the place of a text.
pub(super) const REMOVED: &str = "(removed)";
/// Letters from which on a text is searched for: "true" and "1" are everywhere.
const SHORTEST: usize = 6;

/// Keys whose whole content is written by Kubernetes, etcd or Muster, or is there to be seen and compared.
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

/// Keys of single texts that stay.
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

/// Variables of Muster in the pods. A user cannot set them.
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

/// Annotations that tools write, without words of a person.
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

/// The texts that were removed, to be searched for in all others.
#[derive(Debug, Default)]
pub(super) struct Redaction {
    known: BTreeSet<String>,
}

impl Redaction {
    /// Remembers a text that must be nowhere, and each of its lines: a log has one at a time.
    pub(super) fn remember(&mut self, text: &str) {
        let lines = text.lines().map(str::trim).chain([text.trim()]);
        let long = lines.filter(|line| line.chars().count() >= SHORTEST);
        self.known.extend(long.map(str::to_owned));
    }

    /// Removes from an object what nobody needs to see.
    pub(super) fn object(&mut self, object: &mut Value) {
        self.clean("", object);
    }

    fn clean(&mut self, key: &str, value: &mut Value) {
        match value {
            _ if OPEN.contains(&key) => self.last_words(value),
            Value::Object(fields) if key == "annotations" => self.strings(fields, ANNOTATIONS),
            Value::Object(fields) if key == "data" => self.strings(fields, key::KNOWN),
            Value::Object(fields) => {
                // The fields' names, and some of their keys, are those of the user's.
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

    /// Removes what containers have said at their end: it is in the status, and a user's program may say anything.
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

    /// Removes the texts of a map whose keys are free, but for those that are known.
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

    /// A flag of etcd with its value if that is a number, a duration or a switch.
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

    /// Removes from a text what was removed elsewhere, and the variables that etcd lists at its start.
    ///
    /// # Errors
    /// There is too much to search for.
    pub(super) fn text(&self, text: &str) -> Result<String> {
        let lines = text.lines().map(|line| match line.contains("environment variable") {
            true => REMOVED,
            false => line,
        });
        let clean: String = lines.flat_map(|line| [line, "\n"]).collect();
        // A log quotes as JSON does.
        let quoted = self.known.iter().map(|text| Value::from(text.as_str()).to_string());
        let forms: BTreeSet<_> = quoted.map(|text| text[1..text.len() - 1].to_owned()).collect();
        let forms: Vec<_> = forms.union(&self.known).collect();
        // One may be a part of another.
        let search = AhoCorasick::builder()
            .match_kind(MatchKind::LeftmostLongest)
            .build(&forms)?;
        Ok(search.replace_all(&clean, &vec![REMOVED; forms.len()]))
    }
}

#[cfg(test)]
mod tests;
