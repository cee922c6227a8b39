//! Orders: annotations that request one operation on a cluster, and the status that answers each.

pub mod replacement;
pub mod rollback;
