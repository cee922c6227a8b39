//! The settings of a bucket, from the environment and from the Secret, which takes precedence.

use std::collections::BTreeMap;
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

use muster_api::crd::backup::store::AGE_IDENTITY;
use muster_api::values::duration;

use crate::error::BackupError;

/// The file with further CA certificates.
pub(super) const AUTHORITIES: &str = "ca.crt";
/// The suffixes of settings with which a writer of the Secret could make this program read other Secrets and send them
/// elsewhere. They are matched against `object_store`'s canonical names, because a setting has several aliases, in
/// either case.
const ELSEWHERE: [&str; 10] = [
    "_file",
    "_uri",
    "_sts",
    "_authority_host",
    "_metadata_endpoint",
    "_msi_endpoint",
    "_token_service_url",
    "_service_account",
    "_application_credentials",
    "_use_azure_cli",
];
/// The variables that all programs take a proxy from.
const PROXIES: [&str; 4] = ["https_proxy", "http_proxy", "all_proxy", "no_proxy"];
/// Settings whose values have several lines.
const DOCUMENTS: [&str; 2] = ["google_service_account_key", "proxy_ca_certificate"];
/// Settings that name the store's address.
pub(super) const ENDPOINTS: [&str; 4] = [
    "aws_endpoint_url_s3",
    "aws_endpoint",
    "azure_storage_endpoint",
    "google_base_url",
];
/// Settings without which the pod's own identity is used.
const IDENTITIES: [&str; 4] = [
    "aws_access_key_id",
    "aws_secret_access_key",
    "azure_storage_account_key",
    "google_service_account_key",
];
/// The suffixes of the variables by which a cloud gives a pod its identity.
const WORKLOAD_IDENTITIES: [&str; 3] = ["_token_file", "_uri", "_application_credentials"];

/// One setting. It has no `Debug`, as the value may be secret.
#[derive(Clone)]
pub(super) struct Setting {
    /// The name as it was written.
    pub(super) name: String,
    pub(super) value: String,
    pub(super) in_secret: bool,
}

/// The settings, by `object_store`'s canonical name. Code that handles a setting removes it, and the builder gets the
/// rest.
pub(super) struct StoreSettings(BTreeMap<String, Setting>);

impl Setting {
    /// The error for an invalid value. It does not quote the value.
    pub(super) fn invalid(&self, why: impl std::fmt::Display) -> BackupError {
        BackupError::setting(format!("the store setting {} {why}", self.name))
    }

    /// The value as a boolean, in the spellings of `object_store`.
    pub(super) fn flag(&self) -> Result<bool, BackupError> {
        match self.value.to_ascii_lowercase().as_str() {
            "1" | "true" | "on" | "yes" | "y" => Ok(true),
            "0" | "false" | "off" | "no" | "n" => Ok(false),
            _ => Err(self.invalid("must be true or false")),
        }
    }

    pub(super) fn duration(&self) -> Result<Duration, BackupError> {
        duration::parse_typed(&self.value).ok_or_else(|| self.invalid("must be a duration, such as 30s"))
    }

    pub(super) fn number<T: FromStr>(&self) -> Result<T, BackupError> {
        self.value.parse().map_err(|_| self.invalid("must be a whole number"))
    }
}

impl StoreSettings {
    /// Reads the settings that `Key` knows, from the variables that are `wanted` and from the Secret in `folder`.
    /// `credentials` names the keys that the store's Secret usually has.
    ///
    /// # Errors
    /// The folder cannot be read, a setting cannot work, or the Secret has only misnamed keys.
    pub(super) fn read<Key: FromStr + AsRef<str>>(
        wanted: impl Fn(&str) -> bool,
        folder: Option<&Path>,
        credentials: &str,
    ) -> Result<Self, BackupError> {
        let variables = std::env::vars_os()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
            .filter(|(name, _)| wanted(name) || PROXIES.contains(&name.to_ascii_lowercase().as_str()));
        let mut settings = Self(BTreeMap::new());
        settings.add::<Key>(variables.collect(), false)?;
        let secret = folder.map(files).transpose()?.unwrap_or_default();
        // cert-manager's Secret for ca.crt also has a certificate and its key.
        let names = secret.iter().map(|(name, _)| name.clone());
        let names: Vec<_> = names.filter(|name| !name.starts_with("tls.")).collect();
        settings.add::<Key>(secret, true)?;
        if !names.is_empty() && !settings.may_have_credentials() {
            return Err(BackupError::setting(format!(
                "the store's Secret has no setting that this store knows, and {} would be ignored: give it the keys {credentials}, \
                 or remove those others to use the pod's identity",
                names.join(", ")
            )));
        }
        for (key, setting) in &settings.0 {
            let key = key.as_str();
            if setting.value.is_empty() && (ENDPOINTS.contains(&key) || IDENTITIES.contains(&key)) {
                return Err(setting.invalid("is empty: give it a value, or remove it to use the provider's default"));
            }
            if setting.value.contains(char::is_control) && !DOCUMENTS.contains(&key) {
                return Err(setting.invalid("contains a line break or a control character: put it on one line"));
            }
        }
        settings.0.retain(|_, setting| !setting.value.is_empty());
        Ok(settings)
    }

