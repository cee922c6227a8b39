//! `probe`: the archiver's readiness probe. The kubelet records the output of a command that fails, but not the body of an
//! HTTP response, so this is how the cause reaches the operator.

use std::error::Error;
use std::net::SocketAddr;

use http_body_util::Empty;
use hyper::body::Bytes;
use hyper::{Request, Response};
use muster_api::Reason;
use muster_api::protocol::archiver::PROBE_PATH;
use muster_http::client::Connection;
use tokio::net::TcpStream;

use crate::error::BackupError;

/// The most bytes of a response.
const LONGEST: usize = 64 << 10;

/// Runs the command.
///
/// # Errors
/// The archiver is not ready, or does not respond.
pub(crate) async fn run(address: SocketAddr) -> Result<(), BackupError> {
    let cause = match request(address).await {
        Ok(response) if response.status().is_success() => return Ok(()),
        Ok(response) => String::from_utf8_lossy(response.body()).trim_end().to_owned(),
        Err(error) => format!("no archiver responds at {address}: {error}"),
    };
    Err(BackupError::new(Reason::ArchiveBehind, cause))
}

async fn request(address: SocketAddr) -> Result<Response<Bytes>, Box<dyn Error>> {
    let mut connection = Connection::open(TcpStream::connect(address).await?).await?;
    let request = Request::get(PROBE_PATH).header("host", address.to_string());
    Ok(connection
        .request(request.body(Empty::<Bytes>::new())?, LONGEST)
        .await?)
}
