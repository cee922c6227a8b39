//! Advice as values. A [`Cure`] knows its wording and its commands for each way to install a cluster.
//!
//! A message prints the same [`Step`]s that the searches for dead ends follow, so those test the advice that users get.

/// What manages a cluster's objects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Installer {
    /// The operator, from an EtcdCluster.
    #[default]
    Operator,
    /// The etcd chart.
    Chart,
    /// A plain manifest.
    Manifest,
}

impl Installer {
    fn choose<T>(self, operator: T, chart: T, manifest: T) -> T {
        match self {
            Self::Operator => operator,
            Self::Chart => chart,
            Self::Manifest => manifest,
        }
    }
}

/// The cluster that a cure is for.
#[derive(Debug, Clone, Copy)]
pub struct Site<'a> {
    /// What manages the cluster.
    pub installer: Installer,
    /// The cluster's namespace.
    pub namespace: &'a str,
    /// The name of the cluster and of its StatefulSet.
    pub name: &'a str,
}

/// A setting that has another name with each installer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Setting {
    /// etcd's space quota.
    Quota,
    /// The size of the PVCs.
    VolumeSize,
    /// The size of ephemeral storage.
    SizeLimit,
    /// etcd's flags.
    EtcdOptions,
    /// etcd's image.
    Image,
    /// What gives the pod's user access to a volume that ignores `fsGroup`.
    VolumeAccess,
    /// The request to start from another cluster's volumes.
    Adoption,
}

impl Setting {
    /// The name by which a user of `installer` knows the setting.
    #[must_use]
    pub fn name(self, installer: Installer) -> &'static str {
        let limit = "the sizeLimit of the volume data";
        match self {
            Self::Quota => installer.choose(
                "spec.storage.quota",
                "--quota-backend-bytes in etcdOptions",
                "--quota-backend-bytes in MUSTER_ETCD_OPTIONS",
            ),
            Self::VolumeSize => installer.choose(
                "spec.storage.size",
                "the size of the PVCs (docs/guides/etcd-chart.md#change-the-volumes)",
                "the size of the PVCs",
            ),
            Self::SizeLimit => installer.choose("spec.storage.ephemeral.sizeLimit", limit, limit),
            Self::EtcdOptions => {
                installer.choose("spec.etcdOptions", "extraEnvVars or etcdOptions", "MUSTER_ETCD_OPTIONS")
            }
            Self::Image => installer.choose("spec.image", "image.repository", "the etcd container's image"),
            Self::VolumeAccess => installer.choose(
                "securityContext.runAsUser or initContainers in spec.podTemplate.spec",
                "podSecurityContext.runAsUser or volumePermissions.enabled",
                "securityContext.runAsUser or initContainers in the pod template",
            ),
            Self::Adoption => installer.choose(
                "spec.bootstrap.volumes",
                "adoptVolumes",
                "adopts=true in the birth record",
            ),
        }
    }

    /// The name for code that does not know the installer, such as the core.
    #[must_use]
    pub fn any_name(self) -> String {
        format!(
            "{} or the chart's {}",
            self.name(Installer::Operator),
            self.name(Installer::Chart)
        )
    }
}

