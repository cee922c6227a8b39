//! The steps of each story, in order, and how each is recognised from outside.

use muster_api::transport::Transport::{Both, Plain, Tls};

use super::large;
use super::seam::Seam;
use super::story::Story;
use crate::stage::gate::Moment::{Asked, Done};

/// A step of a story: the moment in which a fault strikes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Step {
    pub(crate) name: &'static str,
    /// The story that it is part of.
    pub(crate) story: Story,
    /// The place where it is seen.
    pub(crate) seam: Seam,
    /// The event that has just happened, or is about to.
    pub(crate) about: &'static str,
}

const fn step(name: &'static str, story: Story, seam: Seam, about: &'static str) -> Step {
    Step {
        name,
        story,
        seam,
        about,
    }
}

#[rustfmt::skip]
pub(crate) const STEPS: &[Step] = &[
    step("found-claim", Story::Found, Seam::Request("PUT configmaps claimed", Asked), "the claim is on its way to the birth record"),
    step("found-claimed", Story::Found, Seam::Request("PUT configmaps claimed", Done), "the claim is written, the reply on its way"),
    step("found-start", Story::Found, Seam::Door, "etcd is about to start as the first member"),
    step("found-wal", Story::Found, Seam::Wal, "etcd has written its first data"),
    step("found-form", Story::Found, Seam::Request("PUT configmaps formed", Asked), "\"formed\" is on its way to the birth record"),
    step("found-formed", Story::Found, Seam::Request("PUT configmaps formed", Done), "\"formed\" is written, the reply on its way"),
    step("restore-claimed", Story::Restore, Seam::Request("PUT configmaps claimed", Done), "the claim is written, the reply on its way; the snapshot has yet to come"),
    step("restore-taken", Story::Restore, Seam::Line("received a snapshot"), "the snapshot is on the volume, its sender may not know yet"),
    step("restore-make", Story::Restore, Seam::Making, "`etcdutl` is about to make etcd's data from it"),
    step("restore-start", Story::Restore, Seam::Door, "the data is made, etcd is about to start with it"),
    step("restore-form", Story::Restore, Seam::Request("PUT configmaps formed", Asked), "\"formed\" is on its way to the birth record"),
    step("recover-claim", Story::Recover, Seam::Request("PUT configmaps claimed", Asked), "the claim to go on from this seat's data is on its way"),
    step("recover-claimed", Story::Recover, Seam::Request("PUT configmaps claimed", Done), "the claim is written, the reply on its way; etcd runs"),
    step("recover-kept", Story::Recover, Seam::Line("done action=KeepDatabase"), "the data is set aside, and its database kept"),
    step("recover-make", Story::Recover, Seam::Making, "`etcdutl` is about to make etcd's data from it"),
    step("recover-start", Story::Recover, Seam::Door, "the data is made, etcd is about to start with it"),
    step("recover-form", Story::Recover, Seam::Request("PUT configmaps formed", Asked), "\"formed\" is on its way to the birth record"),
    step("join-look", Story::Join, Seam::Request("GET statefulsets", Done), "the seat has learned that it is wanted"),
    step("join-add", Story::Join, Seam::Request("MemberAdd", Asked), "the learner's registration is on its way"),
    step("join-added", Story::Join, Seam::Request("MemberAdd", Done), "the learner is registered, the reply on its way"),
    step("join-start", Story::Join, Seam::Door, "the ID is on the volume, etcd is about to start"),
    step("join-members", Story::Join, Seam::ToOther("GET /members", Asked), "etcd runs and asks a peer for the members; it has no data"),
    step("join-version", Story::Join, Seam::ToOther("GET /version", Asked), "etcd asks a peer for its version, and has no data yet"),
    step("join-wal", Story::Join, Seam::Wal, "etcd has written its first data"),
    step("join-promote", Story::Join, Seam::Request("MemberPromote", Asked), "the promotion is on its way"),
    step("join-promoted", Story::Join, Seam::Request("MemberPromote", Done), "the seat votes, the reply is on its way"),
    step("grow-add", Story::Grow, Seam::Request("MemberAdd", Asked), "the registration of the first of two learners is on its way"),
    step("grow-added", Story::Grow, Seam::Request("MemberAdd", Done), "it is registered, the reply on its way; the other one waits"),
    step("grow-start", Story::Grow, Seam::Door, "the first one's etcd is about to start; the other one waits"),
    step("grow-wal", Story::Grow, Seam::Wal, "it has written its first data; the other one is about to be registered"),
    step("grow-promote", Story::Grow, Seam::Request("MemberPromote", Asked), "its promotion is on its way beside the other learner"),
    step("grow-promoted", Story::Grow, Seam::Request("MemberPromote", Done), "it votes beside the other learner, the reply on its way"),
    step("replace-remove", Story::Replace, Seam::Request("MemberRemove", Asked), "the lost volume's member is about to be removed"),
    step("replace-removed", Story::Replace, Seam::Request("MemberRemove", Done), "the lost volume's member is removed, the reply on its way"),
    step("replace-added", Story::Replace, Seam::Request("MemberAdd", Done), "the seat is registered anew, the reply on its way"),
    step("heal-remove", Story::Heal, Seam::Request("MemberRemove", Asked), "the lost node's member is about to be removed, as ordered"),
    step("heal-removed", Story::Heal, Seam::Request("MemberRemove", Done), "it is removed, the reply on its way"),
    step("heal-answer", Story::Heal, Seam::Request("PATCH etcdclusters Removed", Asked), "the answer to the order is on its way to the status"),
    step("return-archived", Story::Return, Seam::Line("done action=Archive"), "the node is back after the removal, and its data is set aside; the order stands"),
    step("hook-look", Story::Hook, Seam::Request("GET statefulsets", Asked), "the hook waits; the agent asks whether the seat is wanted"),
    step("hook-hand", Story::Hook, Seam::Request("MoveLeader", Asked), "leadership is about to be handed on"),
    step("hook-handed", Story::Hook, Seam::Request("MoveLeader", Done), "leadership is handed on, the reply on its way"),
    step("hook-remove", Story::Hook, Seam::Request("MemberRemove", Asked), "the seat is about to remove itself"),
    step("hook-removed", Story::Hook, Seam::Request("MemberRemove", Done), "the seat is removed, the reply on its way"),
    step("hook-tombstone", Story::Hook, Seam::Line("done action=Tombstone"), "the tombstone is on the volume"),
    step("target-look", Story::Target, Seam::Request("GET statefulsets", Asked), "the agent asks whether the seat is wanted"),
    step("target-remove", Story::Target, Seam::Request("MemberRemove", Asked), "the seat is about to remove itself"),
    step("target-removed", Story::Target, Seam::Request("MemberRemove", Done), "the seat is removed, the reply on its way"),
    step("target-tombstone", Story::Target, Seam::Line("done action=Tombstone"), "the tombstone is on the volume"),
    step("resume-ask", Story::Resume, Seam::ToOther("Range", Asked), "a peer is asked whether the seat is still a member"),
    step("resume-start", Story::Resume, Seam::Door, "etcd is about to start from its data"),
    step("resume-serve", Story::Resume, Seam::ToOwn("Status", Done), "etcd answers for the first time"),
    step("rejoin-ask", Story::Rejoin, Seam::ToOther("Range", Asked), "a peer is asked whether the seat is still a member"),
    step("rejoin-archived", Story::Rejoin, Seam::Line("done action=Archive(Removed)"), "the removed member's data is set aside"),
    step("rejoin-added", Story::Rejoin, Seam::Request("MemberAdd", Done), "the learner is registered, the reply on its way"),
    step("tidy-remove", Story::Tidy, Seam::Request("MemberRemove", Asked), "the leader's agent is about to remove a member that is not wanted"),
    step("tidy-removed", Story::Tidy, Seam::Request("MemberRemove", Done), "the member is removed, the reply on its way"),
    step("promote-ask", Story::Promote, Seam::Request("MemberPromote", Asked), "the leader's agent is about to promote a learner whose agent hangs"),
    step("promote-done", Story::Promote, Seam::Request("MemberPromote", Done), "the learner is promoted, the reply on its way"),
    step("evict-ask", Story::Evict, Seam::Request("MemberRemove", Asked), "the leader's agent is about to evict a learner that never started"),
    step("evict-done", Story::Evict, Seam::Request("MemberRemove", Done), "the learner is evicted, the reply on its way"),
    step("republish-ask", Story::Republish, Seam::Request("PATCH configmaps formed", Asked), "the leader's agent is about to write the lost birth record"),
    step("republish-done", Story::Republish, Seam::Request("PATCH configmaps formed", Done), "the birth record is written, the reply on its way"),
    step("switch-on-start", Story::NextKind(Plain, Both), Seam::Door, "etcd is about to start in the first pod that has certificates"),
    step("switch-on-ask", Story::Move(Plain, Both), Seam::Request("MemberUpdate", Asked), "the seat's first URL with TLS is on its way to the member list"),
    step("switch-on-done", Story::Move(Plain, Both), Seam::Request("MemberUpdate", Done), "the member list has that URL, the reply on its way"),
    step("switch-strict-start", Story::NextKind(Both, Tls), Seam::Door, "etcd is about to start in the first pod that refuses plain text"),
    step("switch-strict-ask", Story::Move(Both, Tls), Seam::Request("MemberUpdate", Asked), "the seat's URL with the usual port is on its way to the member list"),
    step("switch-strict-done", Story::Move(Both, Tls), Seam::Request("MemberUpdate", Done), "the member list has that URL, the reply on its way"),
    step("switch-open-ask", Story::Move(Tls, Both), Seam::Request("MemberUpdate", Asked), "the seat's URL with the port beside is on its way to the member list"),
    step("switch-open-done", Story::Move(Tls, Both), Seam::Request("MemberUpdate", Done), "the member list has that URL, the reply on its way"),
    step("switch-open-start", Story::NextKind(Tls, Both), Seam::Door, "etcd is about to start in the first pod that accepts plain text"),
    step("switch-off-ask", Story::Move(Both, Plain), Seam::Request("MemberUpdate", Asked), "the seat's URL without TLS is on its way to the member list"),
    step("switch-off-done", Story::Move(Both, Plain), Seam::Request("MemberUpdate", Done), "the member list has that URL, the reply on its way"),
    step("switch-off-start", Story::NextKind(Both, Plain), Seam::Door, "etcd is about to start in the first pod without certificates"),
    step("movein-name", Story::MoveIn, Seam::Request("PUT configmaps formed", Asked), "the cluster elsewhere is about to be named in the birth record"),
    step("movein-named", Story::MoveIn, Seam::Request("PUT configmaps formed", Done), "it is named, the reply on its way"),
    step("movein-add", Story::MoveIn, Seam::Request("MemberAdd", Asked), "the first seat's registration is on its way to a member elsewhere"),
    step("movein-added", Story::MoveIn, Seam::Request("MemberAdd", Done), "the first seat is registered, the reply on its way"),
    step("movein-start", Story::MoveIn, Seam::Door, "the ID is on the volume, etcd is about to start"),
    step("movein-promote", Story::MoveIn, Seam::Request("MemberPromote", Asked), "the first seat's promotion is on its way"),
    step("movein-promoted", Story::MoveIn, Seam::Request("MemberPromote", Done), "the first seat votes beside the members elsewhere, the reply is on its way"),
    step("movein-lead", Story::MoveIn, Seam::Anyones("MoveLeader", Asked), "both seats vote, and leadership is about to come from elsewhere to one of them"),
    step("movein-led", Story::MoveIn, Seam::Anyones("MoveLeader", Done), "a seat leads, the reply is on its way"),
    step("movein-remove", Story::MoveIn, Seam::Anyones("MemberRemove", Asked), "the first member elsewhere is about to be removed"),
    step("movein-removed", Story::MoveIn, Seam::Anyones("MemberRemove", Done), "it is removed, the reply on its way"),
    step("large-receive", Story::Large, Seam::Snapshot("tmp", large::ARRIVING), "a part of the snapshot has arrived; etcd is silent"),
    step("large-restore", Story::Large, Seam::Snapshot("db", large::ARRIVED), "the snapshot has arrived and is the database; etcd restores it"),
    step("large-promote", Story::Large, Seam::Anyones("MemberPromote", Asked), "the promotion is on its way"),
];
