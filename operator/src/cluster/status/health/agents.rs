//! The warning about agents that are older than the operator.

use muster_api::values::version::Version;

use super::HealthInput;

/// The operator's version, which is also that of the agents in new pods.
const OWN: &str = env!("CARGO_PKG_VERSION");

impl HealthInput<'_> {
    /// The message that lists the outdated agents and says how to replace them. An agent that reports no version is
    /// outdated: those of format version 1 do not report one.
    pub(super) fn outdated_agents(&self) -> Option<String> {
        let own = OWN.parse::<Version>().ok()?;
        let wanted = |name: &str| (0..self.plan.size).any(|seat| self.names().pod(seat) == name);
        let behind = self.status.seats.iter().filter_map(|seat| {
            let (release, told) = match &seat.agent_version {
                Some(release) => (release.parse::<Version>().ok()?, format!("{} ({release})", seat.name)),
                None => (Version::new(0, 0, 0), seat.name.clone()),
            };
            (release < own && wanted(&seat.name)).then_some(told)
        });
        let behind: Vec<String> = behind.collect();
        (!behind.is_empty()).then(|| {
            format!(
                "The agents of {} are older than {OWN}. They are updated with the next pod template change, or one at \
                 a time if you set spec.agent.update: Rolling.",
                behind.join(", ")
            )
        })
    }
}
