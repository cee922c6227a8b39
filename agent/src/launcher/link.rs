//! The launcher's connection to the agent, which reconnects automatically.

use std::path::PathBuf;
use std::time::Duration;

use tokio::net::UnixStream;
use tokio::sync::mpsc;
use tokio::time::sleep;

use crate::net::backoff::Backoff;
use crate::socket::protocol::{self, FromAgent, Lines, ToAgent};

const MIN_BACKOFF: Duration = Duration::from_millis(20);
const MAX_BACKOFF: Duration = Duration::from_millis(500);

/// Changes of the connection, and messages on it.
#[derive(Debug)]
pub(crate) enum LinkEvent {
    /// The connection is established. The channel sends to the agent.
    Connected(mpsc::UnboundedSender<ToAgent>),
    Message(FromAgent),
    Lost,
}

/// Connects and reconnects until the receiver of `events` is dropped.
pub(crate) async fn keep_connected(socket: PathBuf, events: mpsc::Sender<LinkEvent>) {
    let mut backoff = Backoff::new(MIN_BACKOFF, MAX_BACKOFF);
    let mut logged = false;
    while !events.is_closed() {
        match UnixStream::connect(&socket).await {
            Ok(stream) => {
                logged = false;
                if relay(stream, &events).await {
                    backoff.reset();
                }
                _ = events.send(LinkEvent::Lost).await;
            }
            Err(error) if !logged => {
                logged = true;
                tracing::info!("waiting for the agent at {}: {error}", socket.display());
            }
            Err(_) => {}
        }
        sleep(backoff.pause()).await;
    }
}

/// Relays messages in both directions until the connection closes. Returns true if the agent sent any.
async fn relay(stream: UnixStream, events: &mpsc::Sender<LinkEvent>) -> bool {
    let (from, mut to) = stream.into_split();
    let mut lines = Lines::new(from);
    let (sender, mut messages) = mpsc::unbounded_channel();
    let mut received = false;
    if events.send(LinkEvent::Connected(sender)).await.is_err() {
        return received;
    }
    loop {
        tokio::select! {
            message = lines.next() => {
                let Some(message) = message else { return received };
                received = true;
                if events.send(LinkEvent::Message(message)).await.is_err() {
                    return received;
                }
            }
            Some(message) = messages.recv() => {
                if protocol::send(&mut to, &message).await.is_err() {
                    return received;
                }
            }
        }
    }
}
