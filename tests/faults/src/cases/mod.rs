//! The cases: every step of every story, and every fault at that step.

pub(crate) mod fault;
pub(crate) mod heal;
pub(crate) mod large;
pub(crate) mod matrix;
pub(crate) mod play;
pub(crate) mod recover;
pub(crate) mod restore;
pub(crate) mod rollback;
pub(crate) mod seam;
pub(crate) mod sick;
pub(crate) mod step;
pub(crate) mod storage;
pub(crate) mod story;
pub(crate) mod table;
