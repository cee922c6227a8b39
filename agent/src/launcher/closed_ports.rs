//! Keeps clients away from a running etcd, without a capability and without a second restart.
//!
//! etcd listens on the wildcard address. With `SO_REUSEPORT`, the launcher can listen on the same port at the pod's own addresses,
//! and Linux prefers the more specific listener (`__inet_lookup_listener`). The launcher closes each connection, so the client tries
//! another member. The agent still reaches etcd through the loopback address.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinSet;

const BACKLOG: u32 = 1_024;
/// The interval after a failure to accept, such as a lack of file descriptors.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Turns clients away until it is dropped.
#[derive(Debug)]
pub(super) struct ClosedPorts {
    _listeners: JoinSet<()>,
}

impl ClosedPorts {
    /// An address that cannot be bound stays open, because etcd must start in any case.
    pub(super) fn at(addresses: &[SocketAddr]) -> Self {
        let mut listeners = JoinSet::new();
        for address in addresses {
            match listen(*address) {
                Ok(listener) => _ = listeners.spawn(turn_away(listener)),
                Err(error) => {
                    tracing::warn!(%error, "cannot close {address}, so its clients may have to wait for etcd")
                }
            }
        }
        Self { _listeners: listeners }
    }
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv6() {
        TcpSocket::new_v6()?
    } else {
        TcpSocket::new_v4()?
    };
    socket.set_reuseaddr(true)?;
    socket.set_reuseport(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

async fn turn_away(listener: TcpListener) {
    loop {
        if listener.accept().await.is_err() {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpStream;

    use super::*;

    #[tokio::test]
    async fn only_the_closed_address_is_turned_away_until_it_opens() {
        let etcd = listen(([0, 0, 0, 0], 0).into()).unwrap();
        let [local, pod] = [1, 2].map(|host| SocketAddr::from(([127, 0, 0, host], etcd.local_addr().unwrap().port())));
        tokio::spawn(async move {
            loop {
                etcd.accept().await.unwrap().0.write_u8(1).await.unwrap();
            }
        });
        let is_served = async |address| TcpStream::connect(address).await.unwrap().read_u8().await.is_ok();
        let mut closed = ClosedPorts::at(&[pod]);
        for _ in 0..20 {
            assert!(is_served(local).await && !is_served(pod).await);
        }
        closed._listeners.shutdown().await;
        assert!(is_served(pod).await);
    }
}
