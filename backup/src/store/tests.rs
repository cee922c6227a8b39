//! Segments in a folder, and in buckets that lack something.

use std::sync::Mutex;
use std::time::Duration;

use http_body_util::{BodyExt as _, Empty};
use hyper::body::{Body, Bytes, Incoming};
use hyper::service::Service;
use hyper::{Request, Response};
use muster_api::Reason;
use muster_api::catalog::Scope;
use muster_api::values::restore_target::RestoreTarget;
use tempfile::TempDir;

use super::*;
use crate::catalog::{Promise, Pruner};
use crate::cli::StoreArguments;
use crate::error::BackupError;
use crate::formats::segment::samples::{CLUSTER, INSTANCE, base, segment, snapshot, timeline};
use crate::formats::segment::{Segment, SegmentName};

pub(super) fn open(url: &str, settings: Option<PathBuf>) -> SnapshotStore {
    let url = url.parse().unwrap();
    SnapshotStore::open(&StoreArguments { url, settings }, Duration::from_secs(5)).unwrap()
}

/// A store with a base at revision 1, and these segments.
async fn folder(segments: &[Segment]) -> (TempDir, SnapshotStore) {
    let folder = tempfile::tempdir().unwrap();
    let store = open(&format!("file://{}", folder.path().display()), None);
    store.write_entry(&base(timeline(0), 1, 1), None).await.unwrap();
    for segment in segments {
        write(&store, segment).await.unwrap();
    }
    (folder, store)
}

async fn write(store: &SnapshotStore, segment: &Segment) -> Result<SegmentName, BackupError> {
    let encoded = segment.encode(&timeline(0), &[]).await?;
    store.write_segment(CLUSTER, &encoded).await.map(|()| encoded.name)
}

fn promise(schedule: &str, seconds: u64) -> Promise {
    Promise::new(INSTANCE, Some(schedule), Duration::from_secs(seconds))
}

/// A round of a schedule's archiver.
async fn prune(store: &SnapshotStore, schedule: &str, seconds: u64) -> Result<crate::catalog::History, BackupError> {
    let promise = &promise(schedule, seconds);
    store.promise(CLUSTER, promise, &[]).await?;
    store
        .prune(
            CLUSTER,
            &Index::new(CLUSTER).into(),
            Pruner {
                instance: INSTANCE,
                promise,
                timeline: None,
            },
        )
        .await?;
    store.history(CLUSTER).await
}

async fn read_all(store: &SnapshotStore) -> Result<Vec<i64>, BackupError> {
    let mut reader = store.read_segments(None, CLUSTER, store.history(CLUSTER).await?.segments);
    let mut numbers = vec![];
    while let Some(segment) = reader.next().await? {
        numbers.extend(segment.revisions.iter().map(|revision| revision.number));
    }
    Ok(numbers)
}

#[tokio::test]
async fn overlapping_segments_give_each_revision_once_and_must_agree() {
    let mut segments: Vec<_> = (1..40).map(|after| segment(after, after + 1)).collect();
    segments.extend([segment(1, 30), segment(5, 5), segment(20, 45)]);
    let (_folder, store) = folder(&segments).await;
    assert_eq!(read_all(&store).await.unwrap(), (2..=45).collect::<Vec<_>>());
    let mut forked = segment(43, 50);
    forked.revisions[1].events[0].value.push(0);
    write(&store, &forked).await.unwrap();
    let error = read_all(&store).await.unwrap_err();
    assert!(error.to_string().contains("other events in revision 45"), "{error}");
    let (_folder, store) = folder(&[segment(1, 3), segment(4, 6)]).await;
    assert_eq!(read_all(&store).await.unwrap_err().reason, Reason::ArchiveCorrupt);
}

#[tokio::test]
async fn a_repeated_write_replaces_what_an_interrupted_one_left() {
    let (folder, store) = folder(&[]).await;
    let name = write(&store, &segment(1, 5)).await.unwrap();
    let file = folder.path().join(format!("{CLUSTER}/segments/{name}"));
    std::fs::write(&file, "half").unwrap();
    std::fs::write(format!("{}#1", file.display()), "half").unwrap();
    let history = store.history(CLUSTER).await.unwrap();
    assert_eq!((history.segments, history.truncated), (vec![], vec![name]));
    for _ in 0..2 {
        write(&store, &segment(1, 5)).await.unwrap();
        assert_eq!(read_all(&store).await.unwrap(), [2, 3, 4, 5]);
    }
    std::fs::write(file.with_file_name("anything.seg2"), "").unwrap();
    let error = prune(&store, "a", 0).await.unwrap_err();
    assert!(error.to_string().contains("format version 2"), "{error}");
    assert_eq!(store.snapshot_catalog(CLUSTER).await.unwrap().snapshots[0].revision, 1);
}

#[tokio::test]
async fn pruning_deletes_what_a_later_base_replaces() {
    let segments: Vec<_> = (0..9).map(|at| segment(at * 10 + 1, at * 10 + 11)).collect();
    let (_folder, store) = folder(&segments).await;
    store.write_entry(&snapshot(45, 45), None).await.unwrap();
    let left = prune(&store, "a", 20).await.unwrap();
    assert_eq!(left.snapshots, [snapshot(45, 45)]);
    assert_eq!(left.segments[0].after, 31);
}

