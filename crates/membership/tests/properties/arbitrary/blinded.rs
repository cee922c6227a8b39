//! Removes information from observations.

use muster_membership::*;

use super::NOW;

fn blind<T>(reading: &mut Reading<T>, how: u8, at: u64) {
    match how {
        0 => *reading = Reading::default(),
        1 => {
            // The value is stale.
            if let Some((time, _)) = &mut reading.seen {
                *time = Time(NOW.0 - 5_001 - at);
            }
        }
        _ => {
            // The last read timed out.
            reading.fail(Time(NOW.0 - at), Unread::Silent);
            if let Some((time, _)) = &mut reading.seen {
                *time = Time(NOW.0 - at - 1);
            }
        }
    }
}

/// The observations with the cause of every failed read replaced by a timeout.
pub(crate) fn silenced(o: &Observed) -> Observed {
    fn silence<T>(reading: &mut Reading<T>) {
        if let Some((_, cause)) = &mut reading.failed {
            *cause = Unread::Silent;
        }
    }
    let mut o = o.clone();
    silence(&mut o.workload);
    silence(&mut o.birth);
    silence(&mut o.status_cluster);
    silence(&mut o.published);
    silence(&mut o.endpoint);
    silence(&mut o.peers);
    silence(&mut o.local);
    silence(&mut o.list);
    if let Some((_, peers)) = &mut o.peers.seen {
        for peer in peers.values_mut() {
            silence(&mut peer.etcd);
            silence(&mut peer.agent);
        }
    }
    o
}

/// The observations without any fresh value from outside the pod.
pub(crate) fn blinded(o: &Observed, how: u8, at: u64) -> Observed {
    let mut o = o.clone();
    blind(&mut o.workload, how, at);
    blind(&mut o.birth, how, at);
    blind(&mut o.status_cluster, how, at);
    blind(&mut o.published, how, at);
    blind(&mut o.endpoint, how, at);
    blind(&mut o.peers, how, at);
    blind(&mut o.list, how, at);
    if let Some((_, peers)) = &mut o.peers.seen {
        for peer in peers.values_mut() {
            blind(&mut peer.etcd, how, at);
            blind(&mut peer.agent, how, at);
        }
    }
    o
}
