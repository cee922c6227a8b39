//! Tests with etcd's CORRUPT alarm. The test raises the alarm itself, because damaged data would make the member exit.

use std::fs;
use std::thread;

use anyhow::{Context as _, Result, anyhow, ensure};
use etcd_client::{AlarmAction, AlarmOptions, AlarmType, Certificate, Client, ConnectOptions, Identity, TlsOptions};

use crate::world::{SIZE, World, address};
use crate::{detail, leader};

/// No snapshot is taken from a corrupt member, and none at all if it is unclear which member is corrupt.
pub(crate) fn corrupt(world: &World) -> Result<()> {
    let leader = leader(world)?;
    let mut followers = (0..SIZE).filter(|seat| format!("db-{seat}") != leader);
    // The follower that would otherwise provide the snapshot.
    let seat = followers.next().context("no followers")?;
    let detail = detail(world)?;
    let id = detail["seats"][seat]["memberID"].as_str().context("no ID")?;
    raise(world, u64::from_str_radix(id, 16)?)?;
    let said = world.tell(&["snapshot", "db", "corrupt.snapshot"])?;
    ensure!(
        said.contains(&format!("from db-{}", followers.next().context("one follower")?)),
        "{said}"
    );
    let doctor = || anyhow::Ok(String::from_utf8(world.run(&["doctor", "db"])?.stdout)?);
    let found = doctor()?;
    let advice = format!("kubectl muster replace db db-{seat}");
    ensure!(
        found.contains(&format!("CORRUPT alarm for db-{seat}")) && found.contains(&advice),
        "{found}"
    );
    raise(world, 0)?;
    let refusal = world.refusal(&["snapshot", "db", "unclear.snapshot"])?;
    ensure!(refusal.contains("unclear which members have correct data"), "{refusal}");
    let found = doctor()?;
    ensure!(
        found.contains("replace any volume") && !found.contains(&advice),
        "{found}"
    );
    world.tell(&["etcdctl", "db", "--", "alarm", "disarm"])?;
    Ok(())
}

/// Raises the alarm for the member with this ID, or for an unknown member with 0. etcdctl cannot raise alarms.
fn raise(world: &World, member: u64) -> Result<()> {
    let file = |name: &str| fs::read(world.folder.path().join(name));
    let identity = Identity::from_pem(file("tls.crt")?, file("tls.key")?);
    let tls = TlsOptions::new()
        .ca_certificate(Certificate::from_pem(file("ca.crt")?))
        .identity(identity);
    let work = async move {
        let endpoint = format!("https://{}:2379", address(0));
        let mut client = Client::connect([endpoint], Some(ConnectOptions::new().with_tls(tls))).await?;
        let mut about = AlarmOptions::new();
        about.with_member(member);
        client
            .alarm(AlarmAction::Activate, AlarmType::Corrupt, Some(about))
            .await?;
        anyhow::Ok(())
    };
    // The test is already inside a runtime, so this one needs its own thread.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let done = thread::spawn(move || runtime.block_on(work)).join();
    done.map_err(|_| anyhow!("the client has panicked"))?
}
