//! The cluster whose data are saved: which member gives them, and whether others have the same.

mod agreement;
mod key_value;
mod snapshot;
mod source;
pub(crate) mod verify;

pub(crate) use agreement::{agree, compare};
pub(crate) use key_value::KeyValue;
pub(crate) use snapshot::{Received, receive};
pub(crate) use source::{LiveMember, SourceChoice, ask, choose, corrupt_member, tls};

/// A failed request to etcd in its own words, without what gRPC has to say around them.
fn words(error: &etcd_client::Error) -> String {
    match error {
        etcd_client::Error::GRpcStatus(status) if !status.message().is_empty() => status.message().to_owned(),
        other => other.to_string(),
    }
}
