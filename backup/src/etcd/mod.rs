//! Access to the cluster that is backed up: which member provides the snapshot, and whether the others have the same
//! data.

mod dialer;
mod key_value;
mod majority;
mod snapshot;
mod source;
pub(crate) mod verify;

pub(crate) use dialer::connector;
pub(crate) use key_value::KeyValue;
pub(crate) use majority::{Verdict, check_hash, check_member, judge, keep_majority};
pub(crate) use snapshot::{Received, receive};
pub(crate) use source::{LiveMember, SourceChoice, ask, choose, explain, find};
