//! HTTP GET requests within the cluster, over TLS if the cluster uses it.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use hyper::Response;
use hyper::body::Bytes;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use crate::net::http_get::{HttpConnection, send_get};
use crate::pod::certificates::Certificates;
use crate::process::runtime::lock;

/// A pool of idle connections. A TLS handshake costs more than a request, and a joining or leaving agent polls all
/// others 10 times per second. The server closes connections after a few seconds.
#[derive(Debug, Default)]
pub(crate) struct ConnectionPool {
    idle: Mutex<BTreeMap<String, HttpConnection>>,
}

impl ConnectionPool {
    /// Like [`http_get`](crate::net::http_get::http_get), but over TLS if the cluster uses it. Reuses an idle connection if possible.
    ///
    /// # Errors
    /// As for `http_get`, or the server's certificate does not belong to this cluster.
    pub(crate) async fn get(
        &self,
        certificates: &Certificates,
        host: &str,
        path: &str,
        within: Duration,
    ) -> anyhow::Result<Response<Bytes>> {
        let work = async {
            if let Some(mut kept) = self.take(host)
                && let Ok(answer) = send_get(&mut kept, host, path).await
            {
                self.keep(host, kept);
                return Ok(answer);
            }
            let mut new = HttpConnection::open(connect(certificates, host).await?).await?;
            let answer = send_get(&mut new, host, path).await?;
            self.keep(host, new);
            Ok(answer)
        };
        tokio::time::timeout(within, work).await?
    }

    /// Removes a connection from the pool, so that it is not shared and is dropped if its request fails.
    fn take(&self, host: &str) -> Option<HttpConnection> {
        lock(&self.idle).remove(host).filter(HttpConnection::is_ready)
    }

    fn keep(&self, host: &str, connection: HttpConnection) {
        let mut idle = lock(&self.idle);
        idle.retain(|_, connection| !connection.is_closed());
        idle.insert(host.to_owned(), connection);
    }
}

/// Connects, with TLS if there are certificates.
pub(crate) async fn connect(
    certificates: &Certificates,
    host: &str,
) -> anyhow::Result<impl AsyncRead + AsyncWrite + Send + Unpin + use<>> {
    let stream = TcpStream::connect(host).await?;
    // Otherwise Nagle's algorithm holds the request for 40 ms, until the delayed ACK of the handshake.
    stream.set_nodelay(true)?;
    certificates.connect(stream).await
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use muster_http::{Answer, StatusCode};
    use tokio::net::TcpListener;

    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(30);

    #[tokio::test]
    async fn a_connection_is_used_again() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let host = listener.local_addr().unwrap().to_string();
        let made = Arc::new(AtomicUsize::new(0));
        let count = made.clone();
        let secure = move |stream| {
            count.fetch_add(1, Ordering::SeqCst);
            async move { anyhow::Ok(stream) }
        };
        let answer = |path: &str| Answer::text(StatusCode::OK, path);
        tokio::spawn(muster_http::serve_over(listener, secure, answer));
        assert_eq!(answers(&host).await, ["/a", "/b", "/c"]);
        assert_eq!(made.load(Ordering::SeqCst), 1);
    }

    #[tokio::test]
    async fn a_connection_closed_by_the_server_is_replaced() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let host = listener.local_addr().unwrap().to_string();
        tokio::spawn(muster_http::serve(listener, |path| Answer::text(StatusCode::OK, path)));
        assert_eq!(answers(&host).await, ["/a", "/b", "/c"]);
    }

    async fn answers(host: &str) -> Vec<String> {
        let (connections, plain) = (ConnectionPool::default(), Certificates::default());
        let mut answers = Vec::new();
        for path in ["/a", "/b", "/c"] {
            let answer = connections.get(&plain, host, path, TIMEOUT).await.unwrap();
            answers.push(String::from_utf8_lossy(answer.body()).into_owned());
        }
        answers
    }
}
