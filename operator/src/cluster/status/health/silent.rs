//! The messages about seats that are out of reach: of Kubernetes, or of the leader.

use muster_api::crd::status::SeatStatus;
use muster_api::reasons::cure::Cure;

use super::HealthInput;
use crate::cluster::observe::PodView;
use crate::k8s::diagnose::absence::Sign;

impl HealthInput<'_> {
    /// The message that lists the seats with stale entries, and since when they are stale.
    pub(super) fn silent_seats(&self) -> Option<String> {
        let silent = self.current_seats().filter_map(|seat| self.silence(seat));
        let silent: Vec<String> = silent.collect();
        (!silent.is_empty()).then(|| format!("{}. status.seats shows the last known state.", silent.join(". ")))
    }

    /// The message about agents whose tokens name a deleted ServiceAccount. They cannot report that themselves.
    pub(super) fn stale_tokens(&self) -> Option<String> {
        let pods = Vec::from_iter(self.pods.iter().filter(|pod| pod.stale_token).map(|pod| &*pod.name));
        (!pods.is_empty()).then(|| {
            let stays = self.pods.iter().any(|pod| pod.stale_token && !pod.terminating);
            let cure = (stays && self.outdated == 0 && !self.unseen).then(|| format!("; {}", self.cure(&Cure::RenewTokens)));
            format!(
                "ServiceAccount {} was recreated, so the API server rejects the agents of {} until the kubelet renews their \
                 tokens, within 50 min. Meanwhile their status is stale, and their members cannot leave{}.",
                self.names().agent_account(),
                pods.join(", "),
                cure.unwrap_or_default()
            )
        })
    }

    /// The message about members to which the leader has no connection. Kubernetes takes a minute to notice a lost node.
    pub(super) fn unreachable(&self) -> Option<String> {
        let leads = |seat: &&SeatStatus| Some(&seat.name) == self.status.leader.as_ref() && self.is_ready(seat);
        let leader = self.current_seats().find(leads)?;
        let members = self
            .status
            .members
            .iter()
            .filter(|it| leader.unreachable_members.contains(&it.id));
        let seats = members.filter_map(|it| Some((self.names().seat_of_peer_url(&it.peer_url)?, &it.peer_url)));
        let (names, urls): (Vec<String>, Vec<&str>) = seats.map(|(seat, url)| (self.names().pod(seat), &**url)).unzip();
        (!names.is_empty()).then(|| {
            format!(
                "The leader, {}, has no connection to {}, which Kubernetes has not noticed yet. Check the node and the \
                 network between the pods: nothing arrives from {}.",
                leader.name,
                names.join(", "),
                urls.join(", ")
            )
        })
    }

    /// The sentences about pods that cannot terminate because their nodes do not respond, each after a space.
    pub(super) fn stuck_pods(&self) -> String {
        let sentence = |pod: &PodView| {
            pod.absence.filter(|absence| absence.sign == Sign::Silent)?;
            let (name, node) = (&pod.name, pod.node.as_ref()?);
            Some(format!(
                " {name} cannot terminate, because its node does not respond. If the node is gone for good, run \
                 `kubectl delete node {node}`."
            ))
        };
        self.pods.iter().filter_map(sentence).collect()
    }

    /// The message to show instead of the seat's own, if its entry is stale.
    pub(super) fn silence(&self, seat: &SeatStatus) -> Option<String> {
        let silence = self.pods.iter().find(|pod| pod.name == seat.name)?.silence?;
        Some(format!(
            "{} has not reported since {}: {}",
            seat.name, silence.since, silence.cause
        ))
    }
}