/// What a user can do about a problem. Numbers in lists are seats.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cure {
    /// Raise the quota to at least this many bytes.
    RaiseQuota(u64),
    /// Run at least this minor version of etcd.
    UseVersion(String),
    /// Bring back the birth record.
    WriteBirthRecord,
    /// Find out why the snapshot of a restore does not arrive.
    SendSnapshot,
    /// Give root a password that etcd can hash.
    CorrectPassword,
    /// Start a new cluster from copied volumes.
    AdoptCopy,
    /// Go on using the Secret with this name, in which another chart has put root's password.
    KeepPassword(String),
    /// Apply a pod template while Kubernetes' own rollout is paused, and resume that once it is safe.
    PauseRollout {
        /// The number of pods that the change keeps.
        replicas: u32,
        /// The pods that are down, and get the template first.
        first: Vec<u32>,
        /// The pods that serve but are not ready. They follow one at a time.
        in_turn: Vec<u32>,
        /// The pods that a scale-down must remove first.
        leaving: Vec<u32>,
        /// Whether an earlier rollout is stuck, whose setting the change may be meant to remove.
        undoes: bool,
    },
    /// Make the other changes with this many replicas, and change their number afterwards.
    ScaleLater(u32),
    /// Scale up to this many replicas, and make the other changes afterwards.
    ScaleFirst(u32),
    /// End a pause that is left over.
    ResumeRollout,
    /// Make the other changes with the present PVC template, and change that afterwards.
    VolumesLater,
    /// Replace the PVC template, and make the PVCs match it.
    ChangeVolumes(Box<VolumeChanges>),
    /// Create an ephemeral cluster again that has never started.
    StartAgain,
    /// Replace this seat's PVC, which has no volume.
    NewPvc(u32),
    /// Give the agents tokens of the present ServiceAccount.
    RenewTokens,
    /// Scale down to this size, so that a rollout no longer waits for pods that have no room.
    MakeRoom(u32),
    /// Make this many members load their CAs at the same time. Their data is on PVCs.
    DeleteAllPods(u32),
    /// The same for members whose data may not outlive their pods.
    RestartInPlace,
    /// Have the certificates in these Secrets issued again, before the chart creates a new CA.
    NewCa(Vec<String>),
    /// Run the pods with the TLS setting that the data was written with.
    FormerTls,
}

/// What the seats' PVCs need in order to match a new template.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct VolumeChanges {
    /// These have no volume, and are deleted.
    pub unbound: Vec<u32>,
    /// These are expanded to `size`.
    pub too_small: Vec<u32>,
    /// The template's size, as a quantity.
    pub size: String,
    /// These differ in an immutable field, so their members are replaced, in this order.
    pub unfit: Vec<u32>,
}

impl VolumeChanges {
    fn words(&self) -> &'static str {
        if !self.unbound.is_empty() {
            "replace the StatefulSet and the PVCs that have no volume, if those are still Pending"
        } else if !self.unfit.is_empty() {
            "replace the StatefulSet, and then move each member to a new PVC, which Helm does not do"
        } else if !self.too_small.is_empty() {
            "expand the PVCs if their StorageClass allows it, and replace the StatefulSet"
        } else {
            "replace the StatefulSet, which leaves the existing PVCs as they are"
        }
    }

    fn steps(&self) -> Vec<Step> {
        let mut steps = Vec::new();
        if !self.too_small.is_empty() {
            steps.push(Step::ExpandPvcs(self.too_small.clone(), self.size.clone()));
        }
        steps.push(Step::OrphanPods);
        if !self.unbound.is_empty() {
            steps.extend([
                Step::DeletePods(self.unbound.clone()),
                Step::DeletePvcs(self.unbound.clone()),
            ]);
        }
        steps.push(Step::Apply);
        if !self.unfit.is_empty() {
            steps.push(Step::AwaitRollout);
        }
        steps.extend(self.unfit.iter().copied().map(Step::ReplaceAndWait));
        steps
    }
}

