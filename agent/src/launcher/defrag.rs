//! `muster-launcher defrag`: asks the agent to defragment the local member after letting its clients go.
//!
//! The kubectl plugin runs this. The agent finishes the work even if this process is interrupted.

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use tokio::net::UnixStream;

use crate::socket::protocol::{self, FromAgent, Lines, ToAgent};

/// Returns once the member takes clients again.
pub(super) async fn request(socket: PathBuf) -> Result<()> {
    let stream = UnixStream::connect(socket).await.context("cannot reach the agent")?;
    let (from, mut to) = stream.into_split();
    protocol::send(&mut to, &ToAgent::Defragment {}).await?;
    match Lines::new(from).next().await {
        Some(FromAgent::Defragmented { error: None }) => Ok(()),
        Some(FromAgent::Defragmented { error: Some(error) }) => bail!("{error}"),
        _ => bail!("the agent exited before the defragmentation had finished"),
    }
}
