//! The table of all reasons in conditions, Events, `status.seats` and metrics.
//!
//! A message is for people and may change. Its reason is for programs, and is part of the interface. The list in
//! `docs/reference/conditions-and-reasons.md` is generated from this table. The crate has no dependencies, so that both the
//! membership core and the API types can use it.

use std::fmt;

pub mod cure;

/// A place where a reason appears.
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
    /// `status.users[].reason`.
    User,
}

macro_rules! reasons {
    ($( $name:ident: $($place:ident)+, $meaning:literal; )+) => {
        /// The machine-readable cause of a condition, an Event or the state of a seat.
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

            /// The places where it appears.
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
    AddressUncovered: Condition OperatorEvent, "spec.tls does not list an address of the client Service's load balancer, so the server certificate may lack it.";
    AgentsOutdated: Condition OperatorEvent User, "Running pods have an agent from an older release than the operator.";
    ApiServerRefused: Condition OperatorEvent Seat, "The API server rejected a read that the agent needs for its next step.";
    ApiServerSilent: Condition OperatorEvent Seat, "The API server is not responding to a read that the agent needs for its next step.";
    ApiServerUnreadable: Seat, "The agent cannot decode the API server's response, or an object in it.";
    ArchiveBehind: Condition OperatorEvent Backup, "The archiver is not keeping up with the cluster, so recent writes are not in the store.";
    ArchiveCorrupt: Backup, "A segment of the continuous backup is damaged, or contradicts another segment or a checkpoint.";
    ArchiveSuspended: Condition, "The archiver is stopped because its schedule is suspended.";
    ArchiveWindowLarge: OperatorEvent, "A schedule's window holds more intervals than Muster has been measured with. Archiving continues.";
    ArchiverStarting: Condition, "The archiver's pod is starting and has not caught up with the cluster yet.";
    Archiving: Condition OperatorEvent, "The archiver is writing the cluster's changes to the store.";
    AsExpected: Condition, "There is no problem to report.";
    AuthenticationUnsettled: Seat AgentEvent Condition OperatorEvent, "etcd authentication is not in the requested state and needs manual intervention.";
    AwaitingMembers: Seat, "The agent is waiting for other members to join or leave on their own.";
    AwaitingNewVolume: Seat, "The seat does not join while an order to replace its member and PVC stands.";
    AwaitingTurn: Seat, "The seat is waiting for a seat with a higher ordinal to leave first.";
    BackedUp: Condition, "The cluster's last backup succeeded.";
    BackupAmbiguous: Backup, "A restore waits for your choice, because another snapshot may be better than the latest or the named one.";
    BackupFailed: Condition OperatorEvent, "The cluster's last backup failed; the message gives the cause.";
    BackupInterrupted: Backup, "The Job's pod terminated before it finished.";
    BackupMissing: Backup, "The backup was not found in the store.";
    BackupOverdue: Condition OperatorEvent Backup, "A schedule has not produced a successful backup in time; the message names the schedule.";
    BackupTooNew: Backup, "The backup is from a newer etcd minor version than the cluster that would restore it.";
    BackupUnreadable: Backup, "The backup cannot be decrypted or decompressed, or does not match its metadata.";
    BirthRecordDamaged: Seat Condition OperatorEvent, "The birth record contains a value that cannot be parsed.";
    BirthRecordMissing: Seat Condition OperatorEvent, "The birth record is missing.";
    BirthRecordRestored: AgentEvent, "The birth record was missing or emptied, and an agent wrote it again.";
    CARotated: OperatorEvent, "A CA rotation is complete: only the new CA is trusted.";
    CARotationHeld: Condition OperatorEvent, "A CA rotation is on hold because spec.tls.holdRotation is set.";
    CannotServe: Seat, "etcd is running but completes no linearizable read. The message says whether the other voters serve.";
    CatchingUp: Seat, "The member is receiving the log or a snapshot, and has not caught up with the leader yet.";
    CertificateUnusable: Condition OperatorEvent, "A certificate that you or cert-manager provide is missing or invalid.";
    CertificatesExpiring: Condition OperatorEvent, "Certificates were not renewed on time and will expire soon.";
    CertificatesLost: Condition OperatorEvent, "A certificate is missing or has expired, and no CA that the pods trust can issue a new one.";
    ChangingPeerUrl: Seat, "The member's peer URL is being updated.";
    ClockSkew: Condition OperatorEvent, "The clock on a member's node differs from the API server's clock.";
    ClusterLost: Seat AgentEvent Condition OperatorEvent, "None of the wanted seats has a volume with the cluster's data.";
    ClusterNotRunning: Condition Backup, "The EtcdCluster does not exist, or has no pods yet.";
    ContainerNotReady: Condition OperatorEvent, "An added or injected container, or a readiness gate, keeps a pod from starting or from becoming ready.";
    CorruptData: Seat, "etcd cannot open the data on the volume.";
    CorruptDataSetAside: AgentEvent, "Data that etcd could not open was set aside.";
    CrashLoopBackOff: Condition OperatorEvent Backup, "A container keeps exiting and being restarted.";
    CreateContainerError: Condition OperatorEvent Backup, "A container cannot be created or started.";
    Creating: Condition OperatorEvent, "The StatefulSet is being created, or the cluster has not finished bootstrapping.";
    DataSetAside: AgentEvent, "Data that etcd must not start from again was set aside.";
    DatabaseFull: AgentEvent Condition OperatorEvent, "The database has reached its space quota, and etcd rejects writes.";
    DatabaseNearlyFull: Condition OperatorEvent, "Less than 20% of the database's space quota is left.";
    Defragmenting: Seat Condition, "A member is being defragmented, and serves no clients meanwhile.";
    DiskStalled: Seat, "The disk hangs: a small write to the volume does not complete.";
    Downgrading: Seat, "An etcd downgrade is in progress; no member can join until it finishes.";
    EtcdDoesNotStart: Seat Condition, "etcd repeatedly exits in the same way before it serves requests.";
    EtcdNotAnswering: Seat, "etcd is running but not responding.";
    EtcdStarting: Seat, "etcd has started but is not responding yet.";
    EtcdctlMissing: Condition OperatorEvent, "The etcd image has no etcdctl, which the kubectl plugin runs in the pods.";
    EtcdutlMissing: Seat Condition OperatorEvent, "The etcd image has no etcdutl, which a recovery, a restore and the verification of a backup need.";
    EvenSize: Condition OperatorEvent, "The cluster has an even size, which tolerates no more failures than the odd size below it.";
    EvictingLearner: Seat, "A stalled learner is being removed so that other members can join.";
    EvictionRefused: Condition OperatorEvent, "A pod needs to be replaced, but the API server rejected its eviction.";
    FailedAttachVolume: Condition OperatorEvent Backup, "A volume cannot be attached to a pod's node.";
    FailedCreate: Condition OperatorEvent Backup, "Kubernetes cannot create a pod because a quota, an admission policy or Pod Security rejects it.";
    FailedCreatePodSandBox: Condition OperatorEvent Backup, "The node cannot create a pod's sandbox, for example because network setup failed.";
    FailedMount: Condition OperatorEvent Backup, "A pod's volume cannot be mounted.";
    ForeignObject: Condition OperatorEvent Backup, "An object with a name that Muster needs already exists and belongs to something else.";
    Formed: AgentEvent, "Bootstrap is complete: the cluster's first member is serving.";
    Founding: Seat AgentEvent, "The seat is bootstrapping the cluster as its first member.";
    GatewayExposed: Condition OperatorEvent, "With an outdated agent, a request to the JSON gateway without a token can run as the server certificate's common name.";
    Growing: Condition OperatorEvent, "The StatefulSet is being scaled up to spec.size.";
    HealingCompleted: OperatorEvent, "A lost member was removed and its PVC and pod are gone, so its seat joins as a new member.";
    HealingHeld: Condition OperatorEvent, "A lost member is not replaced yet; the message gives the cause.";
    HealingScheduled: Condition OperatorEvent, "A member's node is down or gone, and the member is replaced at the time in the message unless it returns.";
    HealingStarted: Condition OperatorEvent, "The replacement of a lost member was ordered, and the agents are checking that it does not respond.";
    HealingWithdrawn: OperatorEvent, "The order to replace a member was withdrawn before the member was removed.";
    Hibernated: Condition OperatorEvent Backup, "spec.size is 0 and there are no pods. PVCs keep the data; ephemeral storage does not.";
    Hibernating: Condition OperatorEvent, "spec.size is 0 and the pods are terminating. No member is removed.";
    HistoryShortened: AgentEvent, "The leader's agent compacted early to stay within the space quota; the message says how much history is left.";
    ImagePullBackOff: Condition OperatorEvent Backup, "A container image cannot be pulled.";
    InvalidBackup: Backup, "A backup setting is invalid; the message names it.";
    InvalidSpec: Condition OperatorEvent, "The spec is invalid; the message names the field.";
    Joining: Seat AgentEvent Condition, "A seat is joining the cluster.";
    KnownDefects: Condition OperatorEvent, "The etcd version has known bugs that affect this cluster.";
    LeaderNotAnswering: Seat, "The leader is not responding, so the learner's lag is unknown.";
    LearnerEvicted: AgentEvent, "A stalled learner was removed. Its seat can join again.";
    LearnerSlotTaken: Seat, "The seat is waiting for another seat to join first, or for a free learner slot.";
    Leaving: Seat AgentEvent Condition, "The member of a seat that is no longer wanted is being removed.";
    Left: Seat AgentEvent, "The seat is no longer wanted, and its member has been removed.";
    LimitTooLow: Seat, "A limit in spec.etcdOptions is lower than in the external cluster being joined.";
    LostMemberRemoved: AgentEvent, "A member that did not respond was removed, because its replacement was ordered.";
    MemberProbablyLost: Condition OperatorEvent, "A member's node is probably gone for good; the message has the command that replaces the member.";
    MemberRemoved: Seat AgentEvent, "A member was removed from the cluster.";
    MemberReplaced: AgentEvent, "A member that lost its volume was removed so that its seat can rejoin.";
    MembersDiffer: Condition OperatorEvent Backup, "Two members have different data at the same revision.";
    MembersNotReady: Condition OperatorEvent, "Some members that should be serving are not ready.";
    MembersReady: Condition OperatorEvent, "All wanted members are voting and ready.";
    MembersShareNode: Condition OperatorEvent, "Several members run on the same node and would fail together.";
    MembersShareZone: Condition OperatorEvent, "A quorum of members runs in the same zone and would fail together.";
    MovingLeader: Seat, "Leadership is being transferred to another member before the next step.";
    NameNotPublished: Seat, "The pod's name is not in the EndpointSlice yet.";
    NameTaken: Seat, "A member of the external cluster being joined has the same name as one of the pods.";
    NewCAPending: Condition OperatorEvent, "A new CA is about to sign etcd's certificates; clients must trust it by the time in the message.";
    NoMemberAnswers: Seat Backup, "No member of the cluster responds to a linearizable read.";
    NoQuorum: Seat AgentEvent, "etcd has no leader because too few members are responding to form a quorum.";
    NotRestored: Condition OperatorEvent, "The cluster resumed from existing data, so it did not restore a snapshot or join an external cluster.";
    OOMKilled: Condition OperatorEvent Backup, "A container was killed because it exceeded its memory limit.";
    OldCARetiring: Condition OperatorEvent, "The old CA is about to be retired; clients need new certificates by the time in the message.";
    OlderDataPossible: Seat, "Bootstrap is on hold because data from an earlier cluster may still exist.";
    Paused: Condition OperatorEvent Backup, "The operator makes no changes to the cluster because spec.paused is true.";
    PlainText: Condition OperatorEvent, "etcd serves clients without TLS, although the spec does not explicitly ask for that.";
    PodEnding: Seat, "The pod is terminating, and its member stays in the cluster.";
    PodReplaced: OperatorEvent, "A pod was evicted because the pod template changed.";
    PodTemplateRestored: OperatorEvent, "The StatefulSet's pod template was edited directly, and the operator reverted the change.";
    Promoted: Seat AgentEvent, "The learner caught up and was promoted to a voting member.";
    Promoting: Seat, "A learner that has caught up is being promoted.";
    ProvisioningFailed: Condition OperatorEvent, "A volume cannot be provisioned for a PVC.";
    PublishingMembers: Seat, "This agent is publishing the member list because the leader's agent is not.";
    QuorumAtRisk: Seat, "A step is on hold because too few voting members are responding to keep quorum safely after it.";
    QuorumBack: AgentEvent, "The seat's member has regained quorum.";
    QuorumLost: Condition OperatorEvent, "None of the remaining seats reports a quorum.";
    QuorumPresent: Condition, "The cluster has quorum and is serving requests.";
    QuotaExceedsVolume: Condition OperatorEvent, "The volumes are too small for etcd's space quota, so the disk would fill before the quota protects it.";
    Recovering: Seat AgentEvent, "The cluster is being recovered from this seat's data, as an administrator requested.";
    Refused: AgentEvent, "The agent will not start etcd from the data on its volume until an administrator intervenes.";
    RefusedByEtcd: Seat, "etcd rejected the last membership change.";
    RefusedByKubernetes: Condition OperatorEvent Backup, "The API server rejected an object because of its content.";
    RemovingMember: Seat, "The agent is removing the member of another seat that is no longer wanted.";
    ReplacementOrdered: Seat, "The agent is serving, and attends to an order to replace a member.";
    ReplacingMember: Seat, "A member that lost its volume is being removed so that its seat can rejoin.";
    ReplacingVolume: Condition OperatorEvent, "A lost member was removed, and its PVC and pod are being deleted.";
    Rescuing: Condition OperatorEvent, "Quorum is lost, and the StatefulSet is being scaled up to restore it.";
    RestoreHeldUp: Condition OperatorEvent, "The snapshot to bootstrap the cluster from has not arrived; the message gives the cause.";
    Restored: OperatorEvent, "The cluster started from a snapshot or from the data on a volume; the message names the source.";
    Restoring: Seat, "The etcd data directory is being restored from a snapshot.";
    Resumed: AgentEvent, "The member is serving again from the data on its volume.";
    Resuming: Seat, "etcd is starting from the data on its volume.";
    RollbackExpired: Condition OperatorEvent, "A rollback did not begin in time and was dropped; the cluster keeps its data.";
    RollbackFailed: Seat Condition OperatorEvent, "A rollback failed or was canceled before it replaced the cluster, which keeps its data.";
    RollbackRefused: Condition OperatorEvent, "The order for a rollback is invalid, or the cluster cannot be rolled back now; the message gives the cause.";
    RollbackStaging: Condition OperatorEvent, "The data for a rollback is being fetched and verified while the cluster serves.";
    RolledBack: Condition OperatorEvent, "The cluster was rolled back, and its previous data is set aside on the volumes.";
    RollingBack: Seat Condition OperatorEvent, "The members are stopped for a rollback, and the cluster restarts from the staged snapshot.";
    RolloutHeld: Condition OperatorEvent, "The rolling update is on hold because evicting a pod would lose data or quorum.";
    RootCATrusted: Condition OperatorEvent, "etcd trusts a root CA, so it accepts client certificates from every issuer below that root.";
    ScaleDownHeld: Condition OperatorEvent, "A scale-down or hibernation is on hold because a PVC is being deleted, so that it would lose data or quorum.";
    ScheduleBlocked: Condition OperatorEvent Backup, "A schedule cannot start backups; the message names the schedule and the cause.";
    SeatNotWanted: Seat, "The seat's ordinal is outside the desired size of the StatefulSet.";
    SeatRefused: Condition OperatorEvent, "An agent will not start etcd from the data on its volume until an administrator intervenes.";
    SeatsSilent: Condition, "Some agents cannot report their status; the message says since when.";
    SecondCluster: Seat, "Bootstrapping would create a second cluster: one is known, but the birth record does not list it.";
    Serving: Seat, "The member is serving requests.";
    SharedCA: Condition OperatorEvent, "The cluster trusts a CA in the chain of another cluster's certificates, so it accepts that cluster's clients.";
    ShrinkCompleted: OperatorEvent, "The surplus members have been removed, and the StatefulSet was scaled down.";
    ShrinkStarted: OperatorEvent, "A scale-down has started: members leave first, and then their pods terminate.";
    ShrinkWaiting: Condition, "A scale-down is waiting for the remaining seats to become ready.";
    Shrinking: Condition, "A scale-down is in progress: members are leaving before their pods terminate.";
    SickMemberRestarted: AgentEvent, "etcd was restarted to release its clients, because it could not serve while a quorum of the other voters did.";
    SizeAdopted: OperatorEvent, "The StatefulSet was scaled directly, and its replica count was copied to spec.size.";
    SlowDisk: Condition OperatorEvent, "A member's WAL fsyncs have been taking 50 ms or more on average.";
    SlowLeaderReplaced: AgentEvent, "A leader with a slow disk transferred leadership to a member with a faster one.";
    SnapshotDoubtful: Condition OperatorEvent Backup, "No quorum confirmed the snapshot, so it may be missing writes.";
    SnapshotFailed: Backup, "A member stopped sending its snapshot, or the snapshot is corrupt.";
    SnapshotNotTaken: Backup, "The agent of the first member did not accept the snapshot.";
    Steady: Condition, "The number of pods matches spec.size.";
    StoreFull: Backup, "The store does not have enough free space for the backup.";
    StoreRefused: Backup, "The store rejected a request because the credentials, bucket name or permissions are wrong.";
    StoreSilent: Backup, "The store is unreachable or stopped responding.";
    StuckTerminating: Condition OperatorEvent, "A pod is stuck terminating because its node has not confirmed that it stopped.";
    Superseded: Seat, "An administrator requested a recovery from another seat's data, so this seat rejoins as a new member.";
    SuspectQuantity: Condition OperatorEvent, "A quantity in the spec is valid, but probably not what was meant, such as 512m of memory.";
    TargetUnreachable: Backup, "The time or revision to restore is outside the continuous backup, in a gap, or in several timelines.";
    Unknown: Condition, "The state cannot be determined.";
    UnreadableObject: Condition OperatorEvent Backup, "This operator release cannot decode the EtcdCluster; the message names the field.";
    Unschedulable: Condition OperatorEvent Backup, "The scheduler cannot find a node for a pod.";
    Updating: Condition, "A change is being applied: pods are replaced one at a time, or the message says what the change waits for.";
    UpgradedWithoutBackup: OperatorEvent, "An etcd minor version upgrade started without a backup because the cluster has no backup schedule.";
    UserInvalid: User, "The user's entry in spec.users is invalid, so its Secret stays as it was.";
    UserPending: User, "The user's Secret is being written, or the leader's agent has yet to apply the user.";
    UserReady: User, "The user's Secret is up to date, and etcd has the user as declared.";
    UserRefused: User, "The leader's agent cannot apply the user in etcd; the message gives the cause.";
    UserSecretFailed: User, "The user's Secret cannot be written, or has no usable certificate or password.";
    UserUnrestricted: User, "The user's Secret is up to date, but authentication is not enabled, so the user can access all keys.";
    VersionMismatch: Condition OperatorEvent Seat, "A pod is running, or would join with, a different etcd version than the cluster's.";
    VolumeGrowthFailed: Condition OperatorEvent, "A volume could not be expanded to spec.storage.size; the message gives the cause.";
    VolumeGrowthRefused: Condition OperatorEvent, "Kubernetes rejected a volume expansion because the StorageClass or a quota does not allow it.";
    VolumeLockFailed: Seat, "The agent cannot lock the volume because it is not writable.";
    VolumeLocked: Seat, "Another pod of the same seat holds the lock on the volume.";
    VolumeLost: Seat, "The write-ahead log is missing from the volume, so the seat rejoins as a new member.";
    VolumeTerminating: Condition OperatorEvent, "A member's PVC is being deleted, and its data is lost when the pod terminates.";
    VolumeUnreadable: Seat, "The volume cannot be read, or returns I/O errors.";
    VolumesGrowing: Condition OperatorEvent, "Volumes are being expanded to spec.storage.size, one at a time.";
    VolumesOutdated: Condition OperatorEvent, "The spec asks for smaller volumes or a different StorageClass, which applies when a member is replaced.";
    WaitingForDeletion: Condition, "An object from an earlier cluster is still being deleted.";
    WaitingForEtcdContainer: Seat, "The etcd container has not started yet.";
    WaitingForFounder: Seat, "The seat is waiting for another seat to bootstrap the cluster.";
    WaitingForSnapshot: Seat, "The cluster bootstraps from a snapshot, which has not been uploaded yet.";
    WaitingForVolume: Seat, "The cluster bootstraps from existing volumes, but none of them has data.";
    Waking: Condition OperatorEvent, "The cluster is resuming from hibernation, and its pods are being re-created.";
    WritingBirthRecord: Seat, "The agent is marking the cluster as formed in the birth record.";
    WrongCluster: Seat, "The volume, the birth record, or an endpoint in the spec belongs to a different etcd cluster.";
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
