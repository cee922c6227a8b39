//! The contract of a cluster's StatefulSet: its replicas, the annotations that the operator writes on it, and the
//! number of seats that both together ask for. The operator and every agent read it with these functions.

use std::fmt;
use std::str::FromStr;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::jiff::Timestamp;
use kube::{Resource, ResourceExt};

use crate::protocol::transport::PeerListener;
use crate::values::version::MinorVersion;

/// Annotation: the operator is shrinking the cluster; see [`Shrink`].
pub const SHRINK: &str = "etcd.etcd.io/shrink";

/// Annotation: the StatefulSet's generation for which [`SHRINK`] was written. Every change of the replicas increments
/// the generation, so a stale shrink never applies again, even if the replicas return to their old value. A stored shrink
/// without this annotation applies whenever the replicas match.
pub const SHRINK_GENERATION: &str = "etcd.etcd.io/shrink-generation";

/// Annotation: the token of the operator's request for a fresh member list. An agent reads the list after seeing the
/// token, and publishes both, the token in `status.membersConfirmed`.
pub const CONFIRM_MEMBERS: &str = "etcd.etcd.io/confirm-members";

/// Annotation: the replicas that the operator last wrote. Any other value means that the StatefulSet was scaled
/// directly.
pub const APPLIED_REPLICAS: &str = "etcd.etcd.io/applied-replicas";

/// Annotation: the EtcdCluster's size when the replicas were written.
pub const APPLIED_SIZE: &str = "etcd.etcd.io/applied-size";

/// Annotation: the fingerprint of the pod plan that the pod template was built from.
pub const POD_PLAN: &str = "etcd.etcd.io/pod-plan";

/// Annotation: the etcd version that the pod template runs.
pub const VERSION: &str = "etcd.etcd.io/version";

/// Annotation: the image of the agent that the pod template was built with. An admission webhook may have put another
/// one in its place. A StatefulSet of format 1 lacks it.
pub const AGENT_IMAGE: &str = "etcd.etcd.io/agent-image";

/// Annotation: the value of [`POD_PLAN`], followed by the digest of the pod template that the operator wrote with it.
/// Another digest means that a different writer has changed the template.
pub const POD_TEMPLATE: &str = "etcd.etcd.io/pod-template";

/// Annotation of a pod template: the time of the last `kubectl rollout restart`.
pub const RESTARTED_AT: &str = "kubectl.kubernetes.io/restartedAt";

/// Annotation: the fingerprint of the cluster's other objects and their versions, as the operator last wrote them.
/// After a restart, the operator uses it to detect changes made in the meantime.
pub const DEPENDENTS: &str = "etcd.etcd.io/dependents";

/// Annotation: the addresses and host names, separated by commas, of the client Service's load balancer. It is written
/// together with [`DEPENDENTS`].
pub const LOAD_BALANCER: &str = "etcd.etcd.io/load-balancer";

/// Annotation: the state of the cluster's certificates, and the time of the operator's next check.
pub const CERTIFICATES: &str = "etcd.etcd.io/certificates";

/// Annotation: the listener that the peer URLs must use, if it is not the pods' usual one. This switches a running
/// cluster between plaintext and TLS; see [`Transport`](crate::protocol::transport).
pub const PEER_LISTENER: &str = "etcd.etcd.io/peer-listener";

/// Annotation: `true` or `false` to enable or disable etcd authentication, or `tell` to have agents only report its
/// state. Without the annotation, agents leave authentication unchanged.
pub const AUTH: &str = "etcd.etcd.io/auth";

/// Annotation: `true` once the operator has seen the key that signs login tokens, which it then replaces if it is lost.
pub const SIGNED_TOKENS: &str = "etcd.etcd.io/signed-tokens";

/// Annotation: the minor version, such as `3.6`, to downgrade to from the next higher one. Agents first have etcd
/// convert its data for that version.
pub const DOWNGRADE: &str = "etcd.etcd.io/downgrade";

/// Annotation: the time at which the operator asked for the backup that a minor upgrade waits for.
pub const BACKUP_ASKED: &str = "etcd.etcd.io/backup-asked";

/// Annotation: `true` if members of the etcd cluster that belong to no seat are to be removed, once all seats vote.
pub const RETIRE: &str = "etcd.etcd.io/retire";

/// Annotation: the EtcdCluster's defragmentation settings, unless they are the defaults.
pub const DEFRAGMENTATION: &str = "etcd.etcd.io/defragmentation";

/// Annotation: the EtcdCluster's setting of early compaction, unless it is the default.
pub const EARLY_COMPACTION: &str = "etcd.etcd.io/early-compaction";

/// Annotation: `Report` if a leader with a slow disk is to remain the leader.
pub const SLOW_DISK_POLICY: &str = "etcd.etcd.io/slow-disk-policy";

