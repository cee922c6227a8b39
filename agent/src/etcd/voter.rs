//! A voter whose data is compared.

use std::time::Duration;

use etcd_client::Client;
use muster_membership::Identity;

use super::Etcd;

/// A voter, and its client URL.
#[derive(Debug)]
pub(crate) struct Voter {
    pub(crate) etcd: Etcd,
    pub(crate) identity: Identity,
    pub(crate) url: String,
}

impl muster_compare::Member for Voter {
    fn identity(&self) -> Identity {
        self.identity
    }

    async fn ask<T: Send, F>(
        &self,
        within: Duration,
        request: impl FnOnce(Client) -> F + Clone + Send + Sync,
    ) -> Result<T, String>
    where
        F: Future<Output = Result<T, etcd_client::Error>> + Send,
    {
        let answer = self.etcd.ask(&self.url, within, request).await;
        answer.map_err(|failure| failure.to_string())
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::{ClusterId, MemberId};

    use super::*;
    use crate::etcd::mock_etcd::{Answer, MockEtcd};

    #[tokio::test]
    async fn only_the_revision_of_the_expected_member_and_cluster_counts() {
        // A header with the cluster ID 5, the member ID 7 and the revision 42.
        let server = MockEtcd::start(|_| Answer::Message(&[0x0a, 6, 0x08, 5, 0x10, 7, 0x18, 42])).await;
        for (cluster, member, expected) in [(5, 7, Some(42)), (6, 7, None), (5, 8, None)] {
            let identity = Identity {
                cluster: ClusterId(cluster),
                member: MemberId(member),
            };
            let (etcd, url) = (Etcd::default(), server.url());
            let revision = muster_compare::revision(&Voter { etcd, identity, url }).await;
            assert_eq!(revision.ok(), expected);
        }
    }
}
