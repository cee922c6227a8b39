//! A client without a password, which tries every pod of a cluster without TLS from the moment that it has an address.

use std::time::Duration;

use anyhow::{Result, bail, ensure};
use etcd_client::{Client, GetOptions};
use futures::future::join_all;
use tokio::time::{sleep, timeout};

use crate::cluster::Cluster;

const INTERVAL: Duration = Duration::from_millis(50);
const READ_TIMEOUT: Duration = Duration::from_millis(300);
/// The number of attempts for each list of the pods.
const ATTEMPTS: usize = 8;

/// Does `work`, and fails if the client gets an answer meanwhile, or never reaches etcd.
pub(crate) async fn stays_locked_out<T>(cluster: &Cluster<'_>, work: impl Future<Output = Result<T>>) -> Result<T> {
    let mut refusals = 0;
    let result = tokio::select! {
        result = Box::pin(work) => result?,
        host = first_open_pod(cluster, &mut refusals) => bail!("{} answered a client without the password", host?),
    };
    ensure!(refusals > 0, "the client without a password never reached etcd");
    cluster
        .cx
        .note(format!("a client without the password was refused {refusals} times"));
    Ok(result)
}

async fn first_open_pod(cluster: &Cluster<'_>, refusals: &mut usize) -> Result<String> {
    loop {
        // The address of a pod that has terminated may already be another cluster's.
        let pods = cluster.list_pods().await?.into_iter().filter(|pod| !pod.terminating);
        let hosts: Vec<_> = pods.filter_map(|pod| pod.ip).collect();
        for _ in 0..ATTEMPTS {
            let answers = join_all(hosts.iter().map(|host| timeout(READ_TIMEOUT, read(host)))).await;
            for (host, answer) in hosts.iter().zip(answers) {
                match answer {
                    Ok(Ok(())) => return Ok(host.clone()),
                    Ok(Err(error)) if error.to_string().contains("user name is empty") => *refusals += 1,
                    _ => {}
                }
            }
            sleep(INTERVAL).await;
        }
    }
}

async fn read(host: &str) -> Result<()> {
    let address = std::net::SocketAddr::new(host.parse()?, 2379);
    let mut client = Client::connect([format!("http://{address}")], None).await?;
    client.get("key", Some(GetOptions::new().with_serializable())).await?;
    Ok(())
}
