//! The membership core: a pure function, [`decide()`], that chooses the next actions of one agent from its
//! observations.
//!
//! ```text
//!   agent crate                               this crate
//!   ───────────                               ──────────
//!   observe: volume, launcher, API server,
//!            local etcd, peers      ──────▶  decide(&Observed, &Memory, now)
//!   act, then observe again         ◀──────     -> Decision { actions, needs, phase, reason, why, … }
//! ```
//!
//! The crate has no I/O, clock or randomness, and no Kubernetes types or clients. The same input always gives the same
//! decision, so the model checker explores the very function that ships. Messages do name Kubernetes objects, and the
//! commands that they suggest are all in `advice`.
//!
//! # Terms
//!
//! - A **seat** is a StatefulSet ordinal. It is **wanted** if the ordinal is below the desired size.
//! - The **birth record** is a ConfigMap that says whether the cluster was bootstrapped, and with which ID. The
//!   **founder** is the seat that **claims** it, by compare-and-swap, to bootstrap the cluster.
//! - The **launcher** is PID 1 of the etcd container, and starts etcd with the agent's [`StartPlan`]. The **hook** is
//!   that container's preStop hook, which blocks until the agent releases it.
//! - A **fenced** member list was read after a linearizable read on the same endpoint, so it does not come from a
//!   lagging or partitioned member. A member is **live** if it responds now, with this cluster's ID.
//! - An **order** is an annotation with which the operator or an administrator requests a replacement or a rollback.
//! - To **archive** data is to move it to `archive/` on the same volume. The manual says *set aside*.
//!
//! # Modules
//!
//! ```text
//!   types/        the input (Observed), the output (Decision, Action), and the state between calls (Memory)
//!   decide ─┬─ starting/  etcd is not running ─┬─ bootstrap, join           no WAL
//!           │                                  ├─ resume, copies            a WAL
//!           │                                  └─ adoption, migration       data or members of another cluster
//!           ├─ running/   etcd is running ─────┬─ leave, turn               the seat is unwanted, or its pod terminates
//!           │                                  ├─ defragmentation           the member restarts without clients
//!           │                                  ├─ promote, learner_restart  the member is a learner
//!           │                                  ├─ address                   its peer URL must change
//!           │                                  ├─ housekeeping, replacement, retirement,
//!           │                                  │  birth_record, publication work on behalf of other members
//!           │                                  └─ outage                    there is no leader
//!           └─ recovery/  a new cluster replaces the old one: after quorum loss, or in a rollback
//!   quorum, transferee, rejoin, backoff, advice, timing    shared by these
//!   second_cluster  a seat whose data is of another cluster than another seat's
//!   other_data    a voter whose data differs from the majority's, according to a `comparison`
//!   busy          whether an etcd that does not serve makes progress
//!   sickness/     the restart of a member that cannot serve beside a quorum, which the agent asks for apart from `decide`
//!   leader_change the raft messages of an assisted leader change, which the agent asks for step by step
//! ```
//!
//! Most stages are a list of preconditions that returns `Result<Draft, Draft>`; a `Draft` is an unfinished [`Decision`].
//! `Err` is not a failure but an early decision: to read a stale [`Reading`] again, or to wait with a message that names
//! the missing precondition.
//!
//! # Guarantees
//!
//! Every action keeps these invariants through any crash, restart or partition. `docs/design/invariants.md` has their
//! exceptions and limits.
//!
//! 1. **One cluster.** Once the birth record is claimed, only the volume that it names starts etcd as a new cluster,
//!    and only if that volume never had a WAL (`starting::bootstrap`, `starting::bootstrap_claim`). Of two clusters
//!    whose volumes meet, one waits (`second_cluster`).
//! 2. **No amnesia.** An empty volume never starts under a member ID that an earlier volume used. The old member is
//!    removed and a new learner is added (`starting::join`).
//! 3. **Quorum.** A seat always joins as a learner. A voter is removed, or a learner promoted, only if the live voters
//!    are a quorum of the resulting configuration ([`quorum`]).
//! 4. **A healthy member of a wanted seat is never removed** ([`quorum`], `running::leave`, `running::housekeeping`).
//!    One with [`other_data`] sets that aside only while a majority that agrees serves without it.
//! 5. **A live voter of a wanted seat remains** after every removal ([`quorum`]).
//! 6. **Uncertainty never acts.** A failed or stale read justifies no change. An unresponsive voter of a wanted seat is
//!    removed only if a replacement order names it (`running::replacement`).
//! 7. **Data comes first.** Only a requested rollback (`recovery::rollback`) or invariant 1 stops a cluster that is serving.
//! 8. **Nothing is deleted in order to join.** Data that blocks a join is archived (`rejoin`, `starting::resume`). The
//!    newest copy of a member's data is kept until the seat votes again. The operator deletes a PVC only after an agent
//!    has confirmed the removal that the operator ordered (`running::replacement`).

pub mod advice;
mod backoff;
pub mod busy;
pub mod comparison;
mod decide;
pub mod leader_change;
pub mod other_data;
pub mod quorum;
mod recovery;
mod rejoin;
mod running;
mod second_cluster;
pub mod sickness;
mod starting;
pub mod timing;
pub mod transferee;
mod types;

pub use decide::decide;
pub use muster_reasons::Reason;
pub use starting::join_order::LEARNER_PLACES;
pub use types::*;
