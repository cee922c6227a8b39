//! The warning about agents that are older than the operator.

use muster_api::crd::compaction::EarlyCompaction;
use muster_api::crd::healing::HealingMode;
use muster_api::crd::leader_change::LeaderChange;
use muster_api::crd::sick_member::SickMemberPolicy;
use muster_api::crd::slow_disk::SlowDiskPolicy;
use muster_api::crd::status::SeatStatus;
use muster_api::values::revision::RevisionScale;
use muster_api::values::version::Version;

use super::HealthInput;

/// The operator's version, which is also that of the agents in new pods.
const OWN: &str = env!("CARGO_PKG_VERSION");

impl HealthInput<'_> {
    /// The message that lists the outdated agents and the fields that they ignore, and says how to replace them.
    pub(super) fn outdated_agents(&self) -> Option<String> {
        let own = OWN.parse::<Version>().ok()?;
        let wanted = |name: &str| (0..self.plan.size).any(|seat| self.names().pod(seat) == name);
        let behind = Vec::from_iter(
            self.status
                .seats
                .iter()
                .filter(|it| it.agent_predates(own) && wanted(&it.name)),
        );
        let names = behind.iter().map(|seat| match &seat.agent_version {
            Some(release) => format!("{} ({release})", seat.name),
            None => seat.name.clone(),
        });
        let ignored = match self.ignored_fields(&behind).join(", ") {
            fields if fields.is_empty() => fields,
            fields => format!(", and ignore {fields}"),
        };
        (!behind.is_empty()).then(|| {
            format!(
                "The agents of {} are older than {OWN}{ignored}. They are updated with the next pod template change, or \
                 one at a time if you set spec.agent.update: Rolling.",
                Vec::from_iter(names).join(", ")
            )
        })
    }

    /// The fields that are set, and that one of these agents does not know. Three releases have the version 0.1.0: the first
    /// reports none, and only the third follows orders.
    fn ignored_fields(&self, seats: &[&SeatStatus]) -> Vec<&'static str> {
        let spec = &self.cluster.spec;
        let before = |minor| seats.iter().any(|it| it.agent_predates(Version::new(0, minor, 0)));
        let before_orders = seats.iter().any(|it| !it.follows_orders);
        let fields = [
            ("spec.tls", spec.tls.is_some() && before(1)),
            ("spec.auth", spec.auth == Some(true) && before(1)),
            (
                "spec.defragmentation",
                spec.defragmentation.window.is_some() && before(1),
            ),
            ("spec.users", !spec.users.is_empty() && before_orders),
            (
                "spec.healing",
                spec.healing.mode == HealingMode::Automatic && before_orders,
            ),
            ("spec.network.httpPort", spec.pods.http_port.is_some() && before_orders),
            (
                "spec.revisionScale",
                spec.revision_scale == Some(RevisionScale::Short) && before(2),
            ),
            (
                "spec.earlyCompaction",
                spec.early_compaction == EarlyCompaction::Enabled && before(2),
            ),
            (
                "spec.slowDiskPolicy",
                spec.slow_disk_policy == SlowDiskPolicy::Report && before(2),
            ),
            (
                "spec.leaderChange",
                spec.leader_change == LeaderChange::Assisted && before(3),
            ),
            ("spec.logFormat", spec.pods.json_logs && before(3)),
            (
                "spec.sickMemberPolicy",
                spec.sick_member_policy == Some(SickMemberPolicy::Restart) && before(4),
            ),
        ];
        fields
            .into_iter()
            .filter_map(|(field, is_ignored)| is_ignored.then_some(field))
            .collect()
    }
}
