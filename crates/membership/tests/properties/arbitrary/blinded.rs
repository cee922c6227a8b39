//! The same observations with less known.

use muster_membership::*;

use super::NOW;

fn blind<T>(reading: &mut Reading<T>, how: u8, at: u64) {
    match how {
        0 => *reading = Reading::default(),
        1 => {
            // Everything is too old.
            if let Some((time, _)) = &mut reading.seen {
                *time = Time(NOW.0 - 5_001 - at);
            }
        }
        _ => {
            // The last read got no answer.
            reading.fail(Time(NOW.0 - at), Unread::Silent);
            if let Some((time, _)) = &mut reading.seen {
                *time = Time(NOW.0 - at - 1);
            }
        }
    }
}

/// An observation with every failed read a silent one.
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

/// An observation with nothing known from outside the pod.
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
