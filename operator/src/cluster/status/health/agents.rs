//! The warning about agents that are older than the operator.

use muster_api::crd::status::MINIMUM_AGENT;
use muster_api::values::version::Version;

use super::HealthInput;

/// The operator's version, which is also that of the agents in new pods.
const OWN: &str = env!("CARGO_PKG_VERSION");

impl HealthInput<'_> {
    /// The message that lists the outdated agents, and says how to replace them.
    pub(super) fn outdated_agents(&self) -> Option<String> {
        let own = OWN.parse::<Version>().ok()?;
        let wanted = |name: &str| (0..self.plan.size).any(|seat| self.names().pod(seat) == name);
        let seats = self.status.seats.iter();
        let behind = Vec::from_iter(seats.filter(|seat| seat.agent_predates(own) && wanted(&seat.name)));
        if behind.is_empty() {
            return None;
        }
        let names = behind.iter().map(|seat| match &seat.agent_version {
            Some(release) => format!("{} ({release})", seat.name),
            None => seat.name.clone(),
        });
        let names = Vec::from_iter(names).join(", ");
        let mut message = format!(
            "The agents of {names} are older than {OWN}, and lack its fixes. They are updated with the next pod template \
             change, or one at a time if you set spec.agent.update: Rolling."
        );
        if !behind.iter().all(|seat| seat.has_supported_agent()) {
            message += &format!(
                " Update them now, and remove spec.agent.image if it names their release: agents before {MINIMUM_AGENT} \
                 are not supported and may ignore parts of the spec, and the operator starts no healing or rollback with them."
            );
        }
        Some(message)
    }
}