/// One step of a cure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Apply the wanted settings.
    Apply,
    /// Check that this has removed a faulty setting, and otherwise leave the cure for another way.
    CheckUndone,
    /// Let Kubernetes replace the outdated pods from this ordinal upward.
    Partition(u32),
    /// Let deleted pods, and no others, get the new template. Below a partition they would get the old one.
    OnDelete,
    /// Delete the StatefulSet and keep its pods.
    OrphanPods,
    /// Delete the StatefulSet with its pods.
    DeleteStatefulSet,
    /// Delete the birth record.
    DeleteBirthRecord,
    /// Keep Helm and Argo CD from deleting the Secret with the cluster's name.
    KeepSecret,
    /// Delete these Secrets.
    DeleteSecrets(Vec<String>),
    /// Delete these pods.
    DeletePods(Vec<u32>),
    /// Delete these PVCs.
    DeletePvcs(Vec<u32>),
    /// Request this size for these PVCs.
    ExpandPvcs(Vec<u32>, String),
    /// Wait until all pods are ready and up to date.
    AwaitRollout,
    /// Wait until these pods are ready.
    AwaitReady(Vec<u32>),
    /// Wait until these pods are gone.
    AwaitGone(Vec<u32>),
    /// Give this seat a new PVC and a new member, if that is safe.
    Replace(u32),
    /// The same, and wait until its new member serves.
    ReplaceAndWait(u32),
    /// Replace all pods, one at a time.
    Restart,
    /// Set the EtcdCluster's size.
    Scale(u32),
}

impl Cure {
    /// The advice without its steps, as a clause.
    #[must_use]
    pub fn words(&self, installer: Installer) -> String {
        match self {
            Self::RaiseQuota(bytes) => format!(
                "{}set --quota-backend-bytes={bytes} or more in {}",
                installer.choose("raise spec.storage.quota, or ", "", ""),
                Setting::EtcdOptions.name(installer)
            ),
            Self::UseVersion(version) => {
                let action = installer.choose("create the cluster with spec.version", "set image.tag to", "set the etcd container's image and MUSTER_ETCD_IMAGE to");
                format!("{action} {version} or later")
            }
            Self::WriteBirthRecord => installer.choose(
                "waiting for the operator or the leader's agent to write it",
                "unless a leader's agent writes it, run helm upgrade",
                "unless a leader's agent writes it, apply the manifest again",
            ).into(),
            Self::SendSnapshot => installer.choose(
                "the restore Job sends it",
                "the log of the release's restore Job has the cause. If that Job has finished, delete it and run helm upgrade",
                "send it with muster-backup (docs/reference/muster-backup.md)",
            ).into(),
            Self::CorrectPassword => format!(
                "put 1 to 72 bytes of text into {}, which reaches the pods within 2 min",
                installer.choose("the Secret in spec.auth.rootPasswordFrom", "the Secret in auth.rbac.existingSecret", "its Secret")
            ),
            Self::AdoptCopy => {
                let copied = ". If the whole namespace is a copy, its birth record must go first";
                let (setting, also) = (Setting::Adoption.name(installer), installer.choose("", copied, copied));
                format!("start a new cluster from this data with {setting}{also}")
            }
            Self::KeepPassword(secret) => format!("keep that Secret, with auth.rbac.create=true and auth.rbac.existingSecret={secret}"),
            Self::PauseRollout { first, in_turn, .. } if first.is_empty() && in_turn.is_empty() => "pause the rollout until the scale-down is done".into(),
            Self::PauseRollout { .. } => "if this change is the repair, give it to the failing pods first".into(),
            Self::ScaleLater(replicas) => {
                let size = installer.choose("spec.size", "replicaCount", "replicas");
                format!("if this change is the repair, make it with {size}={replicas}, and change the size afterwards")
            }
            Self::ScaleFirst(replicas) => {
                let size = installer.choose("spec.size", "replicaCount", "replicas");
                format!("first change nothing but {size}={replicas}, and make this change once all members are ready")
            }
            Self::ResumeRollout => "resume the rollout first".into(),
            Self::VolumesLater => "keep persistence for now, and change it in an upgrade of its own once all members are ready".into(),
            Self::ChangeVolumes(changes) => changes.words().into(),
            Self::StartAgain => "create the cluster again, if it still has not started".into(),
            Self::NewPvc(_) => "a corrected class or size applies only to a new PVC".into(),
            Self::RenewTokens => "new pods get valid tokens at once".into(),
            Self::MakeRoom(size) => format!("scale down to {size} until the rollout is complete"),
            Self::DeleteAllPods(_) => "a rolling restart would stall, so restart all members together, which keeps the data on their PVCs".into(),
            Self::RestartInPlace => "do not delete the pods, which loses data that is not on PVCs, but restart etcd in each of them \
                (docs/guides/etcd-chart-recovery.md#if-the-ca-has-changed)".into(),
            Self::NewCa(_) => "start with a new CA, whose certificate the clients must load".into(),
            Self::FormerTls => installer.choose(
                "make sure that spec.storage.whenDeleted is Retain, delete the EtcdCluster and its birth record, and create it again \
                 with its former spec.tls",
                "uninstall the release, which keeps the data on the PVCs, and install it again with its former tls values",
                "delete the StatefulSet, which keeps the data on the PVCs, and apply the former manifest",
            ).into(),
        }
    }

