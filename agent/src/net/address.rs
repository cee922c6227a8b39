//! Takes the host from a member's URL, and waits for a port to close.

use std::io::ErrorKind;
use std::time::Duration;

use anyhow::{Context as _, Result};
use tokio::net::TcpStream;
use tokio::time::sleep;

/// The host of a URL that ends with a port. An IPv6 address keeps its brackets.
///
/// # Errors
/// The URL has no scheme or no port.
pub(crate) fn host_of(url: &str) -> Result<&str> {
    let address = url.split_once("://").and_then(|(_, rest)| rest.rsplit_once(':'));
    Ok(address.with_context(|| format!("{url} has no port"))?.0)
}

/// Returns once `address` refuses a connection. No other error shows that its listener is gone.
pub(crate) async fn until_closed(address: &str, interval: Duration) {
    let is_refusal = |error: std::io::Error| error.kind() == ErrorKind::ConnectionRefused;
    while !TcpStream::connect(address).await.is_err_and(is_refusal) {
        sleep(interval).await;
    }
}
