//! A client without a password, which tries every pod of a cluster from the moment that it has an address. It tries plain text, and TLS
//! with a certificate that names no user.

use std::collections::HashMap;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use etcd_client::{Certificate, Client, ConnectOptions, Error, GetOptions, Identity, TlsOptions};
use futures::future::join_all;
use tokio::time::{sleep, timeout};

use super::tls::secret;
use crate::cluster::Cluster;

const INTERVAL: Duration = Duration::from_millis(50);
const READ_TIMEOUT: Duration = Duration::from_millis(500);
/// The number of attempts for each list of the pods. A pod that has refused the client gets only one.
const ATTEMPTS: usize = 10;
const REFUSALS: [&str; 2] = ["user name is empty", "permission denied"];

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
    // A connection is kept for as long as etcd answers on it, because handshakes would slow the members down.
    let mut connected = HashMap::new();
    loop {
        // The address of a pod that has terminated may already be another cluster's.
        let pods = cluster.list_pods().await?.into_iter().filter(|pod| !pod.terminating);
        let hosts: Vec<_> = pods.filter_map(|pod| pod.ip).collect();
        let mut ways = vec![None];
        ways.extend(nameless(cluster).await.map(Some));
        for attempt in 0..ATTEMPTS {
            let mut reads = Vec::new();
            for host in &hosts {
                let has_answered = connected.keys().any(|(other, _)| other == host);
                for tls in &ways {
                    let target = (host.clone(), tls.is_some());
                    let client = connected.get(&target).cloned();
                    if attempt == 0 || !has_answered {
                        reads.push(
                            async move { (target, timeout(READ_TIMEOUT, read(host, tls.clone(), client)).await) },
                        );
                    }
                }
            }
            for (target, answer) in join_all(reads).await {
                match answer {
                    Ok(Ok((_, Ok(())))) => return Ok(target.0),
                    Ok(Ok((client, Err(error)))) if REFUSALS.iter().any(|words| error.to_string().contains(words)) => {
                        *refusals += 1;
                        connected.insert(target, client);
                    }
                    _ => drop(connected.remove(&target)),
                }
            }
            sleep(INTERVAL).await;
        }
    }
}

/// The server's certificate, which has no common name, once the operator or cert-manager has issued it.
async fn nameless(cluster: &Cluster<'_>) -> Option<TlsOptions> {
    for suffix in ["server-tls", "server-issued"] {
        if let Ok(files) = secret(cluster.cx, &format!("{}-{suffix}", cluster.name())).await {
            let options = TlsOptions::new()
                .domain_name("localhost")
                .ca_certificate(Certificate::from_pem(files.get("ca.crt")?));
            return Some(options.identity(Identity::from_pem(files.get("tls.crt")?, files.get("tls.key")?)));
        }
    }
    None
}

/// Reads a key, and returns the connection with etcd's answer.
async fn read(host: &str, tls: Option<TlsOptions>, client: Option<Client>) -> Result<(Client, Result<(), Error>)> {
    let address = std::net::SocketAddr::new(host.parse()?, 2379);
    let scheme = if tls.is_some() { "https" } else { "http" };
    let options = tls.map(|tls| ConnectOptions::new().with_tls(tls));
    let mut client = match client {
        Some(client) => client,
        None => Client::connect([format!("{scheme}://{address}")], options).await?,
    };
    let answer = client.get("key", Some(GetOptions::new().with_serializable())).await;
    Ok((client, answer.map(drop)))
}
