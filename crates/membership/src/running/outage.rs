//! Messages for a seat whose etcd has no leader. No action is taken: nothing can be committed without a quorum, and
//! forcing a change could lose acknowledged writes.

use crate::advice;
use crate::quorum::quorum;
use crate::recovery::forgotten;
use crate::types::{MemberList, Observed, Time};

/// Says that there is no quorum and, once that has lasted, which command an administrator can run.
pub(crate) fn no_leader(observed: &Observed, now: Time) -> String {
    since_start(observed, now).unwrap_or_else(|| {
        "etcd has no leader: too few members respond to form a quorum; it recovers when enough are back".into()
    })
}

/// The message with the command. It also serves for an etcd that has had no leader since it started, and so serves no
/// clients. `None` while this may still be an ordinary start or election.
pub(crate) fn since_start(observed: &Observed, now: Time) -> Option<String> {
    if !observed.has_lost_quorum(now) {
        return None;
    }
    let list = observed.local_list.as_ref()?;
    let voters = list.voters().count();
    let need = quorum(voters);
    Some(match (observed.replicas, replicas_for_quorum(list)) {
        (Some(replicas), Some(enough)) if replicas < enough => format!(
            "etcd has no leader: quorum needs {need} of {voters} voters, but the StatefulSet has too few pods; {}",
            advice::scale_up(&observed.me, enough)
        ),
        _ => format!(
            "etcd has no leader{}: fewer than {need} of {voters} voters respond; it recovers when enough are back; if \
             they are permanently lost, {}",
            unrecorded(observed).unwrap_or_default(),
            way_out(observed)
        ),
    })
}

/// The cluster's ID, if a request for a recovery has to write that to the birth record.
fn unrecorded(observed: &Observed) -> Option<String> {
    let (birth, wal) = observed.known_record().zip(observed.disk.wal)?;
    let clause = format!(" in cluster {}, which the birth record does not name", wal.cluster);
    birth.cluster.is_none().then_some(clause)
}

fn way_out(observed: &Observed) -> String {
    let restore = observed.known_record().and_then(forgotten::awaited_restore);
    let advice = match restore.zip(observed.disk.wal) {
        Some((restore, wal)) => advice::restore_or_recover(&observed.me, wal.cluster, restore),
        None => advice::recover(&observed.me),
    };
    if observed.lacks_etcdutl {
        format!("first {}, then {advice}", advice::change_image())
    } else {
        advice
    }
}

/// The number of replicas that brings back a quorum of the voters, whose seats need not be the lowest ones.
fn replicas_for_quorum(list: &MemberList) -> Option<u32> {
    let mut seats: Vec<u32> = list
        .voters()
        .filter_map(|(_, member)| member.seat)
        .map(|seat| seat.0)
        .collect();
    seats.sort_unstable();
    seats.get(quorum(list.voters().count()) - 1).map(|seat| seat + 1)
}