    /// The steps in their order. Empty if the words say it all.
    #[must_use]
    pub fn steps(&self, installer: Installer) -> Vec<Step> {
        match self {
            Self::AdoptCopy if installer != Installer::Operator => vec![Step::DeleteBirthRecord, Step::Apply],
            Self::PauseRollout {
                replicas,
                first,
                in_turn,
                leaving,
                undoes,
            } => {
                let mut steps = vec![Step::Partition(*replicas), Step::Apply];
                if *undoes {
                    steps.push(Step::CheckUndone);
                }
                if !leaving.is_empty() {
                    steps.push(Step::AwaitGone(leaving.clone()));
                }
                let mut groups = vec![first.clone()];
                groups.extend(in_turn.iter().map(|seat| vec![*seat]));
                groups.retain(|group| !group.is_empty());
                if !groups.is_empty() {
                    steps.push(Step::OnDelete);
                }
                for group in groups {
                    steps.extend([Step::DeletePods(group.clone()), Step::AwaitReady(group)]);
                }
                steps.push(Step::Partition(0));
                steps
            }
            Self::ResumeRollout => vec![Step::Partition(0), Step::AwaitRollout, Step::Apply],
            Self::ChangeVolumes(changes) => changes.steps(),
            Self::KeepPassword(_) => vec![Step::KeepSecret, Step::Apply],
            Self::StartAgain => vec![Step::DeleteStatefulSet, Step::DeleteBirthRecord, Step::Apply],
            Self::NewPvc(seat) if installer == Installer::Operator => vec![Step::Replace(*seat)],
            Self::NewPvc(seat) => VolumeChanges {
                unbound: vec![*seat],
                ..VolumeChanges::default()
            }
            .steps(),
            Self::RenewTokens => vec![Step::Restart],
            Self::NewCa(issued) => vec![Step::DeleteSecrets(issued.clone()), Step::Apply],
            Self::DeleteAllPods(replicas) => vec![Step::DeletePods((0..*replicas).collect())],
            Self::MakeRoom(size) => vec![installer.choose(Step::Scale(*size), Step::Apply, Step::Apply)],
            _ => Vec::new(),
        }
    }

    /// The words and the steps, as a clause. Consecutive commands are joined, so that a shell stops at the first failure.
    #[must_use]
    pub fn message(&self, site: Site<'_>) -> String {
        let steps = self.steps(site.installer);
        let are_commands = |one: &Step, next: &Step| one.command(site).is_some() && next.command(site).is_some();
        let phrases: Vec<_> = steps.chunk_by(are_commands).map(|group| phrase(group, site)).collect();
        if phrases.is_empty() {
            self.words(site.installer)
        } else {
            format!("{}: {}", self.words(site.installer), phrases.join(", then "))
        }
    }
}

