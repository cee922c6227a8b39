//! An object that exists only while a command needs it.

use std::fmt::Debug;

use anyhow::Result;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::batch::v1::Job;
use kube::api::{DeleteParams, PostParams};
use kube::{Api, Resource, ResourceExt as _};
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::interrupt::clean_up;
use crate::kubernetes::{ApiAccess, ask};
use crate::output::tell;

/// A kind of object in a namespace.
pub(super) trait Kind:
    Resource<DynamicType = (), Scope = NamespaceResourceScope>
    + Clone
    + Debug
    + Serialize
    + DeserializeOwned
    + Send
    + 'static
{
}

impl Kind for EtcdBackupSchedule {}
impl Kind for Job {}

/// Deletes its object and that object's dependents when it is dropped, also after an interrupt.
pub(super) struct Temporary<K: Kind> {
    api: Api<K>,
    name: String,
}

impl<K: Kind> Temporary<K> {
    /// Creates the object under a new name.
    ///
    /// # Errors
    /// The API server refuses.
    pub(super) async fn create(kubernetes: &ApiAccess, mut object: K) -> Result<Self> {
        object.meta_mut().name = None;
        object.meta_mut().generate_name = Some("muster-reader-".to_owned());
        let api = kubernetes.api::<K>();
        let what = format!("create a temporary {}", K::kind(&()));
        let name = ask(&what, api.create(&PostParams::default(), &object))
            .await?
            .name_any();
        Ok(Self { api, name })
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }
}

impl<K: Kind> Drop for Temporary<K> {
    fn drop(&mut self) {
        let (api, name) = (self.api.clone(), self.name.clone());
        clean_up(async move {
            let what = format!("delete the temporary {} {name}", K::kind(&()));
            if let Err(error) = ask(&what, api.delete(&name, &DeleteParams::background())).await {
                tell(&format!("Warning: {error:#}"));
            }
        });
    }
}
