//! Chooses the proxy for the API server as kubectl does (Go's `httpproxy`).
//!
//! kube's own choice lets `NO_PROXY` override the kubeconfig, matches no subdomains, and fails on an empty entry.

use std::net::IpAddr;

use hyper::Uri;
use ipnet::IpNet;

/// The URL of the proxy for `server`: the one that the kubeconfig has `configured`, or else the one in the environment's `variable`s.
pub(crate) fn choose(
    server: &Uri,
    configured: Option<&str>,
    variable: impl Fn(&str) -> Option<String>,
) -> Option<String> {
    if let Some(proxy) = configured.filter(|proxy| !proxy.is_empty()) {
        return Some(proxy.to_owned());
    }
    let either_case = |name: &str| {
        let mut values = [name.to_uppercase(), name.to_owned()]
            .into_iter()
            .filter_map(|name| variable(&name));
        values.find(|value| !value.is_empty())
    };
    let scheme = server.scheme_str().unwrap_or("https");
    let proxy = either_case(&format!("{scheme}_proxy"))?;
    let host = server.host()?.trim_matches(['[', ']']).to_lowercase();
    let port = server.port_u16().unwrap_or(if scheme == "http" { 80 } else { 443 });
    let is_local = host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
    let excluded = either_case("no_proxy").unwrap_or_default().to_lowercase();
    if is_local || excluded.split(',').any(|entry| excludes(entry.trim(), &host, port)) {
        return None;
    }
    Some(if proxy.contains("://") {
        proxy
    } else {
        format!("http://{proxy}")
    })
}

/// Whether an entry of `NO_PROXY` matches. A domain matches itself and its subdomains, or only those if it begins with `.` or `*.`.
fn excludes(entry: &str, host: &str, port: u16) -> bool {
    let without_port = entry.strip_suffix(&format!(":{port}")).unwrap_or(entry);
    let name = without_port.trim_matches(['[', ']']);
    if entry == "*" {
        true
    } else if let Ok(address) = host.parse::<IpAddr>() {
        name.parse() == Ok(address) || entry.parse().is_ok_and(|network: IpNet| network.contains(&address))
    } else if let Some(domain) = name.strip_prefix("*.").or(name.strip_prefix('.')) {
        host.ends_with(&format!(".{domain}"))
    } else {
        !name.is_empty() && (host == name || host.ends_with(&format!(".{name}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(server: &str, configured: Option<&str>, variables: &[(&str, &str)]) -> Option<String> {
        let variable = |name: &str| {
            variables
                .iter()
                .find(|(known, _)| *known == name)
                .map(|(_, value)| (*value).to_owned())
        };
        choose(&server.parse().unwrap(), configured, variable)
    }

    #[test]
    fn no_proxy_excludes_what_it_does_for_kubectl() {
        for (server, no_proxy, is_direct) in [
            ("https://api.corp.test:6443", "", false),
            ("https://api.corp.test:6443", "other.test,", false),
            ("https://api.corp.test:6443", ",, API.corp.test ,", true),
            ("https://api.corp.test:6443", "corp.test", true),
            ("https://api.corp.test:6443", "orp.test", false),
            ("https://api.corp.test:6443", "*.corp.test", true),
            ("https://corp.test", ".corp.test", false),
            ("https://api.corp.test:6443", "corp.test:6443", true),
            ("https://api.corp.test:6443", "corp.test:443", false),
            ("https://api.corp.test", "corp.test:443", true),
            ("https://api.corp.test", "not a host,*", true),
            ("https://192.0.2.5:6443", "192.0.2.0/24", true),
            ("https://192.0.2.5:6443", "192.0.2.5:6443", true),
            ("https://192.0.2.5:6443", "2.5,192.0.3.0/24", false),
            ("https://[2001:db8::1]:6443", "2001:db8:0::1", true),
            ("https://[2001:db8::1]:6443", "[2001:db8::1]:6443", true),
            ("https://127.0.0.2:6443", "", true),
            ("https://localhost:6443", "", true),
        ] {
            let proxy = chosen(server, None, &[("https_proxy", "proxy:3128"), ("NO_PROXY", no_proxy)]);
            let expected = (!is_direct).then_some("http://proxy:3128");
            assert_eq!(proxy.as_deref(), expected, "{server} with {no_proxy}");
        }
    }

    #[test]
    fn the_kubeconfig_goes_first_and_the_scheme_chooses_the_variable() {
        let variables = [
            ("HTTPS_PROXY", "http://secure"),
            ("HTTP_PROXY", "http://plain"),
            ("no_proxy", "a.test"),
        ];
        let proxy = |server, configured| chosen(server, configured, &variables).unwrap();
        assert_eq!(proxy("https://a.test", Some("socks5://own")), "socks5://own");
        assert_eq!(proxy("https://b.test", Some("")), "http://secure");
        assert_eq!(proxy("http://b.test", None), "http://plain");
    }
}
