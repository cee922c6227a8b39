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

/// What a reason says about the root cause of a problem. `kubectl muster why` orders its lines by this.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// It lasts until the user acts.
    NeedsUser,
    /// A failure, wherever it appears.
    Fault,
    /// A failure from which a seat cannot recover by itself.
    SeatFault,
    /// Kubernetes keeps failing to run a pod.
    PodFault,
    /// An error that also appears briefly whenever pods start.
    Transient,
    /// A wait for another seat, or for the end of another problem.
    Consequence,
    /// Work in progress, unless the condition or the seat's phase says otherwise.
    Neutral,
}

macro_rules! reasons {
    ($( $name:ident: $($place:ident)+, $kind:ident, $meaning:literal; )+) => {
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

            /// What it says about the root cause.
            #[must_use]
            pub fn kind(self) -> Kind {
                match self { $( Self::$name => Kind::$kind, )+ }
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
    AddressUncovered: Condition OperatorEvent, Neutral, "spec.tls does not list an address of the client Service's load balancer, so the server certificate may lack it.";
    AgentsOutdated: Condition OperatorEvent, Neutral, "Running pods have an agent from an older release than the operator.";
    ApiServerRefused: Condition OperatorEvent Seat, SeatFault, "The API server rejected a read that the agent needs for its next step.";
    ApiServerSilent: Condition OperatorEvent Seat, SeatFault, "The API server is not responding to a read that the agent needs for its next step.";
    ApiServerUnreadable: Seat, SeatFault, "The agent cannot decode the API server's response, or an object in it.";
    ArchiveBehind: Condition OperatorEvent Backup, Neutral, "The archiver is not keeping up with the cluster, so recent writes are not in the store.";
    ArchiveCorrupt: Backup, Neutral, "A segment of the continuous backup is damaged, or contradicts another segment or a checkpoint.";
    ArchiveSuspended: Condition, Neutral, "The archiver is stopped because its schedule is suspended.";
    ArchiveWindowLarge: OperatorEvent, Neutral, "A schedule's window holds more intervals than Muster has been measured with. Archiving continues.";
    ArchiverStarting: Condition, Neutral, "The archiver's pod is starting and has not caught up with the cluster yet.";
    Archiving: Condition OperatorEvent, Neutral, "The archiver is writing the cluster's changes to the store.";
    AsExpected: Condition, Neutral, "There is no problem to report.";
    AuthenticationUnsettled: Seat AgentEvent Condition OperatorEvent, SeatFault, "etcd authentication is not in the requested state and needs manual intervention.";
    AwaitingMembers: Seat, Consequence, "The agent is waiting for other members to join or leave on their own.";
    AwaitingNewVolume: Seat, Neutral, "The seat does not join while an order to replace its member and PVC stands.";
    AwaitingTurn: Seat, Consequence, "The seat is waiting for a seat with a higher ordinal to leave first.";
    BackedUp: Condition, Neutral, "The cluster's last backup succeeded.";
    BackupAmbiguous: Backup, Neutral, "A restore waits for your choice, because another snapshot may be better than the latest or the named one.";
    BackupFailed: Condition OperatorEvent, Neutral, "The cluster's last backup failed; the message gives the cause.";
    BackupInterrupted: Backup, Neutral, "The Job's pod terminated before it finished.";
    BackupMissing: Backup, Neutral, "The backup was not found in the store.";
    BackupOverdue: Condition OperatorEvent Backup, Neutral, "A schedule has not produced a successful backup in time; the message names the schedule.";
    BackupTooNew: Backup, Neutral, "The backup is from a newer etcd minor version than the cluster that would restore it.";
    BackupUnreadable: Backup, Neutral, "The backup is in an offline tier, cannot be decrypted or decompressed, or does not match its metadata.";
    BirthRecordDamaged: Seat Condition OperatorEvent, SeatFault, "The birth record contains a value that cannot be parsed, or names another cluster than the one that serves.";
    BirthRecordMissing: Seat Condition OperatorEvent, SeatFault, "The birth record is missing.";
    BirthRecordRestored: AgentEvent, Neutral, "The birth record was missing or emptied, and an agent wrote it again.";
    CARotated: OperatorEvent, Neutral, "A CA rotation is complete: only the new CA is trusted.";
    CARotationHeld: Condition OperatorEvent, Neutral, "A CA rotation is on hold because spec.tls.holdRotation is set.";
    CannotServe: Seat, SeatFault, "etcd is running but completes no linearizable read. The message says whether the other voters serve.";
    CatchingUp: Seat, Neutral, "The member is receiving the log or a snapshot, and has not caught up with the leader yet.";
    CertificateUnusable: Seat AgentEvent Condition OperatorEvent, SeatFault, "A certificate is missing or invalid, or does not verify against the CAs with which etcd started.";
    CertificatesExpiring: Condition OperatorEvent, Neutral, "Certificates were not renewed on time and will expire soon.";
    CertificatesLost: Condition OperatorEvent, Neutral, "A certificate is missing or has expired, and no CA that the pods trust can issue a new one.";
    ChangingPeerUrl: Seat, Neutral, "The member's peer URL is being updated.";
    ClockSkew: Condition OperatorEvent, Neutral, "The clock on a member's node differs from the API server's clock.";
    ClusterLost: Seat AgentEvent Condition OperatorEvent, Neutral, "None of the wanted seats has a volume with the cluster's data. A new cluster reports this if its store has backups of an earlier one.";
    ClusterNotRunning: Condition Backup, Neutral, "The EtcdCluster does not exist, or has no pods yet.";
    ContainerNotReady: Condition OperatorEvent, PodFault, "An added or injected container, or a readiness gate, keeps a pod from starting or from becoming ready.";
    CorruptData: Seat, SeatFault, "etcd cannot open the data on the volume.";
    CorruptDataSetAside: AgentEvent, Neutral, "Data that etcd could not open was set aside.";
    CrashLoopBackOff: Condition OperatorEvent Backup, PodFault, "A container keeps exiting and being restarted.";
    CreateContainerError: Condition OperatorEvent Backup, PodFault, "A container cannot be created or started.";
    Creating: Condition OperatorEvent, Neutral, "The StatefulSet is being created, or the cluster has not finished bootstrapping.";
    DataSetAside: AgentEvent, Neutral, "Data that etcd must not start from again was set aside.";
    DatabaseFull: AgentEvent Condition OperatorEvent, Neutral, "The database has reached its space quota, and etcd rejects writes.";
    DatabaseNearlyFull: Condition OperatorEvent, Neutral, "Less than 20% of the database's space quota is left.";
    Defragmenting: Seat Condition, Neutral, "A member is being defragmented, and serves no clients meanwhile.";
    DiskStalled: Seat, SeatFault, "The disk hangs: a small write to the volume does not complete.";
    Downgrading: Seat, Neutral, "An etcd downgrade is in progress; no member can join until it finishes.";
    EtcdDoesNotStart: Seat Condition, SeatFault, "etcd repeatedly exits in the same way before it serves requests.";
    EtcdNotAnswering: Seat, Neutral, "etcd is running but not responding.";
    EtcdStarting: Seat, Neutral, "etcd has started but is not responding yet.";
    EtcdctlMissing: Condition OperatorEvent, Neutral, "The etcd image has no etcdctl, which the kubectl plugin runs in the pods.";
    EtcdutlMissing: Seat Condition OperatorEvent, Neutral, "The etcd image has no etcdutl, which a recovery, a restore and the verification of a backup need.";
    EvenSize: Condition OperatorEvent, Neutral, "The cluster has an even size, which tolerates no more failures than the odd size below it.";
    EvictingLearner: Seat, Neutral, "A stalled learner is being removed so that other members can join.";
    EvictionRefused: Condition OperatorEvent, Neutral, "A pod needs to be replaced, but the API server rejected its eviction.";
    FailedAttachVolume: Condition OperatorEvent Backup, Transient, "A volume cannot be attached to a pod's node.";
    FailedCreate: Condition OperatorEvent Backup, PodFault, "Kubernetes cannot create a pod because a quota, an admission policy or Pod Security rejects it.";
    FailedCreatePodSandBox: Condition OperatorEvent Backup, Transient, "The node cannot create a pod's sandbox, for example because network setup failed.";
    FailedMount: Condition OperatorEvent Backup, Transient, "A pod's volume cannot be mounted.";
    ForeignObject: Condition OperatorEvent Backup, Neutral, "An object with a name that Muster needs already exists and belongs to something else.";
    Formed: AgentEvent, Neutral, "Bootstrap is complete: the cluster's first member is serving.";
    Founding: Seat AgentEvent, Neutral, "The seat is bootstrapping the cluster as its first member.";
    Growing: Condition OperatorEvent, Neutral, "The StatefulSet is being scaled up to spec.size.";
    HealingCompleted: OperatorEvent, Neutral, "A lost member was removed and its PVC and pod are gone, so its seat joins as a new member.";
    HealingHeld: Condition OperatorEvent, Fault, "A lost member is not replaced yet; the message gives the cause.";
    HealingScheduled: Condition OperatorEvent, Fault, "A member's node is down or gone, and the member is replaced at the time in the message unless it returns.";
    HealingStarted: Condition OperatorEvent, Fault, "The replacement of a lost member was ordered, and the agents are checking that it does not respond.";
    HealingWithdrawn: OperatorEvent, Neutral, "The order to replace a member was withdrawn before the member was removed.";
    Hibernated: Condition OperatorEvent Backup, Neutral, "spec.size is 0 and there are no pods. The PVCs keep the data.";
    Hibernating: Condition OperatorEvent, Neutral, "spec.size is 0 and the pods are terminating. No member is removed.";
    HistoryShortened: AgentEvent, Neutral, "The leader's agent compacted early to stay within the space quota; the message says how much history is left.";
    ImagePullBackOff: Condition OperatorEvent Backup, PodFault, "A container image cannot be pulled.";
    InvalidBackup: Backup, Neutral, "A backup setting is invalid; the message names it.";
    InvalidSpec: Condition OperatorEvent, Neutral, "The spec is invalid; the message names the field.";
    Joining: Seat AgentEvent Condition, Neutral, "A seat is joining the cluster.";
    KnownDefects: Condition OperatorEvent, Neutral, "The etcd version has known bugs that affect this cluster.";
    LeaderNotAnswering: Seat, Neutral, "The leader is not responding, so the learner's lag is unknown.";
    LearnerEvicted: AgentEvent, Neutral, "A stalled learner was removed. Its seat can join again.";
    LearnerSlotTaken: Seat, Consequence, "The seat is waiting for another seat to join first, or for a free learner slot.";
    Leaving: Seat AgentEvent Condition, Neutral, "The member of a seat that is no longer wanted is being removed.";
    Left: Seat AgentEvent, Neutral, "The seat is no longer wanted, and its member has been removed.";
    LimitTooLow: Seat, Neutral, "A limit in spec.etcdOptions is lower than in the external cluster being joined.";
    LostMemberRemoved: AgentEvent, Neutral, "A member that did not respond was removed, because its replacement was ordered.";
    MemberProbablyLost: Condition OperatorEvent, NeedsUser, "A member's node is probably gone for good; the message has the command that replaces the member.";
    MemberRemoved: Seat AgentEvent, Neutral, "A member was removed from the cluster.";
    MemberReplaced: AgentEvent, Neutral, "A member that lost its volume was removed so that its seat can rejoin.";
    MembersDiffer: Seat AgentEvent Condition OperatorEvent Backup, Neutral, "Two members have different data: their hashes or their revisions differ.";
    MembersNotReady: Condition OperatorEvent, Consequence, "Some members that should be serving are not ready.";
    MembersReady: Condition OperatorEvent, Neutral, "All wanted members are voting and ready.";
    MembersShareNode: Condition OperatorEvent, Neutral, "Several members run on the same node and would fail together.";
    MembersShareZone: Condition OperatorEvent, Neutral, "A quorum of members runs in the same zone and would fail together.";
    MovingLeader: Seat, Neutral, "Leadership is being transferred to another member before the next step.";
    NameNotPublished: Seat, Neutral, "The pod's name is not in the EndpointSlice yet.";
    NameTaken: Seat, Neutral, "A member of the external cluster being joined has the same name as one of the pods.";
    NewCAPending: Condition OperatorEvent, Neutral, "A new CA is about to sign etcd's certificates; clients must trust it by the time in the message.";
    NoMemberAnswers: Seat Backup, Consequence, "No member of the cluster responds to a linearizable read.";
    NoQuorum: Seat AgentEvent, Consequence, "etcd has no leader because too few members are responding to form a quorum.";
    NotRestored: Condition OperatorEvent, Neutral, "The cluster resumed from existing data, so it did not restore a snapshot or join an external cluster. Or it started empty, and a later schedule has found an earlier cluster's backups.";
    OOMKilled: Condition OperatorEvent Backup, PodFault, "A container was killed because it exceeded its memory limit.";
    OldCARetiring: Condition OperatorEvent, Neutral, "The old CA is about to be retired; clients need new certificates by the time in the message.";
    OlderDataPossible: Seat, SeatFault, "Bootstrap is on hold because data from an earlier cluster may still exist.";
    Paused: Condition OperatorEvent Backup, Neutral, "The operator makes no changes to the cluster because spec.paused is true.";
    PlainText: Condition OperatorEvent, Neutral, "etcd serves clients without TLS, although the spec does not explicitly ask for that.";
    PodEnding: Seat, Neutral, "The pod is terminating, and its member stays in the cluster.";
    PodReplaced: OperatorEvent, Neutral, "A pod was evicted because the pod template changed.";
    PodTemplateRestored: OperatorEvent, Neutral, "The StatefulSet's pod template was edited directly, and the operator reverted the change.";
    Promoted: Seat AgentEvent, Neutral, "The learner caught up and was promoted to a voting member.";
    Promoting: Seat, Neutral, "A learner that has caught up is being promoted.";
    ProvisioningFailed: Condition OperatorEvent, Transient, "A volume cannot be provisioned for a PVC.";
    PublishingMembers: Seat, Neutral, "This agent is publishing the member list because the leader's agent is not.";
    QuorumAtRisk: Seat, Consequence, "A step is on hold because too few voting members are responding to keep quorum safely after it.";
    QuorumBack: AgentEvent, Neutral, "The seat's member has regained quorum.";
    QuorumLost: Condition OperatorEvent, Neutral, "None of the remaining seats reports a quorum.";
    QuorumPresent: Condition, Neutral, "The cluster has quorum and is serving requests.";
    QuotaExceedsVolume: Condition OperatorEvent, Neutral, "The volumes are too small for etcd's space quota, so the disk would fill before the quota protects it.";
    Recovering: Seat AgentEvent, Neutral, "The cluster is being recovered from this seat's data, as an administrator requested.";
    Refused: AgentEvent, Neutral, "The agent will not start etcd from the data on its volume until an administrator intervenes.";
    RefusedByEtcd: Seat, Neutral, "etcd rejected the last membership change.";
    RefusedByKubernetes: Condition OperatorEvent Backup, Neutral, "The API server rejected an object because of its content.";
    RemovingMember: Seat, Neutral, "The agent is removing the member of another seat that is no longer wanted.";
    ReplacementOrdered: Seat, Neutral, "The agent is serving, and attends to an order to replace a member.";
    ReplacingMember: Seat, Neutral, "A member that lost its volume is being removed so that its seat can rejoin.";
    ReplacingVolume: Condition OperatorEvent, Fault, "A lost member was removed, and its PVC and pod are being deleted.";
    Rescuing: Condition OperatorEvent, Neutral, "Quorum is lost, and the StatefulSet is being scaled up to restore it.";
    RestoreHeldUp: Condition OperatorEvent, NeedsUser, "The snapshot to bootstrap the cluster from has not arrived, or its store cannot be listed before an empty start; the message gives the cause.";
    Restored: OperatorEvent, Neutral, "The cluster started from a snapshot or from the data on a volume. As a warning, it says that later data may exist.";
    Restoring: Seat, Neutral, "The etcd data directory is being restored from a snapshot.";
    Resumed: AgentEvent, Neutral, "The member is serving again from the data on its volume.";
    Resuming: Seat, Neutral, "etcd is starting from the data on its volume.";
    RollbackExpired: Condition OperatorEvent, Neutral, "A rollback did not begin in time and was dropped; the cluster keeps its data.";
    RollbackFailed: Seat Condition OperatorEvent, Neutral, "A rollback failed or was canceled before it replaced the cluster, which keeps its data.";
    RollbackRefused: Condition OperatorEvent, Neutral, "The order for a rollback is invalid, or the cluster cannot be rolled back now; the message gives the cause.";
    RollbackStaging: Condition OperatorEvent, Neutral, "The data for a rollback is being fetched and verified while the cluster serves.";
    RolledBack: Condition OperatorEvent, Neutral, "The cluster was rolled back, and its previous data is set aside on the volumes.";
    RollingBack: Seat Condition OperatorEvent, Neutral, "The members are stopped for a rollback, and the cluster restarts from the staged snapshot.";
    RolloutHeld: Condition OperatorEvent, Neutral, "The rolling update is on hold because evicting a pod would lose data or quorum.";
    RootCATrusted: Condition OperatorEvent, Neutral, "etcd trusts a root CA, so it accepts client certificates from every issuer below that root.";
    ScaleDownHeld: Condition OperatorEvent, Neutral, "A scale-down or hibernation is on hold because it would lose data or quorum: a PVC is being deleted, or the storage is ephemeral.";
    ScheduleBlocked: Condition OperatorEvent Backup, Neutral, "A schedule cannot start backups; the message names the schedule and the cause.";
    SeatNotWanted: Seat, Neutral, "The seat's ordinal is outside the desired size of the StatefulSet.";
    SeatRefused: Condition OperatorEvent, Neutral, "An agent will not start etcd from the data on its volume until an administrator intervenes.";
    SeatsSilent: Condition, Transient, "Some agents cannot report their status; the message says since when.";
    SecondCluster: Seat, Neutral, "Bootstrapping would create a second cluster: one is known, but the birth record does not list it.";
    Serving: Seat, Neutral, "The member is serving requests.";
    SharedCA: Condition OperatorEvent, Neutral, "The cluster trusts a CA in the chain of another cluster's certificates, so it accepts that cluster's clients.";
    ShrinkCompleted: OperatorEvent, Neutral, "The surplus members have been removed, and the StatefulSet was scaled down.";
    ShrinkStarted: OperatorEvent, Neutral, "A scale-down has started: members leave first, and then their pods terminate.";
    ShrinkWaiting: Condition, Neutral, "A scale-down is waiting for the remaining seats to become ready.";
    Shrinking: Condition, Neutral, "A scale-down is in progress: members are leaving before their pods terminate.";
    SickMemberRestarted: AgentEvent, Neutral, "etcd was restarted to release its clients, because it could not serve while a quorum of the other voters did.";
    SizeAdopted: OperatorEvent, Neutral, "The StatefulSet was scaled directly, and its replica count was copied to spec.size.";
    SlowDisk: Condition OperatorEvent, Neutral, "A member's WAL fsyncs have been taking 50 ms or more on average.";
    SlowLeaderReplaced: AgentEvent, Neutral, "A leader with a slow disk transferred leadership to a member with a faster one.";
    SnapshotDoubtful: Condition OperatorEvent Backup, Neutral, "No quorum confirmed the snapshot, so it may be missing writes.";
    SnapshotFailed: Backup, Neutral, "A member stopped sending its snapshot, or the snapshot is corrupt.";
    SnapshotNotTaken: Backup, Neutral, "The agent of the first member did not accept the snapshot.";
    Steady: Condition, Neutral, "The number of pods matches spec.size.";
    StoreFull: Backup, Neutral, "The store does not have enough free space for the backup.";
    StoreRefused: Backup, Neutral, "The store rejected a request because the credentials, bucket name or permissions are wrong.";
    StoreSilent: Backup, Neutral, "The store is unreachable or stopped responding.";
    StuckTerminating: Condition OperatorEvent, PodFault, "A pod is stuck terminating because its node has not confirmed that it stopped.";
    Superseded: Seat, Neutral, "An administrator requested a recovery from another seat's data, so this seat rejoins as a new member.";
    SuspectQuantity: Condition OperatorEvent, Neutral, "A quantity in the spec is valid, but probably not what was meant, such as 512m of memory.";
    TargetUnreachable: Backup, Neutral, "The time or revision to restore is outside the continuous backup, in a gap, or in several timelines.";
    Unknown: Condition, Neutral, "The state cannot be determined.";
    UnreadableObject: Condition OperatorEvent Backup, Neutral, "This operator release cannot decode the EtcdCluster; the message names the field.";
    Unschedulable: Condition OperatorEvent Backup, Transient, "The scheduler cannot find a node for a pod.";
    Updating: Condition, Neutral, "A change is being applied: pods are replaced one at a time, or the message says what the change waits for.";
    UpgradeRefused: AgentEvent, Neutral, "The etcd chart's check refused a Helm upgrade or rollback; the message gives the cause.";
    UpgradedWithoutBackup: OperatorEvent, Neutral, "An etcd minor version upgrade started without a backup because the cluster has no backup schedule.";
    UserInvalid: User, Neutral, "The user's entry in spec.users is invalid, so its Secret stays as it was.";
    UserPending: User, Neutral, "The user's Secret is being written, or the leader's agent has yet to apply the user.";
    UserReady: User, Neutral, "The user's Secret is up to date, and etcd has the user as declared.";
    UserRefused: User, Neutral, "The leader's agent cannot apply the user in etcd; the message gives the cause.";
    UserSecretFailed: User, Neutral, "The user's Secret cannot be written, or has no usable certificate or password.";
    UserUnrestricted: User, Neutral, "The user's Secret is up to date, but authentication is not enabled, so the user can access all keys.";
    VersionMismatch: Condition OperatorEvent Seat, SeatFault, "A pod is running, or would join with, a different etcd version than the cluster's.";
    VolumeFull: Seat Condition, SeatFault, "etcd has exited because its volume is full.";
    VolumeGrowthFailed: Condition OperatorEvent, Neutral, "A volume could not be expanded to spec.storage.size; the message gives the cause.";
    VolumeGrowthRefused: Condition OperatorEvent, Neutral, "Kubernetes rejected a volume expansion because the StorageClass or a quota does not allow it.";
    VolumeLockFailed: Seat, SeatFault, "The agent cannot lock the volume because it is not writable.";
    VolumeLocked: Seat, SeatFault, "Another pod of the same seat holds the lock on the volume.";
    VolumeLost: Seat, Neutral, "The write-ahead log is missing from the volume, so the seat rejoins as a new member.";
    VolumeTerminating: Condition OperatorEvent, Neutral, "A member's PVC is being deleted, and its data is lost when the pod terminates.";
    VolumeUnreadable: Seat, SeatFault, "The volume cannot be read, or returns I/O errors.";
    VolumesGrowing: Condition OperatorEvent, Neutral, "Volumes are being expanded to spec.storage.size, one at a time.";
    VolumesOutdated: Condition OperatorEvent, Neutral, "The spec asks for smaller volumes or a different StorageClass, which applies when a member is replaced.";
    WaitingForDeletion: Condition, Neutral, "An object from an earlier cluster is still being deleted.";
    WaitingForEtcdContainer: Seat, Consequence, "The etcd container has not started yet.";
    WaitingForFounder: Seat, Consequence, "The seat is waiting for another seat to bootstrap the cluster.";
    WaitingForSnapshot: Seat, Neutral, "The cluster bootstraps from a snapshot, which has not been uploaded yet.";
    WaitingForVolume: Seat, SeatFault, "The cluster bootstraps from existing volumes, but none of them has data.";
    Waking: Condition OperatorEvent, Neutral, "The cluster is resuming from hibernation, and its pods are being re-created.";
    WritingBirthRecord: Seat, Neutral, "The agent is marking the cluster as formed in the birth record.";
    WrongCluster: Seat, Neutral, "The volume, the birth record, or an endpoint in the spec belongs to a different etcd cluster, or the volume is a restored copy.";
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