#[tokio::test]
async fn a_short_window_keeps_the_longer_one_of_another_schedule_until_that_is_shortened() {
    let segments: Vec<_> = (0..9).map(|at| segment(at * 10 + 1, at * 10 + 11)).collect();
    let (_folder, store) = folder(&segments).await;
    store.write_entry(&snapshot(45, 45), None).await.unwrap();
    // As for a schedule that was suspended under an older release.
    let record = async || {
        store
            .promise(CLUSTER, &promise("short", 20), &[promise("long-1", 3600)])
            .await
            .unwrap()
    };
    record().await;
    assert_eq!(prune(&store, "short", 20).await.unwrap().segments.len(), 9);
    store.promise(CLUSTER, &promise("long-1", 20), &[]).await.unwrap();
    record().await;
    assert_eq!(prune(&store, "short", 20).await.unwrap().segments.len(), 6);
}

#[tokio::test]
async fn the_latest_snapshot_may_be_the_archivers() {
    let (_folder, store) = folder(&[segment(1, 20)]).await;
    store.write_entry(&snapshot(5, 5), None).await.unwrap();
    store.write_entry(&base(timeline(0), 9, 9), None).await.unwrap();
    let catalog = store.snapshot_catalog(CLUSTER).await.unwrap();
    let latest = catalog.latest_snapshot(Timestamp::now()).unwrap();
    assert_eq!(latest.revision, 9);
}

#[tokio::test]
async fn an_empty_cluster_does_not_hide_one_that_has_only_the_archivers_snapshots() {
    let (_folder, store) = folder(&[segment(1, 20)]).await;
    let mut empty = snapshot(1, 100);
    empty.cluster_id = muster_api::HexId(0xb);
    store.write_entry(&empty, None).await.unwrap();
    let catalog = store.snapshot_catalog(CLUSTER).await.unwrap();
    let found = catalog.find(RestoreTarget::End, Scope::Name, Timestamp::now());
    assert_eq!(found.unwrap_err().reason, Reason::BackupAmbiguous);
}

/// The store `s3://bucket/etcd` at this service.
pub(super) async fn serve<S, B>(service: S) -> SnapshotStore
where
    S: Service<Request<Incoming>, Response = Response<B>, Error = !, Future: Send> + Clone + Send + 'static,
    B: Body<Data = Bytes, Error = !> + Send + 'static,
{
    muster_http::crypto::install();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let settings = tempfile::tempdir().unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    for (name, value) in [
        ("AWS_ENDPOINT", endpoint.as_str()),
        ("AWS_ACCESS_KEY_ID", "a"),
        ("AWS_SECRET_ACCESS_KEY", "b"),
        ("NO_PROXY", "127.0.0.1"),
    ] {
        std::fs::write(settings.path().join(name), value).unwrap();
    }
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let server = hyper::server::conn::http1::Builder::new();
            tokio::spawn(server.serve_connection(hyper_util::rt::TokioIo::new(stream), service.clone()));
        }
    });
    open("s3://bucket/etcd", Some(settings.path().to_owned()))
}

/// A bucket that answers with the status that `answer` gives a request, and says that objects have `size`. Returns the statuses, too.
async fn bucket(size: u64, answer: fn(&Request<Incoming>) -> u16) -> (SnapshotStore, Arc<Mutex<Vec<u16>>>) {
    let statuses = Arc::new(Mutex::new(vec![]));
    let noted = Arc::clone(&statuses);
    let service = hyper::service::service_fn(move |request: Request<Incoming>| {
        let (status, size) = (answer(&request), if request.method() == "HEAD" { size } else { 0 });
        noted.lock().unwrap().push(status);
        async move {
            _ = request.collect().await;
            let response = Response::builder().status(status).header("etag", "1");
            Ok::<_, !>(
                response
                    .header("content-length", size)
                    .body(Empty::<Bytes>::new())
                    .unwrap(),
            )
        }
    });
    (serve(service).await, statuses)
}

#[tokio::test]
async fn a_bucket_needs_no_checksums_conditions_or_overwriting() {
    let plain = |request: &Request<Incoming>| {
        let has = |name| request.headers().contains_key(name);
        if has("x-amz-checksum-sha256") || has("if-none-match") {
            400
        } else {
            200
        }
    };
    let (store, statuses) = bucket(0, plain).await;
    let name = write(&store, &segment(1, 2)).await.unwrap();
    write(&store, &segment(2, 3)).await.unwrap();
    assert_eq!(*statuses.lock().unwrap(), [400, 200, 200]);
    let (store, _) = bucket(name.size, |request| if request.method() == "PUT" { 403 } else { 200 }).await;
    assert_eq!(write(&store, &segment(1, 2)).await, Ok(name));
    assert_eq!(
        write(&store, &segment(1, 90)).await.unwrap_err().reason,
        Reason::StoreRefused
    );
}
