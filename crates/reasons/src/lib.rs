//! The reasons: one word, from this table alone, for each thing that is told of a cluster.
//!
//! A sentence is for people and may change; its reason is for machines, and is part of the
//! interface. Conditions, Events, `status.seats` and metrics all take their words from here, and
//! the list in `docs/reference/conditions-and-reasons.md` is made from here. The crate has no dependency, so that the membership
//! core, which knows no Kubernetes, and the API types, which know nothing else, share it.

use std::fmt;

/// A place where a reason is told.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    /// `status.seats[].reason`, an agent's `/status`, and its metric.
    Seat,
    /// An Event written by an agent.
    AgentEvent,
    /// An Event written by the operator.
    OperatorEvent,
    /// A condition of the EtcdCluster.
    Condition,
    /// The status of an EtcdBackup, and of a restore.
    Backup,
}

macro_rules! reasons {
    ($( $name:ident: $($place:ident)+, $meaning:literal; )+) => {
        /// The cause of something that is told, in one word of low cardinality.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Reason {
            $( #[doc = $meaning] $name, )+
        }

        impl Reason {
            /// Every reason, by name.
            pub const ALL: &[Self] = &[ $( Self::$name, )+ ];

            /// The word itself, in CamelCase as Kubernetes writes reasons.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $( Self::$name => stringify!($name), )+ }
            }

            /// The places that tell it.
            #[must_use]
            pub fn places(self) -> &'static [Place] {
                match self { $( Self::$name => &[ $( Place::$place, )+ ], )+ }
            }

            /// The meaning, in one sentence for `docs/reference/conditions-and-reasons.md`.
            #[must_use]
            pub fn meaning(self) -> &'static str {
                match self { $( Self::$name => $meaning, )+ }
            }
        }
    };
}

