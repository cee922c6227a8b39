//! The agent of a founding seat, as far as it takes a snapshot.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::header::CONTENT_LENGTH;
use hyper::service::service_fn;
use hyper::{Method, Request, Response};
use hyper_util::rt::TokioIo;
use muster_api::protocol::snapshot_source::{OWN_SNAPSHOTS_PATH, SOURCE_HEADER, SnapshotSource};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

/// An answer: a code and a sentence.
pub(crate) type Answer = (u16, &'static str);

/// The words of a seat, and the snapshots that it gets.
#[derive(Debug, Default)]
pub(crate) struct Talk {
    /// Answers to the next requests for its state; after them it wants a snapshot.
    pub(crate) states: VecDeque<Answer>,
    /// Answers to the next snapshots; after them it takes one. An answer of 0 cuts the connection.
    pub(crate) takes: VecDeque<Answer>,
    /// Snapshots that came whole.
    pub(crate) whole: Vec<Bytes>,
    /// Number of those that did not.
    pub(crate) broken: usize,
    /// The description of the last snapshot.
    pub(crate) source: SnapshotSource,
    /// What a second Job has left about the cluster's own snapshots.
    pub(crate) own_snapshots: Option<Bytes>,
}

/// A running seat.
pub(crate) struct Seat {
    /// The URL for a snapshot.
    pub(crate) url: String,
    pub(crate) talk: Arc<Mutex<Talk>>,
}

impl Seat {
    pub(crate) async fn start(states: &[Answer], takes: &[Answer], tls: Option<TlsAcceptor>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let scheme = if tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}/snapshot", listener.local_addr().unwrap());
        let talk = Arc::new(Mutex::new(Talk {
            states: states.iter().copied().collect(),
            takes: takes.iter().copied().collect(),
            ..Talk::default()
        }));
        let shared = talk.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (talk, tls) = (shared.clone(), tls.clone());
                tokio::spawn(async move {
                    match tls {
                        None => attend(stream, talk).await,
                        Some(tls) => {
                            if let Ok(stream) = tls.accept(stream).await {
                                attend(stream, talk).await;
                            }
                        }
                    }
                });
            }
        });
        Self { url, talk }
    }
}

async fn attend(stream: impl AsyncRead + AsyncWrite + Unpin, talk: Arc<Mutex<Talk>>) {
    let service = service_fn(|request| answer(request, &talk));
    let connection = hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service);
    _ = connection.await;
}

async fn answer(request: Request<Incoming>, talk: &Mutex<Talk>) -> Result<Response<Full<Bytes>>, &'static str> {
    if request.uri().path() == OWN_SNAPSHOTS_PATH {
        if request.method() == Method::POST {
            let body = request.into_body().collect().await.unwrap().to_bytes();
            talk.lock().unwrap().own_snapshots = Some(body);
        }
        let list = talk.lock().unwrap().own_snapshots.clone();
        let response = Response::builder().status(if list.is_some() { 200 } else { 404 });
        return Ok(response.body(Full::new(list.unwrap_or_default())).unwrap());
    }
    assert_eq!(request.uri().path(), "/snapshot");
    let (code, words) = if request.method() == Method::GET {
        talk.lock()
            .unwrap()
            .states
            .pop_front()
            .unwrap_or((200, "waits for a snapshot"))
    } else {
        let announced = request.headers().get(CONTENT_LENGTH);
        let announced: Option<usize> = announced.map(|length| length.to_str().unwrap().parse().unwrap());
        talk.lock().unwrap().source = serde_json::from_slice(request.headers()[SOURCE_HEADER].as_bytes()).unwrap();
        let next = talk.lock().unwrap().takes.pop_front().unwrap_or((200, "has it"));
        if next.0 == 0 {
            return Err("cut");
        }
        let body = request.into_body().collect().await.map(|body| body.to_bytes());
        let mut talk = talk.lock().unwrap();
        match body {
            Ok(body) if announced.is_none_or(|length| body.len() == length) => talk.whole.push(body),
            _ => {
                talk.broken += 1;
                return Err("the sender stopped");
            }
        }
        next
    };
    Ok(Response::builder().status(code).body(Full::from(words)).unwrap())
}