/// Annotation: `Report` if a member that cannot serve is not to be restarted.
pub const SICK_MEMBER_POLICY: &str = "etcd.etcd.io/sick-member-policy";

/// Annotation: `Assisted` if the agents may start elections through etcd's peer port.
pub const LEADER_CHANGE: &str = "etcd.etcd.io/leader-change";

/// Annotation: the IDs, separated by commas, of the etcd clusters that this one has replaced. This copy outlives the
/// birth record, because members of those clusters may return at any time, and must not serve beside this one.
pub const PREDECESSORS: &str = "etcd.etcd.io/predecessors";

/// Annotation: the pods whose data differs from that of most members. A change makes the operator update the cluster's
/// CronJobs, which must not take snapshots from them.
pub const DIFFERING: &str = "etcd.etcd.io/differing";
/// Annotation: the time at which the operator last missed a pod; see `plan/missing_pods.rs` there.
pub const PODS_MISSED: &str = "etcd.etcd.io/pods-missed";

/// Annotation: the digest of the pod template, on a StatefulSet of the etcd chart.
pub const CHART_TEMPLATE: &str = "etcd.etcd.io/chart-template";
/// Annotation: the digest of the PVC template, on a StatefulSet of the etcd chart.
pub const CHART_STORAGE: &str = "etcd.etcd.io/chart-storage";
/// The annotation that names the CA which the etcd chart renders, if it renders one.
pub const CHART_CA: &str = "etcd.etcd.io/chart-ca";

/// Every annotation that the operator applies together with the StatefulSet.
pub const ANNOTATIONS: &[&str] = &[
    APPLIED_REPLICAS,
    APPLIED_SIZE,
    SHRINK,
    SHRINK_GENERATION,
    CONFIRM_MEMBERS,
    POD_PLAN,
    VERSION,
    AGENT_IMAGE,
    DEPENDENTS,
    CERTIFICATES,
    PEER_LISTENER,
    AUTH,
    SIGNED_TOKENS,
    crate::protocol::declared_users::ANNOTATION,
    DOWNGRADE,
    BACKUP_ASKED,
    RETIRE,
    DEFRAGMENTATION,
    EARLY_COMPACTION,
    SLOW_DISK_POLICY,
    SICK_MEMBER_POLICY,
    LEADER_CHANGE,
    PREDECESSORS,
    DIFFERING,
];

/// A scale-down that the operator announces, written `5->3`. The seats above the target leave while their pods still
/// run. It applies only while the StatefulSet's replicas are `from` and have not changed since ([`SHRINK_GENERATION`]),
/// so a stale one never interferes with scaling the StatefulSet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shrink {
    from: u32,
    to: u32,
}

/// A text that is not a [`Shrink`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a valid scale-down: expected the current size and a smaller size of at least 1, as in \"5->3\"")]
pub struct InvalidShrink(String);

impl Shrink {
    /// A shrink, if `to` is less than `from` and at least 1. Scaling to zero is hibernation, in which no member leaves.
    pub fn new(from: u32, to: u32) -> Option<Self> {
        (to >= 1 && to < from).then_some(Self { from, to })
    }

    /// The replicas for which this counts.
    pub fn from(self) -> u32 {
        self.from
    }

    /// The number of seats that stay.
    pub fn to(self) -> u32 {
        self.to
    }
}

impl fmt::Display for Shrink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}->{}", self.from, self.to)
    }
}

impl FromStr for Shrink {
    type Err = InvalidShrink;

    fn from_str(text: &str) -> Result<Self, InvalidShrink> {
        let sizes = text
            .split_once("->")
            .and_then(|(from, to)| Some((from.parse().ok()?, to.parse().ok()?)));
        sizes
            .and_then(|(from, to)| Self::new(from, to))
            .filter(|shrink| shrink.to_string() == text)
            .ok_or_else(|| InvalidShrink(text.to_owned()))
    }
}

/// The requested state of etcd authentication, as agents read it from the StatefulSet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum AuthWish {
    /// Leave it unchanged. Agents report it only if it locks them out.
    #[default]
    Nothing,
    /// Leave it unchanged, and report its state.
    Tell,
    /// Disable it.
    Off,
    /// Enable it.
    On,
}

impl AuthWish {
    /// The value of [`AUTH`]; `None` if the annotation is to be absent.
    #[must_use]
    pub fn text(self) -> Option<&'static str> {
        match self {
            Self::Nothing => None,
            Self::Tell => Some("tell"),
            Self::Off => Some("false"),
            Self::On => Some("true"),
        }
    }

    /// Parses the value of [`AUTH`]. A value from a later release counts as [`Self::Nothing`].
    #[must_use]
    pub fn of_text(text: Option<&str>) -> Self {
        let all = [Self::Tell, Self::Off, Self::On];
        let named = |wish: &Self| text.is_some() && wish.text() == text;
        all.into_iter().find(named).unwrap_or_default()
    }
}

