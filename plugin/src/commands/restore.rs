//! `restore`: uploads a snapshot file to bootstrap a new cluster.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use http_body_util::Empty;
use http_body_util::channel::{Channel, Sender};
use hyper::body::{Body, Bytes};
use hyper::header::{CONTENT_LENGTH, HOST};
use hyper::{Request, StatusCode};
use k8s_openapi::jiff::Timestamp;
use muster_api::protocol::names::SNAPSHOT_PORT;
use muster_api::protocol::snapshot_source::{SOURCE_HEADER, SnapshotSource};
use muster_api::{Names, Reason};
use muster_http::client::Connection;
use muster_snapshot::{UnpackError, UnpackOptions, unpack};
use tokio::runtime::Handle;

use super::snapshot::progress::TransferProgress;
use crate::forward::{request_error, secured};
use crate::kubernetes::ApiAccess;
use crate::objects::{cluster, pods};
use crate::output::print;
use crate::patience::{LONGEST_STEP, Patience};
use crate::text::bytes;

/// Interval between checks whether the seat is ready for a snapshot.
const PAUSE: Duration = Duration::from_secs(1);
/// Timeout for one such check.
const ANSWER: Duration = Duration::from_secs(20);
/// Maximum size of a response, which is a short message.
const LONGEST: usize = 4096;

/// Upload a snapshot file to bootstrap a new cluster
///
/// The EtcdCluster must set `spec.bootstrap.restore.fromFile: true`. Its first member waits for the file, and the others
/// then join it. A snapshot is never restored over existing data.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster snapshot db db.snapshot
  kubectl apply -f copy.yaml                   creates `copy` with spec.bootstrap.restore.fromFile: true
  kubectl muster restore copy db.snapshot

The file can come from `etcdctl snapshot save` or another tool. It can be uncompressed, or packed with gzip, zlib, zstd,
xz, bzip2, lz4, zip or tar, up to 128 GiB unpacked. The command reads its client certificate from the Secret
NAME-agent-tls.")]
pub(crate) struct RestoreArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Snapshot file
    file: PathBuf,
    /// Accept a database whose hash is missing or wrong, such as a copy of member/snap/db
    #[arg(long)]
    skip_hash_check: bool,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &RestoreArguments) -> Result<()> {
    let (name, file) = (&arguments.name, &arguments.file);
    let options = UnpackOptions::new(arguments.skip_hash_check);
    let (size, source) = check(file, options).with_context(|| format!("{} was not uploaded", file.display()))?;
    wait_for_seat(kubernetes, name).await?;
    let (parts, body) = Channel::<Bytes, anyhow::Error>::new(1);
    // Dropping the upload ends the request body.
    let upload = SnapshotUpload {
        parts,
        runtime: Handle::current(),
        sent: 0,
        size,
        progress: TransferProgress::start(),
    };
    let request = Request::put("/snapshot")
        .header(HOST, name)
        .header(CONTENT_LENGTH, size);
    let request = request.header(SOURCE_HEADER, source.to_header()).body(body)?;
    let content = std::fs::File::open(file)?;
    let send = tokio::task::spawn_blocking(move || unpack(content, upload, options));
    let (sent, answer) = tokio::join!(send, ask_seat(kubernetes, name, request));
    match sent? {
        // The response says why the seat stopped reading.
        Ok(_) | Err(UnpackError::Write(_)) => {}
        Err(error) => return Err(error).with_context(|| format!("cannot read {}", file.display())),
    }
    match answer? {
        (StatusCode::OK, _) => print(&format!(
            "Uploaded the snapshot ({}) to {name}-0, which will bootstrap {name} from it.\nFollow the progress with {}.\n",
            bytes(size),
            kubernetes.kubectl.muster(&format!("status {name} --watch"))
        )),
        (status, words) => bail!("{name}-0 rejected the snapshot ({status}): {words}"),
    }
}

