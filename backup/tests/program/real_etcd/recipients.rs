//! A change of the recipients between two runs of the archiver.

use muster_test_support::wait::{secs, until};

use super::bench::Archiver;
use super::members::start_etcd;
use crate::encryption::key;
use crate::world::World;

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn new_recipients_get_a_base_even_before_the_first_write() {
    let (members, world) = (start_etcd(1).await, World::new());
    for (_, recipient) in [key(), key()] {
        let flags = ["--interval=1s", "--marker-interval=1s", "--recipient", &recipient];
        let mut archiver = Archiver::start(&world, &members.endpoints(), &flags);
        let has_begun = async || {
            anyhow::ensure!(archiver.metric("bases_total").await? == 1.0);
            anyhow::ensure!(archiver.get("/readyz").await?.0 == 200);
            Ok(())
        };
        until("a base", secs(60), has_begun).await.unwrap();
        archiver.process.kill().await.unwrap();
    }
}
