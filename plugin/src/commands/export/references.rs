//! Finds the objects that a spec refers to. Pure.

use std::collections::BTreeMap;

use serde_json::Value;

/// Fields whose keys users choose.
const MAPS: [&str; 7] = [
    "annotations",
    "keys",
    "labels",
    "matchLabels",
    "nodeSelector",
    "settings",
    "volumeAttributes",
];

/// The kinds that a spec can refer to, in the order in which a rebuild creates them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Secret,
    ConfigMap,
    ServiceAccount,
    Issuer,
    /// It comes after its Secret, or cert-manager would make a new key.
    Certificate,
    /// A PVC. It is not saved.
    Claim,
    /// A ClusterIssuer, or an issuer of another project than cert-manager. It is not saved.
    OtherIssuer,
}

impl Kind {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Secret => "Secret",
            Self::ConfigMap => "ConfigMap",
            Self::ServiceAccount => "ServiceAccount",
            Self::Issuer => "Issuer",
            Self::Certificate => "Certificate",
            Self::Claim => "PVC",
            Self::OtherIssuer => "issuer",
        }
    }
}

/// Whether the cluster works without an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    Optional,
    Required,
}

/// Objects by kind and name.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct References(pub(super) BTreeMap<(Kind, String), Need>);

impl References {
    pub(super) fn add(&mut self, kind: Kind, name: &str, need: Need) {
        // Kubernetes creates these in every namespace.
        let is_everywhere =
            [(Kind::ServiceAccount, "default"), (Kind::ConfigMap, "kube-root-ca.crt")].contains(&(kind, name));
        if !name.is_empty() && !is_everywhere {
            let known = self.0.entry((kind, name.to_owned())).or_insert(need);
            *known = need.max(*known);
        }
    }

    /// Adds what an object of Muster, Kubernetes or cert-manager refers to, at any depth.
    pub(super) fn add_from(&mut self, value: &Value) {
        for item in value.as_array().into_iter().flatten() {
            self.add_from(item);
        }
        for (field, inner) in value.as_object().into_iter().flatten() {
            if !MAPS.contains(&field.as_str()) {
                self.add_field(value, field, inner);
                self.add_from(inner);
            }
        }
    }

    fn add_field(&mut self, parent: &Value, field: &str, value: &Value) {
        let is_optional = parent["optional"] == true || value["optional"] == true;
        let need = if is_optional { Need::Optional } else { Need::Required };
        let name = text(&value["name"]);
        match field {
            "secretName" => self.add(Kind::Secret, text(value), need),
            "secretNames" => {
                for (_, name) in value.as_object().into_iter().flatten() {
                    self.add(Kind::Secret, text(name), need);
                }
            }
            "imagePullSecrets" => {
                for entry in value.as_array().into_iter().flatten() {
                    self.add(Kind::Secret, text(&entry["name"]), Need::Optional);
                }
            }
            "secret" | "secretRef" | "secretKeyRef" | "passwordFrom" | "rootPasswordFrom" => {
                self.add(Kind::Secret, name, need)
            }
            _ if field.ends_with("SecretRef") => self.add(Kind::Secret, name, need),
            "configMap" | "configMapRef" | "configMapKeyRef" => self.add(Kind::ConfigMap, name, need),
            "serviceAccountName" => self.add(Kind::ServiceAccount, text(value), need),
            "serviceAccountRef" => self.add(Kind::ServiceAccount, name, need),
            "claimName" => self.add(Kind::Claim, text(value), need),
            "issuerRef" => {
                let is_issuer = ["", "Issuer"].contains(&text(&value["kind"]));
                if is_issuer && ["", "cert-manager.io"].contains(&text(&value["group"])) {
                    self.add(Kind::Issuer, name, need);
                } else {
                    self.add(Kind::OtherIssuer, &format!("{} {name}", text(&value["kind"])), need);
                }
            }
            _ => {}
        }
    }
}

/// A string, or an empty one.
pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