    /// Whether any setting is from the Secret, or the environment has credentials or a workload identity.
    fn may_have_credentials(&self) -> bool {
        self.0.iter().any(|(key, setting)| {
            let is_identity =
                IDENTITIES.contains(&key.as_str()) || WORKLOAD_IDENTITIES.iter().any(|end| key.ends_with(end));
            setting.in_secret || is_identity
        })
    }

    fn add<Key: FromStr + AsRef<str>>(
        &mut self,
        source: Vec<(String, String)>,
        in_secret: bool,
    ) -> Result<(), BackupError> {
        for (name, value) in source {
            let lower = name.to_ascii_lowercase();
            // Editors and `echo` end a value with a line break, and some editors begin it with a byte order mark.
            let value = value.trim_start_matches('\u{feff}').trim().to_owned();
            let setting = Setting { name, value, in_secret };
            let key = match lower.parse::<Key>() {
                Ok(key) if in_secret && ELSEWHERE.iter().any(|end| key.as_ref().ends_with(end)) => {
                    return Err(setting.invalid(
                        "redirects credentials to or from another file or address, which only the pod's environment may do: remove it from the Secret",
                    ));
                }
                Ok(key) => key.as_ref().to_owned(),
                Err(_) if PROXIES.contains(&lower.as_str()) => {
                    // As in Go, the upper-case variable wins unless it is empty.
                    let rank = |it: &Setting| (it.in_secret, !it.value.is_empty(), it.name != lower);
                    if self.0.get(&lower).is_some_and(|other| rank(other) > rank(&setting)) {
                        continue;
                    }
                    lower
                }
                Err(_) => {
                    if in_secret {
                        tracing::warn!("ignoring {}: not a valid setting for this store", setting.name);
                    }
                    continue;
                }
            };
            self.0.insert(key, setting);
        }
        Ok(())
    }

    pub(super) fn get(&self, key: &str) -> Option<&Setting> {
        self.0.get(key)
    }

    pub(super) fn get_mut(&mut self, key: &str) -> Option<&mut Setting> {
        self.0.get_mut(key)
    }

    pub(super) fn take(&mut self, key: &str) -> Option<Setting> {
        self.0.remove(key)
    }

    /// Removes a boolean setting and returns it.
    pub(super) fn take_flag(&mut self, key: &str) -> Result<Option<bool>, BackupError> {
        self.take(key).map(|setting| setting.flag()).transpose()
    }

    /// The settings that are left, for a builder.
    pub(super) fn rest<Key: FromStr>(&self) -> impl Iterator<Item = (Key, &Setting)> {
        let parsed = self.0.iter().map(|(key, setting)| (key.parse().ok(), setting));
        parsed.filter_map(|(key, setting)| Some((key?, setting)))
    }
}

/// Reads a mounted Secret: names that begin with a dot are the kubelet's.
fn files(folder: &Path) -> Result<Vec<(String, String)>, BackupError> {
    let read = || {
        let mut files = vec![];
        for file in std::fs::read_dir(folder)? {
            let file = file?;
            let name = file.file_name().to_string_lossy().into_owned();
            if !name.starts_with('.') && ![AUTHORITIES, AGE_IDENTITY].contains(&name.as_str()) {
                files.push((name, std::fs::read_to_string(file.path())?));
            }
        }
        files.sort();
        std::io::Result::Ok(files)
    };
    read().map_err(|error| BackupError::setting(format!("cannot read the settings in {}: {error}", folder.display())))
}
