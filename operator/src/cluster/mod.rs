//! The EtcdCluster controller. Start reading at [`reconcile`](mod@reconcile), which runs the pipeline:
//!
//! ```text
//!   observe ─▶ spec ─▶ apply::prerequisites ─▶ desired ─▶ plan ─▶ build ─▶ apply ─▶ status
//!    reads     pure          writes             pure      pure    pure     writes   writes
//! ```
//!
//! [`watch`] fills the [`cache`] and the queue of the [`controller`]. [`steady`] skips a cluster that needs no write.
//!
//! [`precedence`] says which operation waits for which. The sizing path is `plan/size_input.rs`, `plan/size.rs` and `build/stateful_set.rs`.

pub(crate) mod apply;
pub(crate) mod build;
pub(crate) mod cache;
pub(crate) mod controller;
pub(crate) mod desired;
pub(crate) mod observe;
pub(crate) mod plan;
pub(crate) mod precedence;
pub(crate) mod reconcile;
pub(crate) mod spec;
pub(crate) mod state;
pub(crate) mod status;
pub(crate) mod steady;
pub(crate) mod watch;
