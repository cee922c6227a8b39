//! etcd as the archiver's source: the choice of a member, and the streams of revisions, reads and checkpoints from it.

mod assembler;
mod checkpoints;
mod choice;
mod feed;
mod leases;
mod member;
mod rpc;

pub(super) use checkpoints::Checkpoints;
pub(super) use choice::choose;
pub(super) use feed::{Input, feed};
pub(super) use member::Member;
