//! Bounds the memory that API responses use: large responses are received one at a time, and a list of several large
//! objects is read one object per page.
//!
//! Anyone who can write objects can write large ones. etcd accepts 1.5 MiB, JSON escapes of control characters or `<`
//! make that 6 times as long, a response is held twice while it is decoded, and dozens of responses arrive
//! concurrently.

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

/// The size in bytes above which a response needs the permit.
const LARGE: usize = 512 << 10;
/// The maximum size in bytes of a response or a watch event. No single object is this large.
const LONGEST: usize = 12 << 20;
/// The page size of list requests.
pub(crate) const PAGE: u32 = 25;

/// The single permit to receive a large response, shared by all clients created from it.
#[derive(Debug, Clone)]
pub(crate) struct ResponseLimits(Arc<Semaphore>);

impl Default for ResponseLimits {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(1)))
    }
}

impl ResponseLimits {
    /// Creates a client whose responses are subject to the limits.
    ///
    /// # Errors
    /// No client can be built from the configuration.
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

/// A response body that is being received.
struct Receiving<B> {
    body: B,
    turns: Arc<Semaphore>,
    turn: Option<OwnedSemaphorePermit>,
    /// The bytes received of the current line. A list is one line, and a watch has one line per event.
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
            // This fails only if the semaphore is closed, which never happens.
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

/// A response exceeds [`LONGEST`].
#[derive(Debug, thiserror::Error)]
#[error("the response is larger than {} MiB", LONGEST >> 20)]
struct TooLong;

/// Whether a response exceeded the size limit, so that the list must be read one object per page.
pub(crate) fn is_too_long(error: &(dyn Error + 'static)) -> bool {
    successors(Some(error), |&error| error.source()).any(|error| error.is::<TooLong>())
}

/// Lists objects page by page, and collects the results of `keep`. Anyone can put a cluster's label on any number of
/// objects, so those that `keep` rejects are freed with their page.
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

    /// Responds to a list request with objects of that size. Returns the request's query string.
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
