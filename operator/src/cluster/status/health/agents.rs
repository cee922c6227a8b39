//! The releases of the agents beside the operator's own.

use muster_api::version::Version;

use super::HealthInput;

/// The operator's release, and so that of the agents in new pods.
const OWN: &str = env!("CARGO_PKG_VERSION");

impl HealthInput<'_> {
    /// The agents of an earlier release than the operator, and the way to replace them; none if there are none. One that
    /// does not say its release is of an earlier one, which could not.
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
                "The agents of {} are of an earlier release than {OWN}. They are replaced with the next change of the pods, or one by one with spec.agent.update: Rolling.",
                behind.join(", ")
            )
        })
    }
}
