//! The cryptography behind every TLS connection and certificate check. This is the only place that chooses it.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::{ClientConfig, ConfigBuilder, ServerConfig, WantsVerifier};

const HAS_VERSIONS: &str = "ring has cipher suites for TLS 1.2 and 1.3";

/// Returns ring's provider.
#[must_use]
#[expect(
    deprecated,
    reason = "ring has no post-quantum key exchange, but hashes and certificates already use it"
)]
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// Makes the [`provider`] the default for libraries that configure TLS by themselves. A second call changes nothing.
pub fn install() {
    _ = Arc::unwrap_or_clone(provider()).install_default();
}

/// Begins the configuration of a TLS client.
#[must_use]
pub fn client() -> ConfigBuilder<ClientConfig, WantsVerifier> {
    let builder = ClientConfig::builder_with_provider(provider());
    builder.with_safe_default_protocol_versions().expect(HAS_VERSIONS)
}

/// Begins the configuration of a TLS server.
#[must_use]
pub fn server() -> ConfigBuilder<ServerConfig, WantsVerifier> {
    let builder = ServerConfig::builder_with_provider(provider());
    builder.with_safe_default_protocol_versions().expect(HAS_VERSIONS)
}
