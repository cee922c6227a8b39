//! The signals that the launcher passes on to etcd.

use std::io;

use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

/// Installs the handlers, and returns the signals as they arrive.
pub(super) fn receive() -> io::Result<mpsc::UnboundedReceiver<SignalKind>> {
    let (sender, signals) = mpsc::unbounded_channel();
    for kind in [
        SignalKind::terminate(),
        SignalKind::interrupt(),
        SignalKind::quit(),
        SignalKind::hangup(),
        SignalKind::user_defined1(),
        SignalKind::user_defined2(),
    ] {
        let (mut received, sender) = (signal(kind)?, sender.clone());
        tokio::spawn(async move {
            while received.recv().await.is_some() {
                _ = sender.send(kind);
            }
        });
    }
    Ok(signals)
}
