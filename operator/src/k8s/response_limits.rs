//! The API server's answers: large ones come one at a time, and a list of several large objects is read object by
//! object.
//!
//! Everybody who may write objects may write large ones. etcd takes 1.5 MiB, an answer with control characters or `<` is
//! six times as long, it is held twice while it is read, and dozens of answers come at a time.

use std::error::Error;
use std::iter::successors;
use std::sync::Arc;

use futures::stream;
use http_body_util::{BodyExt, StreamBody};
use hyper::body::{Body, Bytes, Frame};
use hyper::{Request, Response};
use kube::api::ListParams;
use kube::client::ClientBuilder;
use kube::{Api, Client, Config};
use serde::de::DeserializeOwned;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tower::util::MapResponseLayer;
use tower::{BoxError, Service};

/// Length from which an answer is large.
const LARGE: usize = 512 << 10;
/// Longest answer. No object takes as much.
const LONGEST: usize = 12 << 20;
/// Objects in one answer to a list.
pub(crate) const PAGE: u32 = 25;

/// The turns of large answers.
#[derive(Debug, Clone)]
pub(crate) struct ResponseLimits(Arc<Semaphore>);

impl Default for ResponseLimits {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(1)))
    }
}

impl ResponseLimits {
    /// Makes a client whose large answers take turns.
    ///
    /// # Errors
    /// The configuration makes no client.
    pub(crate) fn client(&self, config: Config) -> kube::Result<Client> {
        Ok(self.wrap(ClientBuilder::try_from(config)?))
    }

    fn wrap<S, B>(&self, builder: ClientBuilder<S>) -> Client
    where
        S: Service<Request<kube::client::Body>, Response = Response<B>, Error: Into<BoxError>> + Send + 'static,
        S::Future: Send + 'static,
        B: Body<Data = Bytes, Error: Into<BoxError>> + Send + Unpin + 'static,
    {
        let turns = self.0.clone();
        let layer = MapResponseLayer::new(move |answer: Response<B>| {
            let begin = |body| Receiving {
                body,
                turns: turns.clone(),
                turn: None,
                length: 0,
            };
            answer.map(|body| StreamBody::new(stream::try_unfold(begin(body), Receiving::next)))
        });
        builder.with_layer(&layer).build()
    }
}

/// An answer that comes in.
struct Receiving<B> {
    body: B,
    turns: Arc<Semaphore>,
    turn: Option<OwnedSemaphorePermit>,
    /// Bytes of the present line: a list is one line, and a watch has one for each object.
    length: usize,
}

impl<B: Body<Data = Bytes, Error: Into<BoxError>> + Unpin> Receiving<B> {
    async fn next(mut self) -> Result<Option<(Frame<Bytes>, Self)>, BoxError> {
        if self.length > LONGEST {
            return Err(TooLong.into());
        }
        if self.length <= LARGE {
            self.turn = None;
        } else if self.turn.is_none() {
            // An error means that the turns are closed, which nobody does.
            self.turn = self.turns.clone().acquire_owned().await.ok();
        }
        let Some(frame) = self.body.frame().await.transpose().map_err(Into::into)? else {
            return Ok(None);
        };
        let data = frame.data_ref().map(Bytes::as_ref).unwrap_or_default();
        self.length = match data.iter().rposition(|byte| *byte == b'\n') {
            Some(end) => data.len() - end - 1,
            None => self.length + data.len(),
        };
        Ok(Some((frame, self)))
    }
}

/// An answer that nobody holds in memory.
#[derive(Debug, thiserror::Error)]
#[error("the answer is longer than {} MiB", LONGEST >> 20)]
struct TooLong;

