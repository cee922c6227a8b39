//! Reads the root password from the API server. The mounted copy can be 2 min behind.

use muster_api::values::password::password_in;

use super::Kubernetes;

impl Kubernetes {
    /// The password that a pod would get if it were created now; `None` if it would get none.
    ///
    /// # Errors
    /// A request failed.
    pub(crate) async fn read_root_password(&self) -> Result<Option<String>, kube::Error> {
        let set = self.stateful_sets.get(self.config.names().stateful_set()).await?;
        let Some((name, key)) = set.password_source() else {
            return Ok(None);
        };
        let value = self.secrets.get(name).await?.data.and_then(|mut data| data.remove(key));
        let text = value.and_then(|value| String::from_utf8(value.0).ok());
        Ok(text.map(|text| password_in(&text).to_owned()))
    }
}
