//! The input and output of [`decide`](crate::decide()): [`Observed`] and [`Memory`] go in, and a [`Decision`] with
//! [`Action`]s comes out.

mod action;
mod decision;
mod ids;
mod memory;
mod observed;
mod rollback_step;

pub use action::{Action, ArchiveReason, Phase, StartPlan};
pub use decision::{Answer, Decision, Need, OrderState};
pub(crate) use decision::{Draft, either};
pub use ids::{ClusterId, MemberId, Seat, Time, founding_cluster_id, founding_member_id, founding_urls};
pub use memory::{Attempts, LearnerWatch, Line, Memory, OrderWatch, Rival, Turn, Wait};
pub(crate) use observed::Demand;
pub use observed::{
    Absence, AgentReport, Birth, BirthPhase, Deletion, Difference, Disk, Endpoint, EtcdStatus, FailedStarts,
    FirstStart, Freshness, Identity, Launcher, LimitGap, Live, Me, Member, MemberList, Observed, Order, Peer,
    PlannedRestart, Preparation, Prepared, Provenance, Published, Reading, Repair, RestartPurpose, RestartStage,
    Rollback, RollbackNotes, RollbackProgress, RollbackRequest, RollbackState, Service, Stop, StoreListing, Unread,
    VersionGap, Wanted, Workload,
};
pub use rollback_step::RollbackStep;
