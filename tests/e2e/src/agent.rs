//! Reads of an agent's `/status`.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use muster_test_support::http;
use serde_json::Value;
use tokio::net::TcpStream;

/// The port of the agent's HTTP server.
pub(crate) const PORT: u16 = 2382;

/// Asks the agent at an address for its `/status`.
pub(crate) async fn status(ip: &str) -> Result<Value> {
    Ok(serde_json::from_str(&get(ip, PORT, "/status").await?)?)
}

/// Makes one plain HTTP request; returns the body of a 200.
pub(crate) async fn get(ip: &str, port: u16, path: &str) -> Result<String> {
    let exchange = async { http::get(TcpStream::connect((ip, port)).await?, path).await?.ok() };
    tokio::time::timeout(Duration::from_secs(2), exchange)
        .await
        .map_err(|_| anyhow!("{ip}:{port}{path}: no answer in 2 s"))?
        .with_context(|| format!("{ip}:{port}{path}"))
}
