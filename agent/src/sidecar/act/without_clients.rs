//! Restarts etcd with its client ports closed to other pods, for a planned restart.

use std::net::SocketAddr;

use muster_api::protocol::names::CLIENT_PORT;
use muster_membership::RestartStage::{Requested, Restarting, Running};

use super::Executor;
use crate::socket::protocol::{StartOrder, StopManner};
use crate::socket::server::LauncherPhase;

impl Executor {
    /// Stops etcd, unless the request has just expired.
    pub(super) fn restart_without_clients(&self) -> anyhow::Result<()> {
        let LauncherPhase::Running { plan, .. } = self.ctx.launcher.state().phase else {
            anyhow::bail!("etcd is not running");
        };
        if self.ctx.advance_restart(Requested, Some(Restarting)) {
            self.ctx.launcher.send_restart(plan, StopManner::AfterRequests)?;
        }
        Ok(())
    }

    /// Closes the client ports, if this is the start that follows such a stop.
    pub(super) fn close_ports_if_due(&self, order: &mut StartOrder) {
        if !self.ctx.advance_restart(Restarting, Some(Running)) {
            return;
        }
        order.args.push("--socket-reuse-port".into());
        for port in [CLIENT_PORT].into_iter().chain(self.ctx.config.http_port) {
            let addresses = self.ctx.config.addresses().into_iter();
            order.closed.extend(addresses.map(|ip| SocketAddr::new(ip, port)));
        }
    }
}