/// True if an answer has too many large objects: a list is to be read object by object.
pub(crate) fn is_too_long(error: &(dyn Error + 'static)) -> bool {
    successors(Some(error), |&error| error.source()).any(|error| error.is::<TooLong>())
}

/// Lists objects, and keeps what `keep` makes of each. Everybody may give any number of objects the label of a cluster:
/// what is not the cluster's goes with its page.
///
/// # Errors
/// A request failed.
pub(crate) async fn list<K, T>(
    api: &Api<K>,
    objects: &ListParams,
    keep: impl Fn(K) -> Option<T>,
) -> kube::Result<Vec<T>>
where
    K: Clone + DeserializeOwned + std::fmt::Debug,
{
    let (mut page, mut kept) = (objects.clone().limit(PAGE), Vec::new());
    loop {
        let list = match api.list(&page).await {
            Err(error) if is_too_long(&error) && page.limit != Some(1) => {
                page.limit = Some(1);
                continue;
            }
            list => list?,
        };
        kept.extend(list.items.into_iter().filter_map(&keep));
        page.continue_token = list.metadata.continue_.filter(|token| !token.is_empty());
        if page.continue_token.is_none() {
            return Ok(kept);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use k8s_openapi::api::core::v1::ConfigMap;
    use kube::ResourceExt;
    use serde_json::json;
    use tower_test::mock::{Handle, pair};

    use super::*;

    type Server = Handle<Request<kube::client::Body>, Response<kube::client::Body>>;

    fn api_server(answers: &ResponseLimits) -> (Api<ConfigMap>, Server) {
        let (service, server) = pair();
        let client = answers.wrap(ClientBuilder::new(service, "ns"));
        (Api::namespaced(client, "ns"), server)
    }

    /// Answers a list with objects of that length; returns the request.
    async fn answer(server: &mut Server, names: &[&str], length: usize, next: &str) -> String {
        let (request, send) = server.next_request().await.unwrap();
        let item = |name| json!({ "metadata": { "name": name }, "data": { "text": "x".repeat(length) } });
        let items: Vec<_> = names.iter().map(item).collect();
        let body = json!({ "metadata": { "continue": next }, "items": items }).to_string();
        send.send_response(Response::new(body.into_bytes().into()));
        request.uri().query().unwrap_or_default().to_owned()
    }

    #[tokio::test]
    async fn a_page_of_large_objects_is_read_again_object_by_object() {
        let (api, mut server) = api_server(&ResponseLimits::default());
        let serving = async {
            let first = answer(&mut server, &["a", "b"], LONGEST / 2, "").await;
            let second = answer(&mut server, &["a"], LONGEST / 2, "b").await;
            [first, second, answer(&mut server, &["b"], 1, "").await]
        };
        let label = ListParams::default();
        let names = list(&api, &label, |map| (map.name_any() != "a").then(|| map.name_any()));
        let (names, requests) = futures::join!(names, serving);
        assert_eq!(names.unwrap(), ["b"]);
        assert!(requests[0].contains("limit=25"), "{requests:?}");
        assert!(
            requests[1].contains("limit=1&") || requests[1].ends_with("limit=1"),
            "{requests:?}"
        );
        assert!(requests[2].contains("continue=b"), "{requests:?}");
    }

    #[tokio::test]
    async fn large_answers_are_received_one_at_a_time_and_small_ones_at_once() {
        let turns = ResponseLimits::default().0;
        let receive = |lengths: &[usize]| {
            let frames: Vec<_> = lengths.iter().map(|length| vec![b'x'; *length]).collect();
            let frames = frames
                .into_iter()
                .map(|data| Ok::<_, BoxError>(Frame::data(Bytes::from(data))));
            Receiving {
                body: StreamBody::new(stream::iter(frames)),
                turns: turns.clone(),
                turn: None,
                length: 0,
            }
        };
        let (_, large) = receive(&[LARGE + 1, 1, 1]).next().await.unwrap().unwrap();
        let (_, large) = large.next().await.unwrap().unwrap();
        let (_, other) = receive(&[LARGE + 1, 1]).next().await.unwrap().unwrap();
        let mut waiting = Box::pin(other.next());
        assert!(waiting.as_mut().now_or_never().is_none());
        let (_, small) = receive(&[1, 1]).next().await.unwrap().unwrap();
        assert!(small.next().now_or_never().is_some());
        drop(large);
        assert!(waiting.now_or_never().is_some());
    }
}
