//! Probes for the request limits of a member, which etcd reports nowhere. Each probe is a read that finds nothing.

use std::time::Duration;

use etcd_client::{Client, GetOptions, Txn, TxnOp};

use super::{Etcd, Failure};

/// Time for a probe.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Bytes that gRPC accepts on top of `--max-request-bytes` (`grpcOverheadBytes` in etcd).
const OVERHEAD: u64 = 512 << 10;
/// The largest probes. Seats with higher limits are not compared.
const MOST_BYTES: u64 = 16 << 20;
const MOST_OPERATIONS: u64 = 50_000;

impl Etcd {
    /// True if the member accepts a transaction with more than `operations`.
    pub(crate) async fn accepts_more_operations(&self, url: &str, operations: u64) -> bool {
        if operations > MOST_OPERATIONS {
            return false;
        }
        let reads: Vec<TxnOp> = (0..=operations).map(|_| TxnOp::get("\0", Some(nothing()))).collect();
        let probe = |mut client: Client| async move { client.txn(Txn::new().and_then(reads)).await.map(drop) };
        accepted(self.ask(url, TIMEOUT, probe).await)
    }

    /// True if the member accepts a request of more than `bytes`.
    pub(crate) async fn accepts_more_bytes(&self, url: &str, bytes: u64) -> bool {
        if bytes > MOST_BYTES {
            return false;
        }
        let key = vec![0; (bytes + OVERHEAD) as usize];
        let probe = |mut client: Client| async move { client.get(key, Some(nothing())).await.map(drop) };
        accepted(self.ask(url, TIMEOUT, probe).await)
    }
}

/// A read that the member answers by itself, without values.
fn nothing() -> GetOptions {
    GetOptions::new().with_serializable().with_count_only()
}

fn accepted(answer: Result<(), Failure>) -> bool {
    answer
        .inspect_err(|error| tracing::debug!(%error, "an old member does not accept a request above the seats' limit"))
        .is_ok()
}
