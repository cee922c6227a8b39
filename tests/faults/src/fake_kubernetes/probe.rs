//! The kubelet's readiness probe: whether Services may send clients to a pod.

use std::cell::Cell;
use std::net::Ipv4Addr;
use std::rc::Rc;
use std::time::Duration;

use anyhow::Result;
use muster_api::protocol::names::READINESS_PORT;
use muster_test_support::http;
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
    let stream = TcpStream::connect((address, READINESS_PORT)).await?;
    http::get(stream, "/readyz").await?.ok().map(drop)
}
