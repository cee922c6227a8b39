//! A rollback: the administrator's [`order`], and its request and progress in the birth [`record`].

pub mod order;
pub mod record;
