//! A store that speaks S3 and keeps its objects, with the peculiarities of real ones. It also answers as a proxy.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::http::request::Parts;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;

use crate::world::World;

/// A status code, and the code in the body.
pub(crate) type Refusal = (u16, &'static str);
/// A peculiarity: it refuses a request, whose object exists or not.
pub(crate) type Quirk = fn(&Parts, bool) -> Option<Refusal>;

pub(crate) const CHECKSUM: &str = "x-amz-checksum-sha256";

#[derive(Default)]
pub(crate) struct State {
    pub(crate) quirks: Vec<Quirk>,
    /// By key in the bucket `bucket`.
    pub(crate) objects: BTreeMap<String, Bytes>,
    /// The objects in an offline tier, with the refusal to read them. They can be listed and deleted.
    pub(crate) offline: BTreeMap<String, Refusal>,
    pub(crate) requests: Vec<Parts>,
    /// The time that each request waits.
    pub(crate) delay: Duration,
    parts: BTreeMap<usize, Bytes>,
}

pub(crate) struct Bucket {
    pub(crate) url: String,
    pub(crate) port: u16,
    state: Arc<Mutex<State>>,
}

/// A world whose store is `s3://bucket/etcd` at this endpoint. The values end as `echo` leaves them.
pub(crate) fn world(endpoint: &str) -> World {
    let world = World::with_store("s3://bucket/etcd");
    world.set("AWS_ACCESS_KEY_ID", "a\n");
    world.set("AWS_SECRET_ACCESS_KEY", "b\n");
    world.set("AWS_ENDPOINT", &format!("{endpoint}\n"));
    world
}

pub(crate) fn parameter(request: &Parts, name: &str) -> Option<String> {
    let mut pairs = url::form_urlencoded::parse(request.uri.query()?.as_bytes());
    pairs.find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
}

impl Bucket {
    pub(crate) async fn start(quirks: &[Quirk]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let bucket = Self {
            url: format!("http://{address}"),
            port: address.port(),
            state: Arc::default(),
        };
        bucket.state().quirks = quirks.to_vec();
        let state = Arc::clone(&bucket.state);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let state = Arc::clone(&state);
                let service = service_fn(move |request| answer(request, Arc::clone(&state)));
                let server = hyper::server::conn::http1::Builder::new();
                tokio::spawn(server.serve_connection(TokioIo::new(stream), service));
            }
        });
        bucket
    }

    pub(crate) fn world(&self) -> World {
        world(&self.url)
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub(crate) fn keys(&self) -> Vec<String> {
        self.state().objects.keys().cloned().collect()
    }

    pub(crate) fn was_asked(&self) -> bool {
        !self.state().requests.is_empty()
    }
}

async fn answer(request: Request<Incoming>, state: Arc<Mutex<State>>) -> Result<Response<Full<Bytes>>, !> {
    let (head, body) = request.into_parts();
    let body = body.collect().await.map(|body| body.to_bytes()).unwrap_or_default();
    let delay = state.lock().unwrap().delay;
    if !delay.is_zero() {
        tokio::time::sleep(delay).await;
    }
    let mut state = state.lock().unwrap();
    let (code, body) = match state.serve(&head, body) {
        Ok(body) => (200, body),
        Err((code, word)) => (code, format!("<Error><Code>{word}</Code></Error>").into()),
    };
    state.requests.push(head);
    let response = Response::builder().status(code).header("etag", "1");
    let response = response.header("content-length", body.len());
    Ok(response.body(Full::new(body)).unwrap())
}

impl State {
    fn serve(&mut self, request: &Parts, body: Bytes) -> Result<Bytes, Refusal> {
        let path = if request.headers["host"].as_bytes().starts_with(b"bucket.") {
            Some(request.uri.path())
        } else {
            request.uri.path().strip_prefix("/bucket")
        };
        let path = path.ok_or((404, "NoSuchBucket"))?;
        let key = path.strip_prefix('/').unwrap_or(path).to_owned();
        let exists = self.objects.contains_key(&key);
        if let Some(refusal) = self.quirks.iter().find_map(|quirk| quirk(request, exists)) {
            return Err(refusal);
        }
        let has = |name| parameter(request, name).is_some();
        match request.method.as_str() {
            "GET" if key.is_empty() => return Ok(self.list(request)),
            "GET" if exists && self.offline.contains_key(&key) => return Err(self.offline[&key]),
            "GET" | "HEAD" => return self.objects.get(&key).cloned().ok_or((404, "NoSuchKey")),
            "PUT" if has("partNumber") => {
                let number = parameter(request, "partNumber").unwrap().parse().unwrap();
                self.parts.insert(number, body);
            }
            "PUT" if exists && request.headers.contains_key("if-none-match") => {
                return Err((412, "PreconditionFailed"));
            }
            "PUT" => _ = self.objects.insert(key, body),
            "POST" if has("uploads") => return Ok("<Result><UploadId>1</UploadId></Result>".into()),
            "POST" if has("uploadId") => {
                let parts: Vec<_> = std::mem::take(&mut self.parts).into_values().collect();
                self.objects.insert(key, parts.concat().into());
                return Ok("<Result><ETag>1</ETag></Result>".into());
            }
            "DELETE" if has("uploadId") => self.parts.clear(),
            "DELETE" => _ = self.objects.remove(&key),
            // Bulk deletion, too.
            _ => return Err((405, "MethodNotAllowed")),
        }
        Ok(Bytes::new())
    }

    /// Lists up to 1,000 objects and folders, as S3 does.
    fn list(&self, request: &Parts) -> Bytes {
        let prefix = parameter(request, "prefix").unwrap_or_default();
        let (token, delimiter) = (
            parameter(request, "continuation-token"),
            parameter(request, "delimiter"),
        );
        let start = token.or_else(|| Some(parameter(request, "start-after")? + "\0"));
        let mut objects = self.objects.range(start.unwrap_or_default().max(prefix.clone())..);
        let (mut text, mut folders) = ("<ListBucketResult>".to_owned(), BTreeSet::new());
        for count in 0.. {
            let Some((key, data)) = objects.next().filter(|(key, _)| key.starts_with(&prefix)) else {
                break;
            };
            if count == 1000 {
                folders.insert(format!("<NextContinuationToken>{key}</NextContinuationToken>"));
                break;
            } else if let Some((folder, _)) = delimiter.as_ref().and_then(|it| key[prefix.len()..].split_once(it)) {
                folders.insert(format!(
                    "<CommonPrefixes><Prefix>{prefix}{folder}/</Prefix></CommonPrefixes>"
                ));
                // `0` follows `/`.
                objects = self.objects.range(format!("{prefix}{folder}0")..);
            } else {
                let (size, time) = (data.len(), "<LastModified>2020-01-01T00:00:00Z</LastModified>");
                text += &format!("<Contents><Key>{key}</Key><Size>{size}</Size>{time}</Contents>");
            }
        }
        text.extend(folders);
        (text + "</ListBucketResult>").into()
    }
}
