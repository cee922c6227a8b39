//! The custom resources, with their validation rules: `EtcdCluster` ([`cluster`] and [`status`]), and `EtcdBackup` and
//! `EtcdBackupSchedule` ([`backup`]). Most other modules define one field of the cluster's spec.
//!
//! The doc comments of a type that derives a schema, here or in another group, are the texts of `kubectl explain`.

pub mod auth;
pub mod backup;
pub mod bad_quantities;
pub mod chart;
pub mod cluster;
pub mod compaction;
pub mod conditions;
pub mod defragmentation;
pub mod deprecated;
pub mod endpoints;
pub mod healing;
pub mod inherited;
pub mod leader_change;
pub mod logs;
pub mod migration;
pub mod network;
pub(crate) mod rules;
pub mod seat_messages;
pub mod sick_member;
pub mod sizes;
pub mod slow_disk;
pub mod status;
pub mod template;
pub mod tls;
pub mod users;
pub mod window;
pub mod zones;

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
