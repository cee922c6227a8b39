//! Maintenance of etcd that does not change the membership.
//!
//! Each task runs in the background, so a slow request never delays the loop. Once per iteration, the task's
//! input is derived from a [`MemberView`].

mod applied_index;
mod auth;
mod certificate_check;
mod client_certificates;
mod data_check;
mod downgrade;
mod failover;
mod followers;
mod former_alarms;
mod hash_check;
mod next_password;
mod password;
mod planned_restart;
mod reach;
mod slow_disk;
mod space;
mod superseded;
mod task;
mod users;
pub(crate) mod wal_upgrade;

use std::sync::Arc;

use muster_api::protocol::status_report::DiskReport;
use muster_membership::Identity;
use tokio::sync::Notify;

use self::auth::AuthInput;
use self::certificate_check::CertificateCheck;
use self::data_check::DataCheck;
use self::downgrade::DowngradeStep;
use self::hash_check::HashCheck;
pub(crate) use self::password::Problem as PasswordProblem;
use self::password::RootPassword;
use self::reach::Reach;
use self::slow_disk::SlowDisk;
use self::space::Space;
use self::task::Task;
use self::wal_upgrade::WalMarker;
use super::context::Context;
use super::member::{LocalMember, MemberView};
use crate::kubernetes::{EventWriter, Publisher};

/// All maintenance tasks of one agent.
pub(crate) struct Maintenance {
    ctx: Arc<Context>,
    applied_index: Task<bool>,
    auth: Task<Option<AuthInput>>,
    pub(crate) certificate_check: CertificateCheck,
    client_certificates: Task<bool>,
    pub(crate) password: RootPassword,
    users: Task<Option<String>>,
    downgrade: Task<Option<DowngradeStep>>,
    failover: Task<Option<Identity>>,
    former_alarms: Task<bool>,
    pub(crate) space: Space,
    pub(crate) hash_check: HashCheck,
    pub(crate) data_check: DataCheck,
    /// The local revision, while etcd's own check has raised `CORRUPT` for this member.
    pub(crate) alarmed_at: Option<i64>,
    pub(crate) reach: Reach,
    slow_disk: SlowDisk,
    wal_upgrade: Task<bool>,
}

impl Maintenance {
    /// Starts the tasks. Those for authentication and users publish their results. `compared` is notified after each
    /// comparison of the members' data.
    pub(crate) fn start(
        ctx: &Arc<Context>,
        publisher: &Publisher,
        events: &EventWriter,
        compared: Arc<Notify>,
    ) -> Self {
        Self {
            ctx: ctx.clone(),
            applied_index: Task::spawn(|input| applied_index::run(ctx.clone(), input)),
            auth: auth::start(ctx, publisher.auth.clone()),
            certificate_check: CertificateCheck::start(ctx),
            client_certificates: Task::spawn(|input| client_certificates::run(ctx.clone(), input)),
            password: RootPassword::start(ctx),
            users: users::start(ctx, publisher.users.clone()),
            downgrade: Task::spawn(|input| downgrade::run(ctx.clone(), input)),
            failover: Task::spawn(|input| failover::run(ctx.clone(), input)),
            former_alarms: Task::spawn(|input| former_alarms::run(ctx.clone(), input)),
            space: Space::start(ctx),
            hash_check: HashCheck::start(ctx),
            data_check: DataCheck::start(ctx, compared),
            alarmed_at: None,
            reach: Reach::start(ctx),
            slow_disk: SlowDisk::start(ctx, events.clone()),
            wal_upgrade: Task::spawn(|input| wal_upgrade::run(ctx.clone(), input)),
        }
    }

    /// Updates the input of every task. The view is read-only, so a changed WAL marker is returned for the caller to record.
    pub(crate) fn update(&mut self, view: &MemberView<'_>) -> Option<WalMarker> {
        let marker = wal_upgrade::update(&self.wal_upgrade, view);
        self.applied_index.set(applied_index::is_stalled(view));
        self.downgrade.set(downgrade::due(&self.ctx, view));
        self.failover.set(failover::input(&self.ctx, view));
        self.former_alarms.set(former_alarms::is_due(view));
        self.space.update(view);
        self.alarmed_at = view.usage.is_at_fault.then_some(view.usage.revision.cast_signed());
        self.reach.update(view);
        self.slow_disk.update(&self.ctx, view);
        self.auth.set(auth::input(&self.ctx, view));
        self.certificate_check.update(view);
        self.client_certificates
            .set(client_certificates::is_due(&self.ctx, view));
        self.users.set(users::input(&self.ctx, view));
        self.password.update(view);
        marker
    }

    /// Updates the comparison of the members' data. Its finding is an input of the core, so this precedes the decision.
    pub(crate) fn check_data(&mut self, member: &mut LocalMember) {
        self.data_check.update(member, &self.hash_check);
    }

    /// The speed of the local disk, for the other agents.
    pub(crate) fn disk_report(&self) -> DiskReport {
        let mut report = self.slow_disk.report();
        // A member with divergent data must not become the leader, which sends its data to every joiner.
        report.fast_fsync_micros.take_if(|_| self.data_differs_at().is_some());
        report
    }

    /// The fsync latency for the seat's status; `None` unless the local disk is slow.
    pub(crate) fn slow_fsync_milliseconds(&self) -> Option<i64> {
        self.slow_disk.published()?.as_millis().try_into().ok()
    }

    /// The revision at which the local data differs from that of the majority, if it does.
    pub(crate) fn data_differs_at(&self) -> Option<i64> {
        self.data_check.differs_at().or(self.alarmed_at)
    }
}
