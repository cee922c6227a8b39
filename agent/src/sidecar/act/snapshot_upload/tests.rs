//! Tests of the upload, over a real socket.

use tokio::io::AsyncReadExt as _;

use super::*;

/// A snapshot of an empty database of one sector, and its SHA-256.
fn snapshot() -> Vec<u8> {
    const HASH: &str = "076a27c79e5ace2a3d47f9dd2e83e4ff6ea8872b3c2218f66c92b89b55f36560";
    let hash = (0..64).step_by(2).map(|at| u8::from_str_radix(&HASH[at..at + 2], 16));
    let hash: Vec<u8> = hash.map(Result::unwrap).collect();
    [vec![0; 512], hash].concat()
}

/// Sends `body` with a content length of `length`, and returns the response. Disconnects early if `body` is
/// shorter.
async fn send(address: SocketAddr, length: usize, body: &[u8]) -> String {
    let mut stream = TcpStream::connect(address).await.unwrap();
    let head = format!("PUT /rollback/a HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n");
    stream.write_all(head.as_bytes()).await.unwrap();
    stream.write_all(body).await.unwrap();
    if body.len() < length {
        return String::new();
    }
    let mut answer = String::new();
    _ = stream.read_to_string(&mut answer).await;
    answer
}

/// Like `send`, but retries until the server has noticed that the previous sender is gone.
async fn answered(address: SocketAddr, length: usize, body: &[u8]) -> String {
    loop {
        let answer = send(address, length, body).await;
        if !answer.starts_with("HTTP/1.1 409") {
            return answer;
        }
    }
}

async fn open(folder: &Path) -> (SnapshotUpload, SocketAddr, Arc<Notify>) {
    open_for(folder, None).await
}

async fn open_for(folder: &Path, rollback: Option<&str>) -> (SnapshotUpload, SocketAddr, Arc<Notify>) {
    // The test fails if another process takes the port in between.
    let free = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();
    let uploaded = Arc::<Notify>::default();
    let file = Some(folder.join("snapshot-1.db"));
    // Between the sizes of the two databases that the tests send.
    let etcd = TargetEtcd {
        image: String::new(),
        options: vec![format!("{}=25000", QUOTA.flag)],
        client: Etcd::default(),
        password_file: Some(folder.join("password")).filter(|file| file.exists()),
        agents: "agents".into(),
        rollback: rollback.map(str::to_owned),
    };
    let upload = SnapshotUpload::open(free, Certificates::default(), file, etcd, uploaded.clone()).await;
    (upload.unwrap(), free, uploaded)
}

#[tokio::test]
async fn a_complete_snapshot_is_stored_before_the_response() {
    let folder = tempfile::tempdir().unwrap();
    let (_upload, address, uploaded) = open(folder.path()).await;
    let answer = send(address, snapshot().len(), &snapshot()).await;
    assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    assert_eq!(std::fs::read(folder.path().join("snapshot-1.db")).unwrap(), snapshot());
    uploaded.notified().await;
}

#[tokio::test]
async fn a_full_volume_is_reported_and_a_retry_can_succeed() {
    let folder = tempfile::tempdir().unwrap();
    let (_upload, address, _) = open(folder.path()).await;
    std::os::unix::fs::symlink("/dev/full", folder.path().join("snapshot-1.part")).unwrap();
    let answer = send(address, snapshot().len(), &snapshot()).await;
    assert!(answer.starts_with("HTTP/1.1 507"), "{answer}");
    assert!(
        answer.contains("cannot write the snapshot to the volume: No space left"),
        "{answer}"
    );
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
    let answer = send(address, snapshot().len(), &snapshot()).await;
    assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
}

#[tokio::test]
async fn a_truncated_or_corrupt_upload_leaves_no_files() {
    let folder = tempfile::tempdir().unwrap();
    let (_upload, address, _) = open(folder.path()).await;
    let whole = snapshot();
    let mut changed = whole.clone();
    changed[7] ^= 1;
    for (length, body, answer) in [
        (whole.len(), &whole[..100], ""),
        (100, &whole[..100], "HTTP/1.1 400"),
        (whole.len(), &changed[..], "HTTP/1.1 400"),
    ] {
        let said = answered(address, length, body).await;
        assert!(said.starts_with(answer), "{said}");
    }
    // A later, complete upload still succeeds.
    assert!(answered(address, whole.len(), &whole).await.starts_with("HTTP/1.1 200"));
    let files = std::fs::read_dir(folder.path()).unwrap().count();
    assert_eq!(files, 2, "the snapshot and its description");
}

#[tokio::test]
async fn a_database_above_the_quota_is_refused_with_the_flag_to_set() {
    let folder = tempfile::tempdir().unwrap();
    let (_upload, address, _) = open(folder.path()).await;
    let large = include_bytes!("../../../../../tests/corpus/database/etcd-3.7.3-with-a-branch.db");
    let answer = send(address, large.len(), large).await;
    assert!(answer.starts_with("HTTP/1.1 400"), "{answer}");
    assert!(answer.contains("--quota-backend-bytes=57344"), "{answer}");
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
    let small = include_bytes!("../../../../../tests/corpus/database/etcd-3.6.16.db");
    assert!(send(address, small.len(), small).await.starts_with("HTTP/1.1 200"));
}

#[tokio::test]
async fn only_a_database_for_the_current_request_is_staged() {
    let small = include_bytes!("../../../../../tests/corpus/database/etcd-3.6.16.db");
    for (id, body, answer, files) in [
        ("b", &[][..], "HTTP/1.1 404", 0),
        ("a", &snapshot()[..], "HTTP/1.1 400", 0),
        ("a", &small[..], "HTTP/1.1 200", 2),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let (_upload, address, _) = open_for(folder.path(), Some(id)).await;
        let said = send(address, body.len(), body).await;
        assert!(said.starts_with(answer), "{said}");
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), files);
    }
}
