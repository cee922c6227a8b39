//! The record of the peer Service, which outlives the StatefulSet that names it.

use super::{BirthRecord, key};
use crate::protocol::names::Names;

impl BirthRecord {
    /// This record, for members whose URLs have the peer Service of `names`.
    #[must_use]
    pub fn with_peer_service(mut self, names: &Names) -> Self {
        self.unknown.remove(key::PEER_SERVICE);
        let other = names.other_peer_service();
        self.unknown
            .extend(other.map(|name| (key::PEER_SERVICE.to_owned(), name)));
        self
    }
}