/// Reads the file once, so that a corrupt one is not sent. Returns the size of the snapshot in it, and its description.
fn check(file: &Path, options: UnpackOptions) -> Result<(u64, SnapshotSource)> {
    let content = std::fs::File::open(file)?;
    let modified = content.metadata()?.modified().ok();
    let modified = modified.and_then(|time| Timestamp::try_from(time).ok());
    let source = SnapshotSource {
        key: file.file_name().map(|name| name.to_string_lossy().into_owned()),
        taken_at: modified.map(|time| format!("{time:.0}")),
        ..SnapshotSource::default()
    };
    Ok((unpack(content, io::sink(), options)?, source))
}

/// The body of the request, as the unpacking thread writes it.
struct SnapshotUpload {
    parts: Sender<Bytes, anyhow::Error>,
    runtime: Handle,
    sent: u64,
    size: u64,
    progress: TransferProgress,
}

impl Write for SnapshotUpload {
    fn write(&mut self, part: &[u8]) -> io::Result<usize> {
        let sent = self
            .runtime
            .block_on(self.parts.send_data(Bytes::copy_from_slice(part)));
        sent.map_err(io::Error::other)?;
        self.sent += part.len() as u64;
        self.progress.show(self.sent, self.size.saturating_sub(self.sent));
        Ok(part.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Waits until the first member is ready for a snapshot.
async fn wait_for_seat(kubernetes: &ApiAccess, name: &str) -> Result<()> {
    let why = kubernetes.kubectl.muster(&format!("why {name}"));
    let mut patience = Patience::new(LONGEST_STEP, "Run this command again afterwards".to_owned());
    loop {
        let status = cluster(kubernetes, name).await?.status.unwrap_or_default();
        ensure!(
            status.cluster_id.is_none(),
            "{name} is already bootstrapped, and a snapshot is never restored over existing data. Create a new EtcdCluster"
        );
        let request = Request::get("/snapshot").header(HOST, name).body(Empty::new())?;
        let asked = tokio::time::timeout(ANSWER, ask_seat(kubernetes, name, request)).await;
        if let Ok(Ok((StatusCode::OK, _))) = asked {
            return Ok(());
        }
        let mut seats = status.seats.iter();
        if let Some(seat) = seats.find(|seat| seat.reason == Reason::EtcdutlMissing.name()) {
            bail!(
                "{}: {}. Run this command again when the pod has that image",
                seat.name,
                seat.why
            );
        }
        patience.note(&format!(
            "Waiting until {name}-0 is ready for the snapshot. If this takes long, run {why}"
        ))?;
        tokio::time::sleep(PAUSE).await;
    }
}

/// Sends a request to the first member's agent. Returns the response's status code and message.
async fn ask_seat<B>(kubernetes: &ApiAccess, name: &str, request: Request<B>) -> Result<(StatusCode, String)>
where
    B: Body<Data = Bytes, Error: Into<Box<dyn std::error::Error + Send + Sync>>> + Send + 'static,
{
    let names = Names::new(name);
    let pod = pods(kubernetes, &names).await?.remove(&0);
    let pod = pod.with_context(|| format!("pod {name}-0 does not exist"))?;
    let mut connection = Connection::open(secured(kubernetes, &names, &pod, SNAPSHOT_PORT).await?).await?;
    let response = connection.request(request, LONGEST).await;
    let pod = names.pod(0);
    let response = response.map_err(|error| request_error(error, &pod, &pod))?;
    Ok((
        response.status(),
        String::from_utf8_lossy(response.body()).trim().to_owned(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_is_not_a_snapshot_is_not_sent() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("notes.txt");
        std::fs::write(&file, "to do").unwrap();
        let refusal = check(&file, UnpackOptions::new(false)).unwrap_err().to_string();
        assert!(refusal.contains("no etcd database"), "{refusal}");
        assert!(check(&folder.path().join("missing"), UnpackOptions::new(false)).is_err());
    }
}
