//! Normalizes an endpoint as users write it to the form that `object_store` needs.

use url::Url;

use super::settings::{ENDPOINTS, Setting, StoreSettings};
use crate::error::BackupError;

const VIRTUAL_HOSTED: &str = "aws_virtual_hosted_style_request";

/// Adds a scheme to the endpoint and removes a trailing slash. `https_only` is the setting that forbids plain HTTP, if
/// any.
///
/// # Errors
/// The endpoint is not a URL, or is forbidden.
pub(super) fn complete(settings: &mut StoreSettings, https_only: Option<&Setting>) -> Result<(), BackupError> {
    let Some(endpoint) = key(settings).and_then(|key| settings.get_mut(key)) else {
        return Ok(());
    };
    let url = parse(endpoint)?;
    if let Some(guard) = https_only.filter(|_| url.scheme() == "http") {
        return Err(endpoint.invalid(format_args!(
            "starts with http://, but {0} is false: use an https:// endpoint, or set {0} to true",
            guard.name
        )));
    }
    endpoint.value = url.as_str().trim_end_matches('/').to_owned();
    Ok(())
}

/// Whether the store's own address, once it is complete, starts with `http://`. Google's can also be a field of the account's key.
pub(super) fn is_plain(settings: &StoreSettings) -> bool {
    let of_account = || {
        let account = match settings.get("google_service_account_key") {
            Some(text) => text.value.clone(),
            None => std::fs::read_to_string(&settings.get("google_service_account")?.value).ok()?,
        };
        let account: serde_json::Value = serde_json::from_str(&account).ok()?;
        account["gcs_base_url"].as_str().map(str::to_owned)
    };
    let own = key(settings).and_then(|key| settings.get(key));
    let address = own.map(|endpoint| endpoint.value.clone()).or_else(of_account);
    address.is_some_and(|address| address.starts_with("http://"))
}

/// Puts the bucket into the endpoint of a virtual-hosted store, where `object_store` expects it, unless it is there.
///
/// # Errors
/// The settings make no URL.
pub(super) fn add_bucket(settings: &mut StoreSettings, bucket: &str) -> Result<(), BackupError> {
    let virtual_hosted = settings.get(VIRTUAL_HOSTED).map(Setting::flag).transpose()?;
    let Some(endpoint) = key(settings).and_then(|key| settings.get_mut(key)) else {
        // The region becomes a part of the host.
        let regions = ["aws_region", "aws_default_region"].map(|key| settings.get(key));
        let is_name = |name: &str| name.chars().all(|it| it.is_ascii_alphanumeric() || it == '-');
        return match regions.into_iter().flatten().next() {
            Some(region) if !is_name(&region.value) => Err(region.invalid("must be a code such as eu-central-1")),
            _ => Ok(()),
        };
    };
    let mut url = parse(endpoint)?;
    let host = url.domain().map(str::to_owned);
    let in_host = host.as_ref().is_some_and(|host| {
        host == bucket || host.starts_with(&format!("{bucket}.")) || host.contains(".s3-accesspoint.")
    });
    if virtual_hosted.is_none() && in_host {
        // Only a warning: the bucket `minio` at `minio.storage.svc` is right as it is.
        tracing::warn!(
            "the host of {} starts with the bucket's name: if it is the bucket's own address, set AWS_VIRTUAL_HOSTED_STYLE_REQUEST to true, otherwise to false",
            endpoint.name
        );
    }
    if virtual_hosted != Some(true) || in_host || url.path().ends_with(&format!("/{bucket}")) {
        return Ok(());
    }
    match host {
        Some(host) => url
            .set_host(Some(&format!("{bucket}.{host}")))
            .map_err(|_| endpoint.invalid(format_args!("cannot take the bucket {bucket} into its host")))?,
        // An IP address has no subdomains. AWS's own clients use the path then, too.
        None => url.set_path(&format!("{}/{bucket}", url.path().trim_end_matches('/'))),
    }
    endpoint.value = url.as_str().trim_end_matches('/').to_owned();
    Ok(())
}

/// The key of the endpoint setting that takes precedence.
fn key(settings: &StoreSettings) -> Option<&'static str> {
    ENDPOINTS.into_iter().find(|key| settings.get(key).is_some())
}

fn parse(endpoint: &Setting) -> Result<Url, BackupError> {
    let scheme = if endpoint.value.contains("://") { "" } else { "https://" };
    let url = Url::parse(&format!("{scheme}{}", endpoint.value)).ok();
    // `Url` accepts some characters that an HTTP request does not.
    url.filter(|url| ["http", "https"].contains(&url.scheme()) && url.as_str().parse::<hyper::Uri>().is_ok())
        .ok_or_else(|| endpoint.invalid("must be a URL such as https://storage.example.com:9000"))
}