/// A step that needs the user's judgment, or consecutive commands, as a clause.
fn phrase(steps: &[Step], site: Site<'_>) -> String {
    let Site { namespace, name, .. } = site;
    let commands = |steps: &[Step]| {
        let commands: Vec<_> = steps.iter().filter_map(|step| step.command(site)).collect();
        commands.join(" && ")
    };
    match steps {
        [Step::Apply] => site
            .installer
            .choose(
                "apply the EtcdCluster",
                "run Helm with the change and without --wait",
                "apply the changed manifest",
            )
            .into(),
        [Step::CheckUndone] => format!(
            "check with `kubectl get statefulset {name} --output yaml -n {namespace}` that the faulty setting has gone (client-side apply \
             can keep it, and the remaining commands would then cost the quorum: in their place, wait until no pod is terminating, \
             run `{}`, and upgrade with the former values)",
            commands(&[Step::OrphanPods])
        ),
        _ => format!("run `{}`", commands(steps)),
    }
}

impl Step {
    /// The shell command. `None` if only the user knows it.
    #[must_use]
    pub fn command(&self, Site { namespace, name, .. }: Site<'_>) -> Option<String> {
        let list = |prefix: &str, seats: &[u32]| {
            let names: Vec<_> = seats.iter().map(|seat| format!("{prefix}{name}-{seat}")).collect();
            names.join(" ")
        };
        let strategy = |kind: &str, rolling: &str| {
            let value = format!(r#"{{"type":"{kind}","rollingUpdate":{rolling}}}"#);
            format!(r#"patch statefulset {name} -p '{{"spec":{{"updateStrategy":{value}}}}}'"#)
        };
        let arguments = match self {
            Self::Apply | Self::CheckUndone => return None,
            // Null leaves no field behind, which Kubernetes would refuse beside OnDelete.
            Self::Partition(0) => strategy("RollingUpdate", "null"),
            Self::Partition(from) => strategy("RollingUpdate", &format!(r#"{{"partition":{from}}}"#)),
            Self::OnDelete => strategy("OnDelete", "null"),
            Self::OrphanPods => format!("delete statefulset {name} --cascade=orphan"),
            Self::DeleteStatefulSet => format!("delete statefulset {name} --cascade=foreground"),
            Self::DeleteBirthRecord => format!("delete configmap {name}-birth"),
            Self::KeepSecret => format!(
                "annotate secret {name} --overwrite helm.sh/resource-policy=keep argocd.argoproj.io/sync-options=Prune=false \
                 argocd.argoproj.io/compare-options=IgnoreExtraneous"
            ),
            Self::DeleteSecrets(names) => format!("delete secret {} --ignore-not-found", names.join(" ")),
            Self::DeletePods(seats) => format!("delete pod {} --ignore-not-found", list("", seats)),
            Self::DeletePvcs(seats) => format!("delete pvc {}", list("data-", seats)),
            Self::ExpandPvcs(seats, size) => {
                let requests = format!(r#"{{"requests":{{"storage":"{size}"}}}}"#);
                format!(
                    r#"patch pvc {} -p '{{"spec":{{"resources":{requests}}}}}'"#,
                    list("data-", seats)
                )
            }
            Self::AwaitRollout => format!("rollout status statefulset {name} --timeout=30m"),
            Self::AwaitReady(seats) => {
                // kubectl wait fails for a pod that is about to be recreated.
                let pods = format!("pod {} -n {namespace}", list("", seats));
                let exist = format!("until kubectl get {pods}; do sleep 1; done");
                return Some(format!(
                    "{exist} && kubectl wait {pods} --for=condition=Ready --timeout=10m"
                ));
            }
            Self::Replace(seat) => format!("muster replace {name} {seat}"),
            Self::ReplaceAndWait(seat) => format!("muster replace {name} {seat} --wait"),
            Self::Restart => format!("rollout restart statefulset {name}"),
            Self::Scale(size) => format!("scale etcdcluster.etcd.etcd.io {name} --replicas={size}"),
            Self::AwaitGone(seats) => format!("wait pod {} --for=delete --timeout=10m", list("", seats)),
        };
        Some(format!("kubectl {arguments} -n {namespace}"))
    }
}
