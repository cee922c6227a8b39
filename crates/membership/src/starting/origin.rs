//! Verifies data whose volume has no recorded owner, because it is of format 1 or an administrator put it
//! there.
//!
//! A copy of a live member's volume, for example in another namespace, looks the same. If it started, it would be a
//! second process with that member's ID, and would take over its raft streams. So such data starts only if this cluster
//! confirms it: by a member list that has the member at this seat's peer URL, or by the birth record.

use muster_reasons::Reason;

use crate::advice;
use crate::timing::{REST_INTERVAL, RETRY_INTERVAL};
use crate::types::{
    Birth, Draft, Freshness, Identity, MemberList, Need, Observed, Phase, Time, founding_cluster_id, founding_urls,
};

/// Returns `Ok` only if the data of `wal` certainly belongs to this seat, or its member was removed.
pub(crate) fn verify(observed: &Observed, wal: Identity, now: Time) -> Result<(), Draft> {
    let all = [Need::List(Some(wal.cluster)), Need::Birth];
    match observed.list.check(now) {
        // Read the peers too: the volume has no record of the number of learner slots, which they can supply.
        Freshness::Stale => return Err(Draft::read(all).reading([Need::Peers])),
        Freshness::Fresh(list) if list.cluster == wal.cluster => return listed_here(observed, wal, list),
        _ => {}
    }
    let record = observed.birth.need(now, &all, |cause| {
        let (reason, clause) = cause.of_birth_record();
        let why = unknown(wal, &format!("the birth record cannot be read: {clause}"));
        Draft::wait(Phase::Waiting, reason, why, RETRY_INTERVAL).reading(all)
    })?;
    let own_volume = "give the seat its own volume or an empty one";
    match record {
        None => {
            let why = unknown(wal, "the birth record is missing");
            Err(Draft::wait(Phase::Waiting, Reason::BirthRecordMissing, why, RETRY_INTERVAL).reading(all))
        }
        Some(birth) if birth.cluster == Some(wal.cluster) => {
            if founded_here(observed, birth) {
                return Ok(());
            }
            let clause = match birth.founder {
                Some(_) => {
                    format!("the birth record is also a copy, from a cluster with different names: {own_volume}")
                }
                None => {
                    let adopt = advice::adopt(&observed.me, wal.cluster);
                    format!("the birth record does not name this namespace: {own_volume}; {adopt}")
                }
            };
            Err(refused(wal, unknown(wal, &clause)))
        }
        Some(Birth {
            cluster: Some(other), ..
        }) => {
            let clause = format!("the birth record names cluster {other}: {own_volume}");
            Err(refused(wal, unknown(wal, &clause)))
        }
        Some(_) => {
            let adopt = advice::adopt(&observed.me, wal.cluster);
            let clause = format!(
                "the birth record names no cluster: {own_volume}, or {}; {adopt}",
                advice::start_from_copy()
            );
            Err(refused(wal, unknown(wal, &clause)))
        }
    }
}

/// Refuses a member that is listed at another host. An unlisted member was removed, so its data is archived in any
/// case.
fn listed_here(observed: &Observed, wal: Identity, list: &MemberList) -> Result<(), Draft> {
    match list.members.get(&wal.member) {
        Some(member) if !member.peer_urls.iter().any(|url| observed.me.is_reached_at(url)) => Err(refused(
            wal,
            format!(
                "the volume is a copy: it holds the data of member {}, which cluster {} lists at {}; give the seat \
                 its own volume or an empty one",
                wal.member,
                wal.cluster,
                member.peer_urls.join(", ")
            ),
        )),
        _ => Ok(()),
    }
}

/// False if the birth record may have been copied along with the volumes. The cluster ID derives from the founder's
/// peer URL, which contains the namespace. A record without a founder was recreated, and names its namespace
/// explicitly.
fn founded_here(observed: &Observed, birth: &Birth) -> bool {
    birth.founder.as_ref().map_or(birth.of_here, |(token, seat, _)| {
        let urls = founding_urls(&observed.me.peer_url_of(*seat));
        let cluster = |url: &String| Some(founding_cluster_id(url, token));
        urls.iter().map(cluster).any(|cluster| birth.cluster == cluster)
    })
}

fn unknown(wal: Identity, clause: &str) -> String {
    format!(
        "the volume holds data of cluster {}, has no recorded owner, and may be a copy; no member of that cluster \
         responds here, and {clause}",
        wal.cluster
    )
}

fn refused(wal: Identity, why: String) -> Draft {
    let again = [Need::List(Some(wal.cluster)), Need::Birth];
    Draft::wait(Phase::Refused, Reason::WrongCluster, why, REST_INTERVAL).reading(again)
}
