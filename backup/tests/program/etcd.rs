//! Members of an etcd cluster that do what a test wants. A real one neither breaks off nor sends damaged data.

use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::{self, BoxStream};
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::{Bytes, Frame, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use muster_bolt::sha256::Sha256;
use tokio::net::TcpListener;

/// The end of a snapshot's stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    /// As it should be.
    Whole,
    /// After so many bytes it ends as if that were all.
    Early(usize),
    /// After so many bytes nothing comes any more.
    Silent(usize),
}

/// A member.
#[derive(Debug, Clone)]
pub(crate) struct Member {
    pub(crate) id: u64,
    pub(crate) leader: u64,
    pub(crate) learner: bool,
    pub(crate) applied: u64,
    pub(crate) compacted: u64,
    pub(crate) hash: u64,
    /// Bytes of the database, as it says.
    pub(crate) size: u64,
    pub(crate) snapshot: Bytes,
    pub(crate) end: End,
    /// True if it does not reach the others.
    pub(crate) cut_off: bool,
    pub(crate) cluster: u64,
    pub(crate) revision: u64,
    /// The key that this revision has written.
    pub(crate) last_key: &'static str,
    /// The alarm that its Status has.
    pub(crate) alarm: &'static str,
    /// How long its Status takes.
    pub(crate) delay: Duration,
}

/// The revision of a member, unless a test sets another.
pub(crate) const REVISION: u64 = 42;

/// A snapshot as etcd sends it: pages that compress well and some that do not, and their hash.
pub(crate) fn snapshot(pages: usize) -> Bytes {
    let mut state = 1_u32;
    let mut bytes: Vec<u8> = (0..pages * 4096)
        .map(|at| {
            // Numerical Recipes' generator.
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            if at / 4096 % 2 == 0 { 0 } else { state.to_be_bytes()[0] }
        })
        .collect();
    let hash = Sha256::of(&bytes);
    bytes.extend_from_slice(&hash);
    bytes.into()
}

/// The only member of a cluster.
pub(crate) fn member(snapshot: Bytes) -> Member {
    Member {
        id: 1,
        leader: 1,
        learner: false,
        applied: 7,
        compacted: 1,
        hash: 99,
        size: 1,
        snapshot,
        end: End::Whole,
        cut_off: false,
        cluster: 5,
        revision: REVISION,
        last_key: "key",
        alarm: "",
        delay: Duration::ZERO,
    }
}

impl Member {
    /// Starts it, and returns its client URL.
    pub(crate) async fn start(self) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let member = self.clone();
                let service = service_fn(move |request: Request<Incoming>| {
                    let member = member.clone();
                    async move {
                        let path = request.uri().path().to_owned();
                        // The requests of a watch never end.
                        if !path.ends_with("/Watch") {
                            _ = request.into_body().collect().await;
                        }
                        if path.ends_with("/Status") {
                            tokio::time::sleep(member.delay).await;
                        }
                        Ok::<_, !>(member.answer(&path))
                    }
                });
                let server = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
                tokio::spawn(server.serve_connection(TokioIo::new(stream), service));
            }
        });
        url
    }

    /// The answer to a request, by etcd's `rpc.proto`.
    fn answer(&self, path: &str) -> Response<StreamBody<Frames>> {
        let header = [number(1, self.cluster), number(2, self.id), number(3, self.revision)].concat();
        let header = bytes(1, &header);
        let method = path.rsplit('/').next().unwrap_or_default();
        let messages = match method {
            "Status" => {
                let (applied, learner) = (number(7, self.applied), number(10, self.learner.into()));
                let size = number(3, self.size);
                let status = [
                    header,
                    bytes(2, b"3.6.16"),
                    size,
                    number(4, self.leader),
                    applied,
                    bytes(8, self.alarm.as_bytes()),
                    number(9, self.size),
                    learner,
                ];
                stream::iter([status.concat()]).boxed()
            }
            "HashKV" => stream::iter([[header, number(2, self.hash), number(3, self.compacted)].concat()]).boxed(),
            "Range" if self.cut_off => stream::empty().boxed(),
            "Range" => stream::iter([[header, number(4, 1)].concat()]).boxed(),
            "Watch" => {
                let event = bytes(
                    2,
                    &[bytes(1, self.last_key.as_bytes()), number(3, self.revision)].concat(),
                );
                stream::iter([[header, bytes(11, &event)].concat()]).boxed()
            }
            "Snapshot" => self.parts(),
            other => panic!("nobody should ask for {other}"),
        };
        let frames = messages.map(|message| {
            let length = u32::try_from(message.len()).unwrap();
            Frame::data(Bytes::from([&[0], &length.to_be_bytes()[..], &message].concat()))
        });
        let trailers = [("grpc-status".parse().unwrap(), "0".parse().unwrap())];
        let end = stream::iter([Frame::trailers(trailers.into_iter().collect())]);
        let body = StreamBody::new(frames.chain(end).map(Ok).boxed());
        Response::builder()
            .header("content-type", "application/grpc")
            .body(body)
            .unwrap()
    }

    fn parts(&self) -> BoxStream<'static, Vec<u8>> {
        let end = match self.end {
            End::Whole => self.snapshot.len(),
            End::Early(end) | End::Silent(end) => end,
        };
        let parts: Vec<_> = self.snapshot[..end]
            .chunks(32 << 10)
            .map(|part| bytes(3, part))
            .collect();
        match self.end {
            End::Silent(_) => stream::iter(parts).chain(stream::pending()).boxed(),
            _ => stream::iter(parts).boxed(),
        }
    }
}

type Frames = BoxStream<'static, Result<Frame<Bytes>, !>>;

/// A number as protobuf has it.
fn varint(mut value: u64) -> Vec<u8> {
    let mut bytes = vec![];
    while value > 127 {
        bytes.push(u8::try_from(value & 127).unwrap() | 128);
        value >>= 7;
    }
    bytes.push(u8::try_from(value).unwrap());
    bytes
}

fn number(field: u64, value: u64) -> Vec<u8> {
    [varint(field << 3), varint(value)].concat()
}

fn bytes(field: u64, value: &[u8]) -> Vec<u8> {
    [varint(field << 3 | 2), varint(value.len() as u64), value.to_vec()].concat()
}