/// A StatefulSet, or the part of one that this module reads. The agent decodes only that part, to stay small.
pub trait Replicated: Resource {
    /// The replicas in the spec, if it names them.
    fn replicas(&self) -> Option<i32>;
}

impl Replicated for StatefulSet {
    fn replicas(&self) -> Option<i32> {
        self.spec.as_ref()?.replicas
    }
}

/// The replicas of a StatefulSet; 1 where it names none, as Kubernetes fills in.
pub fn replicas(set: &impl Replicated) -> u32 {
    u32::try_from(set.replicas().unwrap_or(1)).unwrap_or(0)
}

/// The shrink that is announced on a StatefulSet, if it counts.
pub fn shrink(set: &impl Replicated) -> Option<Shrink> {
    let annotations = set.annotations();
    let shrink: Shrink = annotations.get(SHRINK)?.parse().ok()?;
    let written_for = annotations.get(SHRINK_GENERATION).map(|text| text.parse::<i64>());
    let unchanged = match (written_for, set.meta().generation) {
        (None, _) => true,
        (Some(written_for), Some(generation)) => written_for == Ok(generation),
        (Some(_), None) => false,
    };
    (unchanged && shrink.from == replicas(set)).then_some(shrink)
}

/// The number of seats that a StatefulSet wants: the seats below this number.
pub fn wanted_seats(set: &impl Replicated) -> u32 {
    shrink(set).map_or_else(|| replicas(set), Shrink::to)
}

/// The listener that the peer URLs must use, if the operator names one; see [`PEER_LISTENER`].
pub fn peer_listener(set: &impl Replicated) -> Option<PeerListener> {
    set.annotations().get(PEER_LISTENER)?.parse().ok()
}

/// The requested state of etcd authentication; see [`AUTH`].
pub fn auth(set: &impl Replicated) -> AuthWish {
    AuthWish::of_text(set.annotations().get(AUTH).map(String::as_str))
}

/// The minor version to downgrade to, if any; see [`DOWNGRADE`].
pub fn downgrade(set: &impl Replicated) -> Option<MinorVersion> {
    set.annotations().get(DOWNGRADE)?.parse().ok()
}

/// True if members that belong to no seat are to be removed; see [`RETIRE`].
pub fn retires(set: &impl Replicated) -> bool {
    set.annotations().get(RETIRE).is_some_and(|text| text == "true")
}

/// The earliest expiry of a certificate; `None` without TLS. It is the fifth field of [`CERTIFICATES`], whose other
/// fields are private to the operator. Until there is a certificate, the operator writes the Unix epoch.
pub fn certificates_end(set: &StatefulSet) -> Option<Timestamp> {
    let end = set.annotations().get(CERTIFICATES)?.split(' ').nth(4)?.parse().ok()?;
    (end > Timestamp::UNIX_EPOCH).then_some(end)
}

/// The token of the operator's request for a fresh member list, if any; see [`CONFIRM_MEMBERS`].
pub fn question(set: &impl Replicated) -> Option<&str> {
    set.annotations().get(CONFIRM_MEMBERS).map(String::as_str)
}

