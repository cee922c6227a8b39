//! The kubelet's readiness probe: whether Services may send clients to a pod.

use std::cell::Cell;
use std::net::Ipv4Addr;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Result, ensure};
use muster_api::names::READINESS_PORT;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::AbortHandle;
use tokio::time::timeout;

/// Shorter than the kubelet's period of 1 s, so that cases need not wait for it.
const PERIOD: Duration = Duration::from_millis(200);
const PATIENCE: Duration = Duration::from_secs(1);

/// Asks the pod at `address` each [`PERIOD`], until aborted, and notes in `ready` what it says.
pub(crate) fn keep(address: Ipv4Addr, ready: Rc<Cell<bool>>) -> AbortHandle {
    let task = async move {
        loop {
            let answer = timeout(PATIENCE, ask(address)).await;
            ready.set(matches!(answer, Ok(Ok(()))));
            tokio::time::sleep(PERIOD).await;
        }
    };
    tokio::task::spawn_local(task).abort_handle()
}

async fn ask(address: Ipv4Addr) -> Result<()> {
    let mut stream = TcpStream::connect((address, READINESS_PORT)).await?;
    stream.write_all(b"GET /readyz HTTP/1.0\r\n\r\n").await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    let status = answer.split(' ').nth(1);
    ensure!(status == Some("200"), "{answer}");
    Ok(())
}
