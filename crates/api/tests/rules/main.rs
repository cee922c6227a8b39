//! The validation rules of the CRDs.

mod backup_rules;
mod cluster_rules;
mod job_rules;
mod user_rules;
