//! Reads the list of declared users from its Secret.

use muster_api::protocol::declared_users::{DeclaredUsers, FORMAT_VERSION, SECRET_KEY, secret_name};

use super::Kubernetes;

/// Why the list cannot be used. No message quotes the Secret, which has passwords.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ListError {
    #[error("Secret {0} cannot be read: {1}")]
    Unreadable(String, String),
    #[error("Secret {0} does not have the list that the StatefulSet announces. Check that the operator is running")]
    NotAnnounced(String),
    #[error("Secret {0} has a format that this agent cannot read. Set spec.agent.update to Rolling")]
    Format(String),
}

impl Kubernetes {
    /// Reads the list that has this digest.
    ///
    /// # Errors
    /// See [`ListError`].
    pub(crate) async fn declared_users(&self, digest: &str) -> Result<DeclaredUsers, ListError> {
        let nobody = DeclaredUsers::new(Vec::new());
        if digest == nobody.digest() {
            return Ok(nobody);
        }
        let name = secret_name(&self.config.names());
        let secret = self.secrets.get_opt(&name).await;
        let secret = secret.map_err(|error| ListError::Unreadable(name.clone(), error.to_string()))?;
        let list = secret.and_then(|secret| secret.data?.remove(SECRET_KEY));
        match list.filter(|bytes| muster_api::digest(&bytes.0) == digest) {
            Some(bytes) => decode(&bytes.0).ok_or(ListError::Format(name)),
            None => Err(ListError::NotAnnounced(name)),
        }
    }
}

fn decode(bytes: &[u8]) -> Option<DeclaredUsers> {
    let list: DeclaredUsers = serde_json::from_slice(bytes).ok()?;
    (list.version == FORMAT_VERSION).then_some(list)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_this_format_is_read_and_unknown_fields_are_ignored() {
        let text = r#"{"version":1,"note":"","users":[
            {"name":"a","password":"p","grants":[{"key":"/a/","prefix":true,"access":"ReadWrite"}]},{"name":"b"}]}"#;
        let list = decode(text.as_bytes()).unwrap();
        assert_eq!((list.users.len(), list.users[0].grants[0].prefix), (2, true));
        for other in [r#"{"version":2,"users":[]}"#, r#"{"version":1}"#, ""] {
            assert_eq!(decode(other.as_bytes()), None, "{other}");
        }
    }
}
