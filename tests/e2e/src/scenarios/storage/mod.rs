//! Volumes and the data on them: retention, loss, growth, copies, the quota and corruption.

mod copied_volumes;
mod copies;
mod data_protection;
mod deleted_pvc;
mod earlier_cluster;
mod early_compaction;
mod faulty_disks;
mod foreign_volume;
mod full_database;
mod hidden_differences;
mod inconsistent_data;
mod long_defragmentation;
mod lost_record;
mod lost_volumes;
mod other_data;
mod pvc_retention;
mod quota_and_defragmentation;
mod repairs;
mod returned_volumes;
mod two_clusters;
mod uneven_copies;
mod uneven_values;
mod volume_resize;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    lost_volumes::SCENARIOS,
    volume_resize::SCENARIOS,
    pvc_retention::SCENARIOS,
    copied_volumes::SCENARIOS,
    returned_volumes::SCENARIOS,
    lost_record::SCENARIOS,
    two_clusters::SCENARIOS,
    earlier_cluster::SCENARIOS,
    uneven_copies::SCENARIOS,
    other_data::SCENARIOS,
    hidden_differences::SCENARIOS,
    repairs::SCENARIOS,
    quota_and_defragmentation::SCENARIOS,
    early_compaction::SCENARIOS,
    full_database::SCENARIOS,
    long_defragmentation::SCENARIOS,
    uneven_values::SCENARIOS,
    inconsistent_data::SCENARIOS,
    data_protection::SCENARIOS,
    deleted_pvc::SCENARIOS,
    foreign_volume::SCENARIOS,
    faulty_disks::SCENARIOS,
];
