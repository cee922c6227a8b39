//! The RBAC permissions in the generated manifests, and the list of reasons.

mod reasons;
mod rights;
