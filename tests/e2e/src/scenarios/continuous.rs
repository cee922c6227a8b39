//! Continuous backup: the archiver, restores to a point in time, and rollbacks in place.

use crate::scenario::{Scenario, scenario};
use crate::scenarios::backup::continuous as restores;
use crate::scenarios::backup::rollback::{self, api_server};
use crate::scenarios::bench::{continuous_backup as bench, rollback_times};
use crate::scenarios::recovery::behind_backup as recover;
use crate::scenarios::upgrade::stored_formats as upgrade;

/// The main scenarios of this folder.
pub(crate) const MAIN: &[Scenario] = &[scenario!(
    "continuous-backup",
    "an encrypted continuous backup survives a killed archiver and hibernation, and restores a revision, a time and its end",
    restores::continuous_backup
)];

/// The hard ones.
pub(crate) const HARD: &[Scenario] = &[
    scenario!(
        "rollback",
        "rollbacks in place under writes, by the plugin and by annotation without the operator: only the data changes",
        rollback::in_place
    )
    .alone()
    .within(600),
    scenario!(
        "rollback-memory",
        "a memory limit that leaves no room for etcdutl fails the rollback, and etcd keeps serving",
        rollback::without_memory
    ),
    scenario!(
        "rollback-apiserver",
        "a namespace is deleted by mistake; after a rollback to the second before, the running API server has every object again",
        api_server::deleted_namespace
    )
    .alone(),
    scenario!(
        "recover-archive",
        "kubectl muster recover says that the continuous backup has more than the survivor, and its advice brings those writes back",
        recover::archive_has_more
    ),
];

/// The one that needs the images of an earlier release: `make skew`.
pub(crate) const SKEW: &[Scenario] = &[scenario!(
    "skew-data",
    "an earlier release's timelines, login tokens, rollback order and revisions stay valid through the upgrade",
    upgrade::from_format_3
)
.alone()
.within(1_500)];

/// The benchmarks.
pub(crate) const APART: &[Scenario] = &[
    scenario!(
        "rollback-times",
        "how long writes stop in a rollback of 2 GB, beside a restart of all members",
        rollback_times::times
    )
    .alone()
    .within(1800),
    scenario!(
        "archive-loss",
        "the time until a write is in the store, and the writes that are lost with all volumes",
        bench::loss
    )
    .alone()
    .within(600),
    scenario!(
        "archive-restore",
        "a restore of 2 GB and a million revisions, beside the snapshot alone and a replay through the API",
        bench::restore
    )
    .alone()
    .within(1800),
    scenario!(
        "archive-growth",
        "time and memory of a restore of 100,000 and of 1,000,000 revisions",
        bench::growth
    )
    .alone()
    .within(1800),
    scenario!(
        "archive-memory",
        "the archiver's memory, also with the store down until its buffer is full",
        bench::memory
    )
    .alone()
    .within(900),
    scenario!(
        "archive-clients",
        "throughput and latency of writes with and without the archiver",
        bench::clients
    )
    .alone()
    .within(900),
];
