//! An HTTP/1.1 client over any stream. The caller connects, adds TLS and sets the timeout.

use std::error::Error;

use http_body_util::{BodyExt as _, Limited};
use hyper::body::{Body, Bytes};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};

/// A connection for requests whose body is a `B`. It closes when it is dropped.
#[derive(Debug)]
pub struct Connection<B>(SendRequest<B>);

/// A request that has failed. It displays as its cause, and the caller adds the context.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// No response arrived.
    #[error(transparent)]
    NoResponse(hyper::Error),
    /// The body of the response is incomplete, or exceeds the limit.
    #[error(transparent)]
    Body(Box<dyn Error + Send + Sync>),
}

impl<B> Connection<B>
where
    B: Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + Send + 'static,
{
    /// Starts HTTP on a stream, in a task of its own.
    ///
    /// # Errors
    /// The stream is closed.
    pub async fn open(stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static) -> hyper::Result<Self> {
        let (sender, connection) = handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok(Self(sender))
    }

    /// Sends a request, and returns the response with its body, whatever the status code.
    ///
    /// # Errors
    /// There is no complete response, or its body has more than `limit` bytes.
    pub async fn request(&mut self, request: Request<B>, limit: usize) -> Result<Response<Bytes>, RequestError> {
        let response = self.0.send_request(request).await;
        let (head, body) = response.map_err(RequestError::NoResponse)?.into_parts();
        let body = Limited::new(body, limit).collect().await.map_err(RequestError::Body)?;
        Ok(Response::from_parts(head, body.to_bytes()))
    }

    /// True if the connection can take another request now.
    pub fn is_ready(&self) -> bool {
        self.0.is_ready()
    }

    /// True if the connection has closed.
    pub fn is_closed(&self) -> bool {
        self.0.is_closed()
    }
}

#[cfg(test)]
mod tests {
    use http_body_util::Empty;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// Makes a request to a server that sends `response` and closes.
    async fn get(response: &'static str, limit: usize) -> Result<Response<Bytes>, RequestError> {
        let (client, mut server) = tokio::io::duplex(1024);
        tokio::spawn(async move {
            server.read_u8().await.unwrap();
            server.write_all(response.as_bytes()).await.unwrap();
        });
        let mut connection = Connection::open(client).await.unwrap();
        connection.request(Request::new(Empty::new()), limit).await
    }

    #[tokio::test]
    async fn a_response_is_returned_if_it_is_complete_and_within_the_limit() {
        let gone = "HTTP/1.1 410 Gone\r\ncontent-length: 4\r\n\r\ngone";
        let response = get(gone, 4).await.unwrap();
        assert_eq!((response.status().as_u16(), &response.body()[..]), (410, &b"gone"[..]));
        assert_eq!(get(gone, 3).await.unwrap_err().to_string(), "length limit exceeded");
        assert!(matches!(
            get(&gone[..gone.len() - 1], 4).await,
            Err(RequestError::Body(_))
        ));
        assert!(matches!(get("", 4).await, Err(RequestError::NoResponse(_))));
    }
}
