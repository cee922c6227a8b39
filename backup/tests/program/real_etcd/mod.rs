//! The continuous backup against real etcd: what the archiver has stored is restored, and compared with the source.
//!
//! `make archive` runs these tests with each minor version.

mod archiving;
pub(crate) mod bench;
mod cases;
mod damage;
pub(crate) mod members;
mod newest;
mod recipients;
mod sample;
mod seeded;
mod uneven;
mod verify;
mod workload;
