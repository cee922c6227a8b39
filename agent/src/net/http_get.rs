//! HTTP requests to a neighbour, in plain text; `secure_get` has those over TLS.

use std::fmt::Display;
use std::time::Duration;

use http_body_util::Empty;
use hyper::Response;
use hyper::body::Bytes;
use muster_http::client::Connection;
use tokio::net::{TcpStream, ToSocketAddrs};

/// Bytes of an answer at most. The longest are etcd's metrics: up to 180,000 bytes, and more with `--metrics=extensive`.
const LONGEST: usize = 512 * 1024;

pub(crate) type HttpConnection = Connection<Empty<Bytes>>;

/// Asks `host` (with its port) for `path`; returns the answer with its whole body. The launcher gives an address, and does
/// without the C library's code for names.
///
/// # Errors
/// No answer within `within`, or too long a one. The status of an answer is the caller's to judge.
pub(crate) async fn http_get(
    host: impl ToSocketAddrs + Display,
    path: &str,
    within: Duration,
) -> anyhow::Result<Response<Bytes>> {
    let work = async {
        let mut connection = Connection::open(TcpStream::connect(&host).await?).await?;
        ask_for(&mut connection, &host, path).await
    };
    tokio::time::timeout(within, work).await?
}

/// Makes one request.
///
/// # Errors
/// No answer, or too long a one.
pub(crate) async fn ask_for(
    connection: &mut HttpConnection,
    host: impl Display,
    path: &str,
) -> anyhow::Result<Response<Bytes>> {
    let request = hyper::Request::get(path)
        .header("host", host.to_string())
        .body(Empty::<Bytes>::new())?;
    Ok(connection.request(request, LONGEST).await?)
}
