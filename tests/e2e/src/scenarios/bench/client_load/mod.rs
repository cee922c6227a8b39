//! What etcd's own Go client gets from a cluster, and what it notices of changes: the scenarios of `make bench-clients`.
//! Nothing is asserted about times: docs/reference/performance.md has them.

mod drain;
mod leaders;
mod operations;
mod stall;
mod throughput;
mod together;

use crate::scenario::{Scenario, Tool, scenario};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Bench,
        "client-throughput",
        "puts, gets, lists and watches of 1 and 3 members, beside a plain StatefulSet that is tuned by hand",
        throughput::compare
    )
    .alone()
    .within(900)
    .needs(&[Tool::ClientLoad]),
    scenario!(
        Bench,
        "client-stall",
        "how long clients stall when a node dies: with the Service or the list of members, with and without keepalive",
        stall::kill_nodes
    )
    .alone()
    .needs(&[Tool::ClientLoad]),
    scenario!(Bench, "client-leaders", "failed requests in 20 rollouts, 20 deletions of the leader and 20 rounds of 3→5→3, with each kind of leader change", leaders::compare).alone().within(3600).needs(&[Tool::ClientLoad]),
    scenario!(Bench, "client-together", "two pods or all are deleted, or a rollout is undone, at three and five members: no write fails if leader changes are assisted", together::measure).alone().within(3600).needs(&[Tool::ClientLoad, Tool::Helm]),
    scenario!(Hard, "client-classic-dns", "a rollout, and the leader's deletion right after a follower's, with caches of 30 s: no write fails", together::with_stale_addresses).alone().within(600).needs(&[Tool::ClientLoad]),
    scenario!(Bench, "client-restart", "how long a follower's replacement takes with and without an open watch, also with 2 GB", drain::restart_times).alone().within(1800).needs(&[Tool::ClientLoad]),
    scenario!(Hard, "client-drain", "followers with open watches are deleted while kube-proxy is busy: no connection is refused, and the gateway fails only briefly", drain::busy_cluster).alone().needs(&[Tool::ClientLoad]),
    // Alone, because beside others a starved leader could lose an election.
    scenario!(
        Hard,
        "client-operations",
        "200 writes a second through each planned operation: none is lost, none fails for a follower, one transfer for a roll-out",
        operations::walk
    )
    .alone()
    .needs(&[Tool::ClientLoad]),
];
