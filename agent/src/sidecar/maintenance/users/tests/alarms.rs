//! Alarms in a snapshot of a cluster with authentication.

use etcd_client::{AlarmAction, AlarmOptions, AlarmType};

use super::*;

impl World {
    async fn raise_corrupt(&self, id: u64) {
        let tls = self.certificates.of_etcd_client(None).unwrap().unwrap();
        let options = ConnectOptions::new().with_tls(tls);
        let mut client = Client::connect([&self.url], Some(options)).await.unwrap();
        let mut member = AlarmOptions::new();
        member.with_member(id);
        let raised = client.alarm(AlarmAction::Activate, AlarmType::Corrupt, Some(member));
        raised.await.unwrap();
    }
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn only_the_corrupt_alarm_of_a_former_member_is_disarmed() {
    let mut world = World::start().await;
    world.raise_corrupt(7).await;
    world.admin("snapshot save snapshot.db");
    world.restore("snapshot.db").await;
    assert!(world.etcdctl("agent", "put a 1").unwrap_err().contains("corrupt"));
    let etcd = Etcd::new(world.certificates.clone());
    etcd.disarm_former_members(&world.url).await.unwrap();
    world.admin("put a 1");

    let own = etcd.listed_members(&world.url).await.unwrap()[0].id;
    for id in [0, own.0] {
        world.raise_corrupt(id).await;
    }
    assert_eq!(etcd.disarm_former_members(&world.url).await.unwrap(), []);
    assert_eq!(world.admin("alarm list").lines().count(), 2);
}