/// The token with which the operator requests a member list once no pod above the replicas is left. It differs for each
/// StatefulSet, and after each change of the replicas.
pub fn question_for(set: &StatefulSet) -> Option<String> {
    let (uid, generation) = (set.metadata.uid.as_ref()?, set.metadata.generation?);
    Some(format!("{uid}/{generation}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shrink_is_read_as_it_is_written() {
        let shrink: Shrink = "5->3".parse().unwrap();
        assert_eq!((shrink.from(), shrink.to()), (5, 3));
        assert_eq!(shrink.to_string(), "5->3");
    }

    #[test]
    fn a_malformed_or_non_decreasing_shrink_is_rejected() {
        for text in [
            "", "5", "->", "5->", "3->5", "3->3", "3->0", "-1->0", "+5->3", "5 -> 3", "05->3", "5->3->1",
        ] {
            assert!(text.parse::<Shrink>().is_err(), "{text:?}");
        }
    }

    fn set(replicas: impl Into<Option<i32>>, shrink: Option<&str>) -> StatefulSet {
        let annotations = shrink.map(|shrink| serde_json::json!({ SHRINK: shrink }));
        let set = serde_json::json!({
            "metadata": { "name": "db", "annotations": annotations },
            "spec": { "replicas": replicas.into(), "selector": {}, "template": {} },
        });
        serde_json::from_value(set).unwrap()
    }

    /// A StatefulSet at `generation`, with a shrink from 5 to 3 for the generation `written_for`.
    fn announced(replicas: i32, generation: Option<i64>, written_for: &str) -> StatefulSet {
        let mut set = set(replicas, Some("5->3"));
        set.metadata.generation = generation;
        let annotations = set.metadata.annotations.as_mut().unwrap();
        annotations.insert(SHRINK_GENERATION.into(), written_for.into());
        set
    }

    #[test]
    fn a_shrink_counts_while_replicas_are_what_it_shrinks_from() {
        assert_eq!(wanted_seats(&set(5, Some("5->3"))), 3);
        assert_eq!(wanted_seats(&announced(5, Some(8), "8")), 3);
        assert_eq!(wanted_seats(&set(5, None)), 5);
    }

    #[test]
    fn a_stale_shrink_is_ignored() {
        for replicas in [0, 1, 3, 4, 6, 7] {
            assert_eq!(wanted_seats(&set(replicas, Some("5->3"))), replicas as u32);
            assert_eq!(wanted_seats(&announced(replicas, Some(8), "8")), replicas as u32);
        }
    }

    #[test]
    fn a_stale_shrink_is_ignored_when_the_replicas_return_to_their_old_value() {
        // Two changes of the replicas later: 5, 7, 5.
        assert_eq!(wanted_seats(&announced(5, Some(10), "8")), 5);
        assert_eq!(wanted_seats(&announced(5, Some(8), "nonsense")), 5);
        assert_eq!(wanted_seats(&announced(5, None, "8")), 5);
    }

    #[test]
    fn the_confirmation_token_changes_with_the_replicas() {
        let set = |uid: &str, generation: i64| {
            let mut set = set(5, None);
            set.metadata.uid = Some(uid.into());
            set.metadata.generation = Some(generation);
            set
        };
        let first = question_for(&set("a", 8));
        assert!(first.is_some());
        assert_eq!(question_for(&set("a", 8)), first);
        assert_ne!(question_for(&set("a", 10)), first);
        assert_ne!(question_for(&set("b", 8)), first);
    }

    #[test]
    fn replicas_are_read_as_kubernetes_understands_them() {
        assert_eq!(replicas(&set(Some(5), None)), 5);
        assert_eq!(replicas(&set(None, None)), 1);
        assert_eq!(replicas(&StatefulSet::default()), 1);
    }

    #[test]
    fn a_shrink_annotation_that_cannot_be_read_is_none() {
        assert_eq!(shrink(&set(Some(5), Some("5->3"))), Shrink::new(5, 3));
        assert_eq!(shrink(&set(Some(5), Some("nonsense"))), None);
        assert_eq!(shrink(&set(Some(5), None)), None);
    }

    #[test]
    fn an_annotation_of_another_release_is_read_as_far_as_it_can_be() {
        // A shrink that cannot be read in full does not count: no seat leaves because of it.
        let later = [
            ("etcd.etcd.io/pause", "until noon", 3),
            (SHRINK, "5->3, slowly", 5),
            (SHRINK, "{\"from\": 5, \"to\": 3}", 5),
            (SHRINK_GENERATION, "8/2", 5),
            (CONFIRM_MEMBERS, "v2:uid/8", 3),
            (APPLIED_REPLICAS, "many", 3),
        ];
        for (key, value, wanted) in later {
            let mut set = announced(5, Some(8), "8");
            let annotations = set.metadata.annotations.as_mut().unwrap();
            annotations.insert(key.into(), value.into());
            assert_eq!(wanted_seats(&set), wanted, "{key}: {value}");
            // A token is passed on verbatim, whatever its format.
            let asked = (key == CONFIRM_MEMBERS).then_some(value);
            assert_eq!(question(&set), asked, "{key}: {value}");
        }
    }

    /// Permission to write annotations must not be enough to grow a cluster, or to remove all of its members.
    #[test]
    fn no_annotation_wants_more_seats_than_replicas_or_none() {
        muster_test_corpus::feed("annotations", |text| {
            let mut set = announced(5, Some(8), "8");
            set.annotations_mut().extend(muster_test_corpus::entries(text));
            let wanted = wanted_seats(&set);
            proptest::prop_assert!((1..=5).contains(&wanted), "{wanted}");
            // What is understood is what the operator would have written.
            let understood = [
                (SHRINK, shrink(&set).map(|shrink| shrink.to_string())),
                (PEER_LISTENER, peer_listener(&set).map(|listener| listener.to_string())),
                (AUTH, auth(&set).text().map(str::to_owned)),
                (DOWNGRADE, downgrade(&set).map(|version| version.to_string())),
            ];
            for (key, text) in understood {
                proptest::prop_assert!(
                    text.is_none() || text.as_ref() == set.annotations().get(key),
                    "{key}: {text:?}"
                );
            }
            Ok(())
        });
    }
}
