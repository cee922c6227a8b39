//! What a pod provides: its settings, certificates, password, environment and etcd image.

pub(crate) mod certificates;
pub(crate) mod config;
pub(crate) mod environment;
pub(crate) mod etcd_image;
pub(crate) mod root_password;
pub(crate) mod trust;
