//! Chooses the protocol and the certificates for a connection to etcd.

use std::sync::Mutex;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use muster_etcd::{Dial, Failure};
use tonic::transport::Endpoint;

use crate::pod::certificates::Certificates;
use crate::process::runtime::lock;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct Dialer {
    certificates: Certificates,
    /// The client URLs of external members, which are not pods of this cluster, as last read from the birth record.
    pub(super) elsewhere: Mutex<Vec<String>>,
}

impl Dialer {
    pub(super) fn new(certificates: Certificates) -> Self {
        Self {
            certificates,
            elsewhere: Mutex::default(),
        }
    }

    async fn settings(&self, url: &str) -> Result<Endpoint, Failure> {
        let unusable = |error: tonic::transport::Error| Failure::caused_by(&error);
        let address = url.split_once("://").map_or(url, |(_, address)| address);
        if !self.certificates.are_used() {
            return Endpoint::from_shared(url.to_owned()).map_err(unusable);
        }
        if self.certificates.speaks_only_plain_text(address).await {
            return Endpoint::from_shared(format!("http://{address}")).map_err(unusable);
        }
        // tonic would ignore the certificates.
        if !url.starts_with("https://") {
            return Err(Failure::Unknown(
                "a cluster with TLS connects only to https URLs".into(),
            ));
        }
        let is_external = lock(&self.elsewhere).iter().any(|known| known == url);
        let host = address.rsplit_once(':').map(|(host, _)| host);
        let tls = self.certificates.of_etcd_client(if is_external { host } else { None });
        let tls = tls.map_err(|error| Failure::Unknown(format!("cannot load the certificate for etcd: {error}")))?;
        let endpoint = Endpoint::from_shared(url.to_owned()).map_err(unusable)?;
        endpoint.tls_config(tls.unwrap_or_default()).map_err(unusable)
    }
}

impl Dial for Dialer {
    fn endpoint<'a>(&'a self, url: &'a str) -> BoxFuture<'a, Result<Endpoint, Failure>> {
        async move { Ok(self.settings(url).await?.connect_timeout(CONNECT_TIMEOUT)) }.boxed()
    }
}
