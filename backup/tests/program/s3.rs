//! A store that speaks S3 and has something wrong with it.

use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Method, Request, Response};
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;

/// The thing that is wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ill {
    /// Every request is answered by this code, and a word in S3's form.
    Refuses(u16, &'static str),
    /// A snapshot's data are, and small files are not.
    RefusesData(u16, &'static str),
    /// Connections are accepted, and nothing comes.
    Silent,
}

/// Starts the store, and returns its endpoint.
pub(crate) async fn start(ill: Ill) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let service = service_fn(move |request| answer(request, ill));
            let server = hyper::server::conn::http1::Builder::new();
            tokio::spawn(server.serve_connection(TokioIo::new(stream), service));
        }
    });
    url
}

async fn answer(request: Request<Incoming>, ill: Ill) -> Result<Response<Full<Bytes>>, !> {
    let (head, body) = request.into_parts();
    _ = body.collect().await;
    let (code, body) = match ill {
        Ill::Silent => std::future::pending().await,
        Ill::Refuses(code, word) => (code, format!("<Error><Code>{word}</Code></Error>")),
        Ill::RefusesData(code, word) if head.method == Method::PUT && head.uri.path().contains(".db.") => {
            (code, format!("<Error><Code>{word}</Code></Error>"))
        }
        Ill::RefusesData(..) if head.method == Method::POST => {
            let upload = "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>";
            (200, upload.to_owned())
        }
        Ill::RefusesData(..) if head.method == Method::HEAD => (404, String::new()),
        Ill::RefusesData(..) => (200, String::new()),
    };
    Ok(Response::builder()
        .status(code)
        .header("etag", "1")
        .body(Full::from(body))
        .unwrap())
}
