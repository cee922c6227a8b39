//! Names a full volume as the cause of an etcd that is down. etcd's own error may be about any of its files.

use muster_api::reasons::cure::Setting;
use muster_membership::Launcher;

use crate::sidecar::context::Context;
use crate::sidecar::member::LocalMember;
use crate::volume::archive;
use crate::wording::name_of;

/// etcd allocates its next log file in advance, and each has 64 MB.
const ROOM_FOR_LOG: u64 = 2 * 64_000_000;

/// The seat's message, if its member has not served since it ran out of space.
pub(super) fn message(ctx: &Context, member: &LocalMember) -> Option<String> {
    let observed = &member.observed;
    let is_down = observed.disk.wal_seen && observed.local.seen.is_none() && !observed.hook_waits;
    if !is_down || !ctx.exited_with_full_disk() {
        return None;
    }
    let has_room = archive::free(&ctx.config.data_dir()).is_ok_and(|free| free >= ROOM_FOR_LOG);
    let cause = if ctx.workload.settings().size_limit.is_some() {
        let limit = name_of(Setting::SizeLimit);
        format!("its ephemeral volume is full: free space on the node, or raise {limit}")
    } else {
        let pvc = ctx.names.claim(ctx.seat.0);
        let size = name_of(Setting::VolumeSize);
        format!("its volume, PVC {pvc}, is full: raise {size}")
    };
    match (has_room, &observed.launcher) {
        (false, _) => Some(format!("etcd has exited because {cause}")),
        (true, Launcher::Running) => None,
        (true, _) => Some("the volume was full and has room again, so etcd restarts within 5 min".to_owned()),
    }
}
