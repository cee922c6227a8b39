//! Reads a member's revision.

use std::time::Duration;

use etcd_client::{Client, GetOptions};
use muster_membership::Identity;

use super::{Etcd, Failure};

impl Etcd {
    /// The revision of a linearizable read of an absent key at `member`.
    ///
    /// # Errors
    /// The read fails, or another member or cluster has that address now.
    pub(crate) async fn revision(&self, url: &str, member: Identity, within: Duration) -> Result<i64, Failure> {
        let options = GetOptions::new().with_count_only();
        let read = |mut client: Client| async move { client.get("\0", Some(options)).await };
        let answer = self.ask(url, within, read).await?;
        match answer.header() {
            Some(header) if header.cluster_id() == member.cluster.0 && header.member_id() == member.member.0 => {
                Ok(header.revision())
            }
            _ => Err(Failure::Unknown(format!("another member responds at {url}"))),
        }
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
            let revision = etcd.revision(&url, identity, Duration::from_secs(60)).await;
            assert_eq!(revision.ok(), expected);
        }
    }
}
