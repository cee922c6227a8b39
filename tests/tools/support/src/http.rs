//! Bare HTTP/1.0 requests over any stream. They send no header that the test has not asked for, in particular no `Accept`,
//! which changes how etcd's JSON gateway authenticates. The caller sets the timeout.

use std::fmt::Display;

use anyhow::{Context as _, Result, ensure};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

/// A complete response.
#[derive(Debug)]
pub struct Response {
    /// The status code.
    pub status: u16,
    /// The body.
    pub body: String,
}

impl Response {
    /// The body of a successful response.
    ///
    /// # Errors
    /// The status code is not 200. The error has the code and the body.
    pub fn ok(self) -> Result<String> {
        ensure!(self.status == 200, "HTTP {}: {}", self.status, self.body);
        Ok(self.body)
    }
}

/// Sends a GET request.
///
/// # Errors
/// There is no HTTP response.
pub async fn get(stream: impl AsyncRead + AsyncWrite + Unpin, path: &str) -> Result<Response> {
    exchange(stream, &format!("GET {path} HTTP/1.0\r\n\r\n")).await
}

/// Posts to etcd's JSON gateway at a path such as `/v3/kv/put`, with the token of a login if there is one.
///
/// # Errors
/// There is no HTTP response.
pub async fn gateway(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    path: &str,
    token: Option<&str>,
    json: impl Display,
) -> Result<Response> {
    let authorization = token.map_or(String::new(), |token| format!("authorization: {token}\r\n"));
    let body = json.to_string();
    let head = format!("POST {path} HTTP/1.0\r\n{authorization}content-length: {}", body.len());
    exchange(stream, &format!("{head}\r\n\r\n{body}")).await
}

async fn exchange(mut stream: impl AsyncRead + AsyncWrite + Unpin, request: &str) -> Result<Response> {
    stream.write_all(request.as_bytes()).await?;
    let mut text = String::new();
    stream.read_to_string(&mut text).await?;
    let (head, body) = text.split_once("\r\n\r\n").context("no answer")?;
    let status = head.split(' ').nth(1).and_then(|code| code.parse().ok());
    Ok(Response {
        status: status.with_context(|| format!("no status code in {head:?}"))?,
        body: body.to_owned(),
    })
}
