//! Access to the cluster that is backed up: which member provides the snapshot, and whether the others have the same
//! data.

mod key_value;
mod majority;
mod snapshot;
mod source;
pub(crate) mod verify;

pub(crate) use key_value::KeyValue;
pub(crate) use majority::{Verdict, check_hash, check_member, judge, keep_majority};
pub(crate) use snapshot::{Received, receive};
pub(crate) use source::{LiveMember, SourceChoice, ask, choose, corrupt_member, find, tls};

/// etcd's error message, without the gRPC details around it.
fn error_message(error: &etcd_client::Error) -> String {
    match error {
        etcd_client::Error::GRpcStatus(status) if !status.message().is_empty() => status.message().to_owned(),
        other => other.to_string(),
    }
}
