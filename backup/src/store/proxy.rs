//! The proxy for a store. Connections to etcd and to agents are made elsewhere, and never use a proxy.

use std::net::SocketAddr;

use reqwest::{NoProxy, Proxy};
use url::Url;

use super::settings::{Setting, StoreSettings};
use crate::error::BackupError;

/// Removes the proxy settings, and returns the proxies that they name for `https://` and for `http://`.
///
/// # Errors
/// A setting is not an HTTP proxy.
pub(super) fn take(settings: &mut StoreSettings) -> Result<Vec<Proxy>, BackupError> {
    let [all, https, http, own] = ["all_proxy", "https_proxy", "http_proxy", "proxy_url"].map(|key| settings.take(key));
    // Desktops set a SOCKS proxy there beside the others.
    let is_alone = https.is_none() && http.is_none();
    let all = all.filter(|all| is_alone || address(all).is_ok());
    let lists = ["no_proxy", "proxy_excludes"].map(|key| settings.take(key));
    let entries = lists.iter().flatten().flat_map(|list| list.value.split([',', ' ']));
    let excluded = NoProxy::from_string(&entries.map(exclusion).collect::<Vec<_>>().join(","));
    let mut proxies = vec![];
    for (setting, make) in [(https, Proxy::https as fn(Url) -> _), (http, Proxy::http)] {
        // In a tie, the last one wins.
        let named = [&all, &setting, &own].into_iter().flatten();
        if let Some(setting) = named.max_by_key(|setting| setting.in_secret) {
            let proxy = make(address(setting)?).map_err(|_| no_proxy_url(setting))?;
            proxies.push(proxy.no_proxy(excluded.clone()));
        }
    }
    Ok(proxies)
}

fn address(setting: &Setting) -> Result<Url, BackupError> {
    let scheme = if setting.value.contains("://") { "" } else { "http://" };
    let url = Url::parse(&format!("{scheme}{}", setting.value)).ok();
    url.filter(|url| ["http", "https"].contains(&url.scheme()))
        .ok_or_else(|| no_proxy_url(setting))
}

fn no_proxy_url(setting: &Setting) -> BackupError {
    setting.invalid(
        "must be the URL of an HTTP proxy, such as http://proxy.example.com:3128; percent-encode special characters in a password",
    )
}

/// Converts an entry of `NO_PROXY` for `reqwest`, which supports no ports, no `*.`, and no `*` for IP addresses.
fn exclusion(entry: &str) -> String {
    if entry == "*" {
        return "*,0.0.0.0/0,::/0".to_owned();
    }
    if let Ok(address) = entry.parse::<SocketAddr>() {
        return address.ip().to_string();
    }
    let host = entry.split_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
    let host = host.map_or(entry, |(host, _)| host);
    host.trim_start_matches(['*', '[']).trim_end_matches(']').to_owned()
}
