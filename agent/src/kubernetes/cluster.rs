//! Decodes the few fields of the EtcdCluster's status that agents need.
//!
//! Nothing else is decoded. A spec value from a later release must not prevent reading the cluster ID. Nor must it fail
//! a status write, whose response contains the entire object.

use kube::api::{ApiResource, DynamicObject};
use kube::{Api, Client, ResourceExt};
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::status::{MemberStatus, Role};
use muster_api::{HexId, Names};
use muster_membership::{ClusterId, Member, MemberId, MemberList, Published, Seat};
use serde::de::{DeserializeOwned, Error};

/// An untyped client for the EtcdClusters of a namespace.
pub(super) fn api(client: Client, namespace: &str) -> Api<DynamicObject> {
    Api::namespaced_with(client, namespace, &ApiResource::erase::<EtcdCluster>(&()))
}

/// The etcd cluster ID in the status, if one is published.
///
/// # Errors
/// The field is not a valid ID.
pub(super) fn id(cluster: &DynamicObject) -> Result<Option<ClusterId>, kube::Error> {
    let id: Option<HexId> = field(cluster, "clusterID")?;
    Ok(id.map(|id| ClusterId(id.0)))
}

/// Converts the members in the status to the core's type. A member with an unknown role is not a learner.
///
/// # Errors
/// The cluster ID, the leader or a member cannot be decoded.
pub(super) fn published(cluster: &DynamicObject, names: &Names) -> Result<Published, kube::Error> {
    let members: Vec<MemberStatus> = field(cluster, "members")?;
    let members = members.into_iter().map(|m| {
        let member = Member {
            seat: names.seat_of_peer_url(&m.peer_url).map(Seat),
            name: m.name,
            peer_urls: vec![m.peer_url],
            learner: m.role == Role::Learner,
        };
        (MemberId(m.id.0), member)
    });
    let members = members.collect();
    Ok(Published {
        version: cluster.resource_version().unwrap_or_default(),
        leader: field(cluster, "leader")?,
        list: id(cluster)?.map(|cluster| MemberList { cluster, members }),
    })
}

/// A field of the status; the default value if there is none.
fn field<T: DeserializeOwned + Default>(cluster: &DynamicObject, name: &str) -> Result<T, kube::Error> {
    let value = &cluster.data["status"][name];
    if value.is_null() {
        return Ok(T::default());
    }
    let named = |error| kube::Error::SerdeError(Error::custom(format!("status.{name}: {error}")));
    T::deserialize(value).map_err(named)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::kubernetes::LeaderView;
    use crate::kubernetes::mock_api::config;

    fn stored(status: Value) -> DynamicObject {
        serde_json::from_value(json!({
            "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster", "metadata": {"name": "c", "resourceVersion": "7"},
            "spec": {"size": 1}, "status": status,
        }))
        .unwrap()
    }

    fn members() -> MemberList {
        MemberList {
            cluster: ClusterId(1),
            members: [(
                MemberId(2),
                Member {
                    seat: Some(Seat(1)),
                    name: "c-1".into(),
                    peer_urls: vec!["http://c-1.c-peer.ns.svc.cluster.local:2380".into()],
                    learner: true,
                },
            )]
            .into(),
        }
    }

    /// The status in which the agent of `c-0` has published [`members`].
    fn status() -> Value {
        let view = LeaderView::new(&members(), "c-0".into());
        json!({ "clusterID": view.cluster_id, "leader": view.leader, "members": view.members })
    }

    #[test]
    fn the_published_members_are_read_as_the_core_compares_them() {
        let names = config().names();
        for nothing in [json!({}), Value::Null] {
            let empty = published(&stored(nothing), &names).unwrap();
            assert_eq!((empty.version.as_str(), empty.leader, empty.list), ("7", None, None));
        }
        let read = published(&stored(status()), &names).unwrap();
        assert_eq!((read.leader.as_deref(), read.list), (Some("c-0"), Some(members())));
    }

    #[test]
    fn fields_from_a_later_release_do_not_break_decoding() {
        let later: [(&str, Value); 9] = [
            ("/spec/storage", json!({ "whenDeleted": "Snapshot" })),
            ("/spec/size", json!("as many as needed")),
            ("/spec/rotation", json!({ "every": "1h" })),
            ("/status/phase", json!({ "word": "Ready" })),
            ("/status/backup", json!({ "last": 7 })),
            ("/status/conditions", json!([{ "type": "Tired" }])),
            ("/status/seats", json!([{ "name": "c-0", "phase": 7 }])),
            ("/status/members/0/role", json!("Witness")),
            ("/status/members/0/weight", json!(2)),
        ];
        for (path, value) in later {
            let mut cluster = stored(status());
            let (parent, key) = path.rsplit_once('/').unwrap();
            cluster.data.pointer_mut(parent).unwrap()[key] = value;
            let mut expected = members();
            // A member with an unknown role is not a learner.
            expected.members.get_mut(&MemberId(2)).unwrap().learner = !path.ends_with("role");
            assert_eq!(id(&cluster).unwrap(), Some(ClusterId(1)), "{path}");
            let read = published(&cluster, &config().names()).unwrap();
            assert_eq!(
                (read.leader.as_deref(), read.list),
                (Some("c-0"), Some(expected)),
                "{path}"
            );
        }
    }

    #[test]
    fn a_decoding_error_names_the_field() {
        for (name, value) in [
            ("clusterID", json!("not an ID")),
            ("leader", json!(5)),
            ("members", json!({})),
        ] {
            let error = published(&stored(json!({ name: value })), &config().names()).unwrap_err();
            assert!(error.to_string().contains(&format!("status.{name}: ")), "{error}");
        }
    }
}