reasons! {
    AgentsOutdated: Condition OperatorEvent, "Agents in running pods are of an earlier release than the operator.";
    ApiServerRefused: Seat, "The API server refuses a read that the next step needs.";
    ApiServerSilent: Seat, "The API server does not answer a read that the next step needs.";
    ApiServerUnreadable: Seat, "The API server's answer, or an object in it, cannot be decoded.";
    AsExpected: Condition, "Nothing is out of order.";
    AuthenticationUnsettled: Condition OperatorEvent, "etcd's authentication is not as it should be, and a person has to help.";
    AwaitingMembers: Seat, "The agent waits for other members to join or leave by themselves.";
    AwaitingTurn: Seat, "A higher seat leaves first.";
    BackedUp: Condition, "The last backup of the cluster is complete.";
    BackupAmbiguous: Backup, "An earlier snapshot may be better than the newest one, so latestOf chooses neither.";
    BackupFailed: Condition OperatorEvent, "The last backup of the cluster has failed; the message says why.";
    BackupInterrupted: Backup, "The pod that worked on the backup ended before it was done.";
    BackupMissing: Backup, "The store has no such backup.";
    BackupOverdue: Condition OperatorEvent, "A schedule has brought no good backup in time; the message says which.";
    BackupTooNew: Backup, "The backup is of a later minor version of etcd than the one that is to read it.";
    BackupUnreadable: Backup, "A backup cannot be decrypted or decompressed, or is not what its entry says.";
    BirthRecordDamaged: Seat Condition OperatorEvent, "The birth record holds a value that cannot be read.";
    BirthRecordMissing: Seat Condition OperatorEvent, "The birth record is missing.";
    BirthRecordRestored: AgentEvent, "The birth record was missing and was written again.";
    CARotated: OperatorEvent, "A CA rotation is complete: only the new CA is trusted.";
    CARotationHeld: Condition OperatorEvent, "A CA rotation waits, because spec.tls.holdRotation is set.";
    CatchingUp: Seat, "The learner receives the log and is not close enough to the leader yet.";
    CertificateUnusable: Condition OperatorEvent, "A certificate that cert-manager or a person makes is missing, or cannot be used.";
    CertificatesExpiring: Condition OperatorEvent, "Certificates were not renewed when they should have been, and end soon.";
    CertificatesLost: Condition OperatorEvent, "A certificate is gone or has ended, and no authority that the pods trust can sign another.";
    ChangingPeerUrl: Seat, "The URL at which other members reach this one is being changed.";
    ClockSkew: Condition OperatorEvent, "The clock of a member's node differs from the API server's.";
    ClusterLost: Seat AgentEvent Condition OperatorEvent, "No volume of the wanted seats holds the cluster's data.";
    ClusterNotRunning: Backup, "There is no such EtcdCluster, or it has no pods yet.";
    CorruptData: Seat, "etcd cannot open the data on the volume.";
    CorruptDataSetAside: AgentEvent, "Data that etcd could not open was moved to the archive.";
    CrashLoopBackOff: Condition OperatorEvent Backup, "A container of a pod ends again and again.";
    CreateContainerError: Condition OperatorEvent Backup, "A container of a pod cannot be created or started.";
    Creating: Condition OperatorEvent, "The StatefulSet is created, or the cluster is not formed yet.";
    DataSetAside: AgentEvent, "Data that must not start again was moved to the archive.";
    DatabaseFull: Condition OperatorEvent, "The database has reached its quota, and etcd refuses writes.";
    DatabaseNearlyFull: Condition OperatorEvent, "Less than a fifth of the database's quota is left.";
    Downgrading: Seat, "etcd goes back to an earlier version; until it has, nobody can join.";
    EtcdDoesNotStart: Seat Condition, "etcd ends before it serves, again and again in the same way.";
    EtcdNotAnswering: Seat, "etcd runs and does not answer at the moment.";
    EtcdStarting: Seat, "etcd has started and does not answer yet.";
    EvenSize: Condition OperatorEvent, "An even size tolerates no more failures than the odd size below it.";
    EvictingLearner: Seat, "A learner without progress is removed, so that others can join.";
    EvictionRefused: Condition OperatorEvent, "A pod is to be replaced, and the API server refuses its eviction.";
    FailedAttachVolume: Condition OperatorEvent Backup, "A volume cannot be attached to a pod's node.";
    FailedCreate: Condition OperatorEvent Backup, "Kubernetes cannot create a pod: a quota, an admission policy or Pod Security refuses it.";
    FailedCreatePodSandBox: Condition OperatorEvent Backup, "A node cannot set a pod up, for example its network.";
    FailedMount: Condition OperatorEvent Backup, "A volume of a pod cannot be mounted.";
    ForeignObject: Condition OperatorEvent Backup, "An object with a name that the cluster needs belongs to somebody else.";
    Formed: AgentEvent, "The cluster is formed: its first member serves.";
    Founding: Seat AgentEvent, "The seat starts the cluster as its first member.";
    Growing: Condition OperatorEvent, "Replicas are raised to the size.";
    Hibernated: Condition OperatorEvent Backup, "The size is 0: there are no pods; volume claims keep the data, ephemeral storage does not.";
    Hibernating: Condition OperatorEvent, "The size is 0 and the pods end; no member leaves.";
    ImagePullBackOff: Condition OperatorEvent Backup, "An image of a pod cannot be pulled.";
    InvalidBackup: Backup, "A setting of the backup cannot work; the message names it.";
    InvalidSpec: Condition OperatorEvent, "The spec holds something that cannot work; the message names the field.";
    Joining: Seat AgentEvent Condition, "A seat is being added to the cluster.";
    KnownDefects: Condition OperatorEvent, "The etcd version has defects that matter here.";
    LeaderNotAnswering: Seat, "The leader does not answer, so how far the learner is behind is not known.";
    LearnerEvicted: AgentEvent, "A learner without progress was removed; its seat may join again.";
    LearnerSlotTaken: Seat, "Another seat joins first.";
    Leaving: Seat AgentEvent Condition, "A member of an unwanted seat is being removed.";
    Left: Seat AgentEvent, "The seat is not wanted, and its member is removed.";
    LimitTooLow: Seat, "A limit in spec.etcdOptions is below that of the cluster that is to be joined.";
    MemberRemoved: Seat AgentEvent, "A member was removed from the cluster.";
    MemberReplaced: AgentEvent, "The member of a lost volume was removed, so that its seat can join again.";
    MembersDiffer: Condition OperatorEvent Backup, "Two members have different data at the same revision.";
    MembersNotReady: Condition OperatorEvent, "Members that should serve are not ready.";
    MembersReady: Condition OperatorEvent, "All wanted members vote and are ready.";
    MembersShareNode: Condition OperatorEvent, "Several members run on one node, whose loss costs them all.";
    MovingLeader: Seat, "Leadership is handed to another member first.";
    NameNotPublished: Seat, "The pod's name is not in the EndpointSlice yet.";
    NameTaken: Seat, "A member of the cluster that is to be joined has the name of a seat.";
    NewCAPending: Condition OperatorEvent, "A new CA is about to sign etcd's certificates; clients must trust it by the time in the message.";
    NoMemberAnswers: Seat Backup, "No member of the cluster answers a linearizable read.";
    NoQuorum: Seat AgentEvent, "etcd has no leader: fewer members than a quorum answer.";
    NotRestored: Condition OperatorEvent, "The cluster had data before, and goes on with that: nothing is restored, and no other cluster is joined.";
    OOMKilled: Condition OperatorEvent Backup, "A container of a pod was killed because it needs more memory than its limit.";
    OldCARetiring: Condition OperatorEvent, "The old CA is about to be retired; clients need new certificates by the time in the message.";
    OlderDataPossible: Seat, "The cluster is not founded as long as older data may exist.";
    Paused: Condition OperatorEvent Backup, "The operator changes nothing of the cluster, because the spec says so.";
    PlainText: Condition OperatorEvent, "Clients are served in plain text, and the spec does not ask for it.";
    PodEnding: Seat, "The pod ends and its seat stays a member.";
    PodReplaced: OperatorEvent, "A pod was evicted, because the pod template changed.";
    PodTemplateRestored: OperatorEvent, "Somebody changed the StatefulSet's pod template, and it was put back.";
    Promoted: Seat AgentEvent, "The learner has caught up and votes.";
    Promoting: Seat, "A learner that has caught up is being promoted.";
    ProvisioningFailed: Condition OperatorEvent, "A volume claim gets no volume.";
    PublishingMembers: Seat, "The members are published for the agent beside the leader, which does not do it.";
    QuorumAtRisk: Seat, "A step waits, because too few voters answer for the quorum to be safe after it.";
    QuorumBack: AgentEvent, "The seat sees a quorum again.";
    QuorumLost: Condition OperatorEvent, "No seat that is left sees a quorum.";
    QuorumPresent: Condition, "The cluster serves.";
    Recovering: Seat AgentEvent, "By the order of a person, the cluster goes on from this seat's data.";
    Refused: AgentEvent, "The seat does not start what is on its volume until somebody decides.";
    RefusedByEtcd: Seat, "etcd refused the last request to change the membership.";
    RefusedByKubernetes: Condition OperatorEvent Backup, "The API server refused an object for what it contains.";
    RemovingMember: Seat, "The member of an unwanted seat is being removed by another agent.";
    ReplacingMember: Seat, "The member of a lost volume is removed before its seat joins again.";
    Rescuing: Condition OperatorEvent, "The quorum is lost, and replicas are raised to bring it back.";
    RestoreHeldUp: Condition OperatorEvent, "The snapshot that the cluster is to be formed from does not come; the message says why.";
    Restored: OperatorEvent, "The cluster started from a snapshot, or from the data on a volume; the message says which.";
    Restoring: Seat, "etcd's data is being made from a snapshot.";
    Resumed: AgentEvent, "The seat serves again from the data on its volume.";
    Resuming: Seat, "etcd starts from the data on its volume.";
    RolloutHeld: Condition OperatorEvent, "Pods are not replaced, because an eviction would cost data or the quorum.";
    SeatNotWanted: Seat, "The StatefulSet does not want the seat.";
    SeatRefused: Condition OperatorEvent, "A seat does not start what is on its volume until somebody decides.";
    SeatsSilent: Condition, "The agents of some seats cannot report; the message says since when.";
    SecondCluster: Seat, "A second cluster would be founded: the record says nothing of one that is known.";
    Serving: Seat, "The member serves.";
    ShrinkCompleted: OperatorEvent, "The unwanted members are gone, and replicas are lowered.";
    ShrinkStarted: OperatorEvent, "The shrink is announced: members leave first, pods end afterwards.";
    ShrinkWaiting: Condition, "A shrink waits until the seats that stay are ready.";
    Shrinking: Condition, "Members leave before the pods end.";
    SizeAdopted: OperatorEvent, "The StatefulSet was scaled directly, and its replicas became the size.";
    SnapshotDoubtful: Condition OperatorEvent Backup, "No quorum confirmed the snapshot, so it may lack writes.";
    SnapshotFailed: Backup, "A member stopped sending its snapshot, or what it sent is damaged.";
    SnapshotNotTaken: Backup, "The founding seat does not take the snapshot.";
    Steady: Condition, "The cluster has the pods that its size asks for.";
    StoreFull: Backup, "The store has no room for the backup.";
    StoreRefused: Backup, "The store refuses: the credentials, the bucket or a right is wrong.";
    StoreSilent: Backup, "The store does not answer, or stopped answering.";
    StuckTerminating: Condition OperatorEvent, "A pod should have ended, and its node does not say that it has.";
    Superseded: Seat, "By the order of a person, the cluster goes on from another seat's data, and this seat joins it anew.";
    Unknown: Condition, "Nobody can say.";
    UnreadableObject: Condition OperatorEvent Backup, "This release cannot read the EtcdCluster; the message names the field.";
    Unschedulable: Condition OperatorEvent Backup, "The scheduler finds no node for a pod.";
    Updating: Condition, "Pods are replaced one at a time, because the pod template changed.";
    UpgradedWithoutBackup: OperatorEvent, "A minor upgrade of etcd begins, and no schedule makes backups of the cluster.";
    VersionMismatch: Condition OperatorEvent Seat, "A pod runs another etcd version than the cluster's, or would join with one.";
    VolumeGrowthFailed: Condition OperatorEvent, "A volume does not grow to the size in the spec; the message says why.";
    VolumeGrowthRefused: Condition OperatorEvent, "Kubernetes refuses to grow a volume: its storage class does not allow it, or a quota.";
    VolumeLockFailed: Seat, "The lock on the volume cannot be taken: the volume cannot be written.";
    VolumeLocked: Seat, "Another pod of the seat holds the volume.";
    VolumeLost: Seat, "The log that was on the volume is gone: the seat joins as new.";
    VolumeUnreadable: Seat, "The volume cannot be read.";
    VolumesGrowing: Condition OperatorEvent, "Volumes grow to the size in the spec, one at a time.";
    VolumesOutdated: Condition OperatorEvent, "The spec asks for smaller volumes, or another class: seats get them when they are replaced.";
    WaitingForDeletion: Condition, "An object of an earlier cluster is still being deleted.";
    WaitingForEtcdContainer: Seat, "The etcd container has not started yet.";
    WaitingForFounder: Seat, "Another seat founds the cluster first.";
    WaitingForSnapshot: Seat, "The cluster is to begin with a snapshot, which nobody has handed in yet.";
    WaitingForVolume: Seat, "The cluster is to begin with volumes from elsewhere, and none has data.";
    Waking: Condition OperatorEvent, "The cluster wakes: its pods are created again.";
    WritingBirthRecord: Seat, "The birth record is to say that the cluster is formed.";
    WrongCluster: Seat, "The volume, or an endpoint that the spec names, is of another cluster.";
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reasons_are_in_order_and_in_camel_case() {
        let names: Vec<_> = Reason::ALL.iter().map(|reason| reason.name()).collect();
        assert!(names.is_sorted());
        for name in names {
            assert!(name.starts_with(|letter: char| letter.is_ascii_uppercase()), "{name}");
            assert!(name.chars().all(|letter| letter.is_ascii_alphabetic()), "{name}");
        }
    }

    #[test]
    fn a_meaning_is_a_sentence() {
        for reason in Reason::ALL {
            assert!(reason.meaning().ends_with('.'), "{reason}");
            assert!(!reason.places().is_empty(), "{reason}");
        }
    }
}
