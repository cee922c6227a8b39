//! The HTTP clients of a bucket. `object_store` cannot trust CAs that are compiled in, so its client options are applied here.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use object_store::client::{HttpClient, HttpConnector};
use object_store::{ClientConfigKey, ClientOptions};
use reqwest::ClientBuilder;
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use super::settings::{AUTHORITIES, Setting, StoreSettings};
use super::verifier::StoreVerifier;
use super::{endpoint, proxy};
use crate::error::BackupError;

/// Timeout for connecting to a store.
const CONNECT: Duration = Duration::from_secs(10);

/// Provides `object_store` with its clients. The builder must have `allow_http` off: `object_store` then turns it on
/// only for the metadata services of the node and the pod, which distinguishes them from the store.
#[derive(Debug, Clone)]
pub(super) struct StoreConnector {
    /// For the store, and for the public services that issue its tokens.
    store: reqwest::Client,
    /// For metadata services. They speak plain HTTP, and a proxy would answer with its own machine's credentials, or read ours.
    metadata: reqwest::Client,
}

impl HttpConnector for StoreConnector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        let is_metadata = options.get_config_value(&ClientConfigKey::AllowHttp).as_deref() == Some("true");
        let client = if is_metadata { &self.metadata } else { &self.store };
        Ok(HttpClient::new(client.clone()))
    }
}

impl StoreConnector {
    /// Takes all client options out of the settings, and completes the endpoint in them.
    ///
    /// # Errors
    /// An option is invalid or not supported, or forbids the endpoint.
    pub(super) fn new(
        settings: &mut StoreSettings,
        folder: Option<&Path>,
        patience: Duration,
    ) -> Result<Self, BackupError> {
        let allow_http = settings.take("allow_http");
        let is_allowed = allow_http.as_ref().map(Setting::flag).transpose()?;
        let forbids_http = match is_allowed {
            Some(false) => allow_http.as_ref(),
            Some(true) | None => None,
        };
        endpoint::complete(settings, forbids_http)?;
        let emulator = settings
            .get("azure_storage_use_emulator")
            .map(Setting::flag)
            .transpose()?;
        // Otherwise a store could redirect a snapshot to plain HTTP.
        let https_only = !is_allowed.unwrap_or_else(|| emulator == Some(true) || endpoint::is_plain(settings));
        let mut tls = muster_http::crypto::client()
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier(settings, folder)?))
            .with_no_client_auth();
        let plain = |tls| {
            reqwest::Client::builder()
                .tls_backend_preconfigured(tls)
                .no_proxy()
                .user_agent(concat!("muster-backup/", env!("CARGO_PKG_VERSION")))
                .connect_timeout(CONNECT.min(patience))
                .read_timeout(patience)
        };
        let metadata = plain(tls.clone());
        let (http1_only, http2_only) = (settings.take_flag("http1_only")?, settings.take_flag("http2_only")?);
        let mut store = if http2_only == Some(true) {
            tls.alpn_protocols = vec![b"h2".into()];
            plain(tls).http2_prior_knowledge()
        } else {
            if http1_only == Some(false) {
                tls.alpn_protocols = vec![b"h2".into(), b"http/1.1".into()];
            }
            plain(tls)
        };
        for proxy in proxy::take(settings)? {
            store = store.proxy(proxy);
        }
        let keys: Vec<ClientConfigKey> = settings.rest().map(|(key, _)| key).collect();
        // The content type is not a connection option, so `object_store` applies it.
        for key in keys.iter().filter(|key| **key != ClientConfigKey::DefaultContentType) {
            if let Some(setting) = settings.take(key.as_ref()) {
                store = apply(store, *key, &setting)?;
            }
        }
        let build = |client: ClientBuilder| {
            let client = client.build();
            client.map_err(|error| BackupError::setting(format!("cannot create the store client: {error}")))
        };
        let store = build(store.https_only(https_only))?;
        // For Azure's emulator `object_store` turns `allow_http` on as well, and asks no metadata service.
        let metadata = match emulator {
            Some(true) => store.clone(),
            _ => build(metadata)?,
        };
        Ok(Self { store, metadata })
    }
}

/// Applies an option. One that a later `object_store` adds is refused until it has an arm here.
fn apply(client: ClientBuilder, key: ClientConfigKey, setting: &Setting) -> Result<ClientBuilder, BackupError> {
    use ClientConfigKey as Key;
    Ok(match key {
        Key::ConnectTimeout => client.connect_timeout(setting.duration()?),
        Key::ReadTimeout => client.read_timeout(setting.duration()?),
        Key::Timeout => client.timeout(setting.duration()?),
        Key::PoolIdleTimeout => client.pool_idle_timeout(setting.duration()?),
        Key::PoolMaxIdlePerHost => client.pool_max_idle_per_host(setting.number()?),
        Key::UserAgent => client.user_agent(&setting.value),
        Key::Http2KeepAliveInterval => client.http2_keep_alive_interval(setting.duration()?),
        Key::Http2KeepAliveTimeout => client.http2_keep_alive_timeout(setting.duration()?),
        Key::Http2KeepAliveWhileIdle => client.http2_keep_alive_while_idle(setting.flag()?),
        Key::Http2MaxFrameSize => match setting.number::<u32>()? {
            size @ 16_384..=16_777_215 => client.http2_max_frame_size(size),
            _ => return Err(setting.invalid("must be between 16384 and 16777215")),
        },
        Key::AllowInvalidCertificates | Key::RandomizeAddresses if !setting.flag()? => client,
        // Secrets with these options work as long as the store's certificate is valid, and must keep working.
        Key::AllowInvalidCertificates | Key::RandomizeAddresses => {
            tracing::warn!("ignoring the store setting {}: it is not supported", setting.name);
            client
        }
        _ => return Err(setting.invalid("is not supported: remove it")),
    })
}

/// Trusts the public CAs, which are compiled in because the image has none, and those of the settings.
fn verifier(settings: &mut StoreSettings, folder: Option<&Path>) -> Result<StoreVerifier, BackupError> {
    let mut roots = RootCertStore::empty();
    if settings.take_flag("disable_system_certificates")? != Some(true) {
        roots.roots = webpki_roots::TLS_SERVER_ROOTS.to_vec();
    }
    let mut own = Vec::new();
    let mut trust = |name: &str, text: std::io::Result<Vec<u8>>| {
        let unreadable = |error: &dyn std::fmt::Display| {
            BackupError::setting(format!("cannot read the CA certificates in {name}: {error}"))
        };
        let text = text.map_err(|error| unreadable(&error))?;
        let mut found = false;
        for authority in CertificateDer::pem_slice_iter(&text) {
            let authority = authority.map_err(|error| unreadable(&error))?;
            roots.add(authority.clone()).map_err(|error| unreadable(&error))?;
            own.push(authority);
            found = true;
        }
        Ok::<_, BackupError>(found)
    };
    let file = folder.map(|folder| folder.join(AUTHORITIES));
    if let Some(file) = file.filter(|file| file.exists())
        && !trust(&file.display().to_string(), std::fs::read(&file))?
    {
        tracing::warn!("ignoring {AUTHORITIES}: it contains no PEM certificate");
    }
    if let Some(setting) = settings.take("proxy_ca_certificate")
        && !trust(&setting.name, Ok(setting.value.clone().into()))?
    {
        return Err(setting.invalid("must contain a PEM certificate"));
    }
    let provider = muster_http::crypto::provider();
    Ok(StoreVerifier { roots, own, provider })
}
