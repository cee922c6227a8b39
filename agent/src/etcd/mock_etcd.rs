//! A mock etcd gRPC server whose responses the test supplies.

use std::sync::{Arc, Mutex};

use http_body_util::{BodyExt, StreamBody};
use hyper::body::{Bytes, Frame, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use muster_membership::ClusterId;
use tokio::net::TcpListener;

/// A response to a request.
pub(crate) enum Answer {
    /// Success, from a member of this cluster (an ID below 128).
    From(ClusterId),
    /// Success, with this protobuf message of less than 256 bytes.
    Message(&'static [u8]),
    /// An error with this text.
    Refusal(&'static str),
}

/// A running mock server that records the paths of its requests.
pub(crate) struct MockEtcd {
    port: u16,
    asked: Arc<Mutex<Vec<String>>>,
}

impl MockEtcd {
    /// Starts a member of `cluster` that fails every request except `MemberList` with this error message.
    pub(crate) async fn refusing(cluster: ClusterId, message: &'static str) -> Self {
        Self::start(move |path| {
            if path.ends_with("/MemberList") {
                Answer::From(cluster)
            } else {
                Answer::Refusal(message)
            }
        })
        .await
    }

    /// Starts a server that chooses each response by the request's path.
    pub(crate) async fn start(answer: impl Fn(&str) -> Answer + Copy + Send + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let asked = Arc::new(Mutex::new(vec![]));
        let paths = asked.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let paths = paths.clone();
                let service = service_fn(move |request: Request<Incoming>| {
                    let path = request.uri().path().to_owned();
                    paths.lock().unwrap().push(path.clone());
                    async move {
                        _ = request.into_body().collect().await;
                        Ok::<_, !>(response(&answer(&path)))
                    }
                });
                let server = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
                tokio::spawn(server.serve_connection(TokioIo::new(stream), service));
            }
        });
        Self { port, asked }
    }

    /// The client URL.
    pub(crate) fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    /// The paths of the requests so far.
    pub(crate) fn asked(&self) -> Vec<String> {
        self.asked.lock().unwrap().clone()
    }
}

type Frames = futures::stream::Iter<std::vec::IntoIter<Result<Frame<Bytes>, !>>>;

fn response(answer: &Answer) -> Response<StreamBody<Frames>> {
    let head = Response::builder().header("content-type", "application/grpc");
    let (head, frames) = match answer {
        Answer::From(cluster) => {
            // Field 1 is the header, whose own field 1 is the cluster ID. Field 2 is a member with ID 7, which decodes
            // as a single member or as a list, depending on the response type.
            let message = [0x0a, 2, 0x08, u8::try_from(cluster.0).unwrap(), 0x12, 2, 0x08, 7];
            (head, success(&message))
        }
        Answer::Message(message) => (head, success(message)),
        // Code 9 is `FAILED_PRECONDITION`.
        Answer::Refusal(text) => (head.header("grpc-status", "9").header("grpc-message", *text), vec![]),
    };
    head.body(StreamBody::new(futures::stream::iter(frames))).unwrap()
}

fn success(message: &[u8]) -> Vec<Result<Frame<Bytes>, !>> {
    let mut body = vec![0, 0, 0, 0, u8::try_from(message.len()).unwrap()];
    body.extend(message);
    let trailers = [("grpc-status".parse().unwrap(), "0".parse().unwrap())];
    vec![
        Ok(Frame::data(Bytes::from(body))),
        Ok(Frame::trailers(trailers.into_iter().collect())),
    ]
}
