//! Probes for the request limits of a member, which etcd reports nowhere. Each probe is a read that finds nothing.

use std::time::Duration;

use etcd_client::{Client, GetOptions, Txn, TxnOp};

use super::{Etcd, Failure};

/// The timeout for a probe.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The messages with which etcd and gRPC reject a request above a limit.
const OVER_LIMIT: [&str; 3] = ["too many operations", "larger than max", "request is too large"];
/// Bytes that gRPC accepts on top of `--max-request-bytes` (`grpcOverheadBytes` in etcd).
const OVERHEAD: u64 = 512 << 10;
/// The largest probes. Seats with higher limits are not compared.
const MOST_BYTES: u64 = 16 << 20;
const MOST_OPERATIONS: u64 = 50_000;

impl Etcd {
    /// Whether the member accepts a transaction with more than `operations` operations.
    pub(crate) async fn accepts_more_operations(&self, url: &str, operations: u64) -> Result<bool, Failure> {
        if operations > MOST_OPERATIONS {
            return Ok(false);
        }
        let reads: Vec<TxnOp> = (0..=operations).map(|_| TxnOp::get("\0", Some(nothing()))).collect();
        let probe = |mut client: Client| async move { client.txn(Txn::new().and_then(reads)).await.map(drop) };
        accepted(self.ask(url, TIMEOUT, probe).await)
    }

    /// Whether the member accepts a request larger than `bytes`.
    pub(crate) async fn accepts_more_bytes(&self, url: &str, bytes: u64) -> Result<bool, Failure> {
        if bytes > MOST_BYTES {
            return Ok(false);
        }
        let key = vec![0; (bytes + OVERHEAD) as usize];
        let probe = |mut client: Client| async move { client.get(key, Some(nothing())).await.map(drop) };
        accepted(self.ask(url, TIMEOUT, probe).await)
    }
}

/// Options for a serializable read that returns no values.
fn nothing() -> GetOptions {
    GetOptions::new().with_serializable().with_count_only()
}

/// Interprets the result of a probe. A failure that says nothing about the limit, such as a timeout, stays a failure.
fn accepted(answer: Result<(), Failure>) -> Result<bool, Failure> {
    match answer {
        Ok(()) => Ok(true),
        // etcd checks the limits before the permissions.
        Err(failure) if failure.is_auth_error() => Ok(true),
        Err(Failure::Unknown(why)) if !OVER_LIMIT.iter().any(|phrase| why.contains(phrase)) => {
            Err(Failure::Unknown(why))
        }
        Err(_) => Ok(false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_rejection_shows_that_the_limit_is_not_higher() {
        let unknown = |why: &str| accepted(Err(Failure::Unknown(why.to_owned()))).ok();
        assert_eq!(unknown("etcdserver: too many operations in txn request"), Some(false));
        assert_eq!(
            unknown("grpc: received message larger than max (2097160 vs. 2097152)"),
            Some(false)
        );
        assert_eq!(unknown("no answer from http://old:2379 within 5 s"), None);
        assert_eq!(unknown("etcdserver: permission denied"), Some(true));
    }
}
