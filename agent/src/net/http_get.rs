//! Plaintext HTTP GET requests. See `secure_get` for TLS.

use std::fmt::Display;
use std::time::Duration;

use http_body_util::Empty;
use hyper::Response;
use hyper::body::Bytes;
use muster_http::client::Connection;
use tokio::net::{TcpStream, ToSocketAddrs};

/// The maximum size of a response body. The largest is etcd's metrics: up to 180 kB, or more with
/// `--metrics=extensive`.
const MAX_BODY_BYTES: usize = 512 * 1024;

pub(crate) type HttpConnection = Connection<Empty<Bytes>>;

/// Gets `path` from `host`, which includes the port, and buffers the body. The launcher passes an IP address, so that
/// it does not link libc's resolver.
///
/// # Errors
/// The request failed or timed out, or the body is too large. The caller must check the HTTP status.
pub(crate) async fn http_get(
    host: impl ToSocketAddrs + Display,
    path: &str,
    within: Duration,
) -> anyhow::Result<Response<Bytes>> {
    let work = async {
        let mut connection = Connection::open(TcpStream::connect(&host).await?).await?;
        send_get(&mut connection, &host, path).await
    };
    tokio::time::timeout(within, work).await?
}

/// Sends a GET request on an open connection.
///
/// # Errors
/// The request failed, or the body is too large.
pub(crate) async fn send_get(
    connection: &mut HttpConnection,
    host: impl Display,
    path: &str,
) -> anyhow::Result<Response<Bytes>> {
    let request = hyper::Request::get(path)
        .header("host", host.to_string())
        .body(Empty::<Bytes>::new())?;
    Ok(connection.request(request, MAX_BODY_BYTES).await?)
}
