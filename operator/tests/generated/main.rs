//! What the operator generates: the manifests, their RBAC permissions, and the list of reasons.

mod manifests;
mod reasons;
mod rights;
