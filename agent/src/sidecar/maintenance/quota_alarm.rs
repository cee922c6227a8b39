//! The end of the alarm of a full database, kept by the agent beside the leader. etcd itself never ends it, and refuses writes also when
//! somebody has made room, or has raised the quota.
//!
//! [`super::defrag`] makes room where etcd has forgotten enough. The rest is left to people.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

use crate::etcd::{DatabaseRoom, Etcd, Failure};
use crate::sidecar::agent::Agent;

/// Pause between two looks.
const PAUSE: Duration = Duration::from_secs(5);
/// Time for the Status of a member.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

impl Agent {
    /// Starts the task that ends the alarm once there is room, while the channel says that there is an alarm.
    pub(crate) fn keep_room(&self) -> anyhow::Result<watch::Sender<bool>> {
        let (sender, full) = watch::channel(false);
        let options = self.ctx.config.options()?;
        tokio::spawn(end_alarm(self.ctx.etcd.clone(), self.ctx.local_url(), options, full));
        Ok(sender)
    }

    /// Notes the room in the local database; returns true if this agent may end the alarm for want of it. etcd 3.5 would lift the
    /// block for corrupt data, too, and what members elsewhere have room for is not known here.
    pub(crate) fn note_room(&mut self) -> bool {
        let options = self.ctx.config.options().unwrap_or_default();
        let scarce = self.member.room.with_options(&options).is_scarce(self.room_is_scarce);
        self.room_is_scarce = scarce;
        self.member.room.full && !self.member.room.corrupt && self.ctx.etcd.elsewhere().is_empty()
    }

    /// The alarms of etcd, in its own words.
    pub(crate) fn alarms(&self) -> Vec<String> {
        let raised = [
            ("NOSPACE", self.member.room.full),
            ("CORRUPT", self.member.room.corrupt),
        ];
        let raised = raised.into_iter().filter(|(_, raised)| *raised);
        raised.map(|(alarm, _)| alarm.to_owned()).collect()
    }
}

async fn end_alarm(etcd: Etcd, url: String, options: Vec<String>, mut full: watch::Receiver<bool>) {
    while full.wait_for(|full| *full).await.is_ok() {
        match all_have_room(&etcd, &url, &options).await {
            Ok(true) => match etcd.end_alarm(&url).await {
                Ok(()) => tracing::info!("every database has room again: the alarm NOSPACE is ended"),
                Err(error) => tracing::info!(%error, "the alarm NOSPACE could not be ended"),
            },
            Ok(false) => {}
            Err(error) => tracing::debug!(%error, "whether every database has room is not known"),
        }
        sleep(PAUSE).await;
    }
}

/// Asks every member: one that is silent may be the full one.
async fn all_have_room(etcd: &Etcd, url: &str, options: &[String]) -> Result<bool, Failure> {
    for member in etcd.listed_members(url).await? {
        let room: DatabaseRoom = etcd.status(&member.url, STATUS_TIMEOUT).await?.room;
        if !room.with_options(options).is_enough() {
            return Ok(false);
        }
    }
    Ok(true)
}
