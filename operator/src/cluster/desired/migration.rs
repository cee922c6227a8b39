//! The migration from an external etcd cluster (`spec.bootstrap.join`): how far it is, and what it forbids.
//!
//! While the old members are there, they and the seats form one etcd cluster, so a change to the seats can harm them.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::crd::migration::Migration;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::birth::key;
use muster_api::protocol::transport::Transport;
use muster_api::values::flags::limits::QUOTA;

use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::members::without_seat;
use crate::cluster::spec::{Invalid, ValidSpec};

/// The progress of a migration, according to the birth record and the published members.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct MigrationState {
    /// Whether the old members have yet to leave.
    pub(super) in_progress: bool,
    /// Whether the etcd cluster may exist already, which in a migration means that a seat may have joined.
    formed: bool,
    /// The name of the birth record, if it shows a migration from endpoints that the spec does not name.
    conflicting_record: Option<String>,
}

impl MigrationState {
    /// Reads the state. `record` is the birth record if it belongs to the cluster.
    pub(super) fn of(
        observed: &ObservedCluster,
        published: &EtcdClusterStatus,
        record: Option<&ConfigMap>,
        formed: bool,
    ) -> Self {
        let bootstrap = observed.cluster.spec.bootstrap.as_ref();
        let asked = bootstrap.and_then(|bootstrap| Some(bootstrap.join.as_ref()?.endpoints.join(",")));
        let joins = |record: &ConfigMap| {
            let joins = record.data.as_ref()?.get(key::JOINS)?;
            Some(joins.clone()).filter(|joins| !joins.is_empty())
        };
        let conflicts = |record: &&ConfigMap| formed && joins(record).is_some_and(|joins| Some(joins) != asked);
        let in_progress = match record {
            Some(record) => joins(record).is_some(),
            None => {
                let names = observed.names();
                asked.is_some() && (published.cluster_id.is_none() || without_seat(&names, published) > 0)
            }
        };
        Self {
            in_progress,
            formed,
            conflicting_record: record.filter(conflicts).map(ResourceExt::name_any),
        }
    }

    /// Whether the first seat has yet to join. Until then the version may be corrected to that of the old cluster.
    pub(super) fn is_pending(&self) -> bool {
        self.in_progress && !self.formed
    }

    /// Rejects a spec that would harm the old cluster. `present` are the etcd options of the running pods.
    ///
    /// # Errors
    /// The spec names other endpoints than were joined, cuts the old members off, or lowers the quota.
    pub(super) fn check(&self, spec: &ValidSpec, present: Option<&[String]>) -> Result<(), Invalid> {
        if let Some(record) = &self.conflicting_record {
            return Err(Invalid::Joined(record.clone()));
        }
        let Some(join) = spec.joins.as_ref().filter(|_| self.in_progress) else {
            return Ok(());
        };
        check(join, spec.transport)?;
        match present.filter(|_| self.formed) {
            Some(present) if QUOTA.of(&spec.pods.options) < QUOTA.of(present) => Err(Invalid::QuotaLowered),
            _ => Ok(()),
        }
    }
}

/// Rejects a transport that the old members cannot reach.
fn check(join: &Migration, transport: Transport) -> Result<(), Invalid> {
    let secure = |url: &&String| url.starts_with("https://");
    let (advice, unlike) = match transport {
        Transport::Both => (
            "the old members cannot reach pods that accept both TLS and plain text: omit plaintextClients until the \
             old members have left",
            join.endpoints.first(),
        ),
        Transport::Plain => (
            "use mode Secrets, with certificates issued by the old cluster's CA",
            join.endpoints.iter().find(secure),
        ),
        Transport::Tls => (
            "use mode Disabled, and enable TLS after the old members have left",
            join.endpoints.iter().find(|url| !secure(url)),
        ),
    };
    unlike.map_or(Ok(()), |url| Err(Invalid::MigrationTransport(url.clone(), advice)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seats_need_the_transport_of_the_old_members() {
        let join = |url: &str| Migration {
            endpoints: vec![url.to_owned()],
            retire: false,
        };
        let (plain, secure) = (join("http://old:2379"), join("https://old:2379"));
        assert!(check(&plain, Transport::Plain).is_ok() && check(&secure, Transport::Tls).is_ok());
        assert!(check(&plain, Transport::Both).is_err() && check(&secure, Transport::Both).is_err());
        assert!(check(&plain, Transport::Tls).is_err() && check(&secure, Transport::Plain).is_err());
    }
}
