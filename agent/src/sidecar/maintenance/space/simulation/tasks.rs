//! The agents' tasks: the real decisions, with the model in place of their requests.

use std::time::Duration;

use muster_api::protocol::status_report::RoomReport;
use muster_membership::{ClusterId, EtcdStatus, Identity, MemberId, Time};

use super::super::compaction::plan::{Compactor, Finding, Survey};
use super::super::defrag::plan::INITIAL_DELAY;
use super::super::defrag::step::{Activity, Batch, DefragFacts, DefragStep};
use super::super::members::{Details, Member};
use super::super::message::explain;
use super::super::quota_alarm::{self, may_disarm};
use super::super::room::budget::Measured;
use super::super::room::message::report;
use super::world::{Agent, BASE_MEMORY, MB, World};
use crate::etcd::{EtcdVersion, MemberStatus};
use crate::net::pod_metrics::LastCompaction;

/// The bytes that a defragmentation copies in a second.
const COPY_RATE: u64 = 50 * MB;

impl World {
    pub(super) fn run_agent(&mut self, seat: usize) {
        let mut agent = std::mem::take(&mut self.agents[seat]);
        let (second, leads) = (self.etcd.second, self.leader == seat);
        self.compaction(&mut agent, seat);
        if !leads {
            (agent.next_turn, agent.step) = (None, DefragStep::Idle);
        } else if *agent.next_turn.get_or_insert(second + INITIAL_DELAY.as_secs()) <= second {
            self.defragmentation(&mut agent);
        }
        let checks = self.etcd.alarm && second.is_multiple_of(quota_alarm::INTERVAL.as_secs());
        if leads && checks && self.activity.comes_first.is_none() && may_disarm(MemberId(seat as u64), &self.members())
        {
            self.etcd.alarm = false;
            self.say("the alarm is cleared");
        }
        self.agents[seat] = agent;
    }

    fn compaction(&mut self, agent: &mut Agent, seat: usize) {
        let (usage, now) = (self.etcd.usage(seat), Time(self.etcd.second * 1_000));
        let compactor = agent.compactor.get_or_insert_with(|| Compactor::new(usage, now));
        if compactor.observe(usage, now) && self.leader == seat {
            let survey = Survey {
                compacted: self.etcd.compacted,
                keys: Some(self.etcd.keys.len() as u64),
                no_room: self.shortage().is_some(),
                ..Survey::default()
            };
            if let Some(revision) = compactor.decide(survey) {
                self.compact(revision);
                compactor.compacted(revision, now);
            }
        }
        agent.finding = compactor.report(self.leader == seat);
    }

    fn defragmentation(&mut self, agent: &mut Agent) {
        let (members, mut end) = (self.members(), self.etcd.second);
        let compacts = agent.finding == Some(Finding::Full);
        let mut facts = DefragFacts {
            me: MemberId(self.leader as u64),
            members: &members,
            activity: Activity {
                compacts,
                ..self.activity
            },
            closed_window: None,
            batch: Batch::Unmeasured,
            now: Time(end * 1_000),
        };
        agent.step = agent.defragmenter.decide(&facts);
        if agent.step == DefragStep::Measure {
            facts.batch = Batch::Bytes(self.etcd.copy_memory() / 2);
            agent.step = agent.defragmenter.decide(&facts);
        }
        let mut after = None;
        match agent.step {
            DefragStep::Recount(_) => self.etcd.commit(self.leader),
            DefragStep::TransferLeadership => self.elect(),
            DefragStep::Defragment(MemberId(seat), _) => {
                end += 1 + self.etcd.data() / COPY_RATE;
                self.defragment(seat as usize, end);
                after = Some(self.etcd.usage(seat as usize));
            }
            DefragStep::Inspect | DefragStep::Measure => panic!("the scene has every reading"),
            DefragStep::Idle | DefragStep::Wait(_) | DefragStep::Futile => {}
        }
        agent
            .defragmenter
            .record(&facts, &agent.step, Ok(after), Time(end * 1_000));
        agent.next_turn = Some(end + agent.step.pause(facts.is_full()).as_secs());
    }

    /// The leader's message in the status.
    pub(super) fn message(&self) -> String {
        let (agent, shortage) = (&self.agents[self.leader], self.shortage());
        let explain = |finding| explain(finding, Some(&agent.step), shortage.as_deref(), "db");
        agent.finding.map(explain).unwrap_or_default()
    }

    fn shortage(&self) -> Option<String> {
        let mut running = (0..self.agents.len()).filter(|seat| !self.etcd.members[*seat].is_down);
        running.find_map(|seat| self.room(seat).shortage)
    }

    fn room(&self, seat: usize) -> RoomReport {
        let measured = Measured {
            segments: &self.etcd.log.segments,
            on_disk: self.etcd.log.files(),
            index: self.etcd.log.index,
            quiet: Duration::from_secs(self.etcd.second - self.etcd.log.tail.1),
            usage: self.etcd.usage(seat),
            free: self.free(seat).unwrap_or(0),
            memory: self.setup.memory,
            retention: self.etcd.log.retention,
        };
        report(&measured, false, "db-N", "spec.storage.size")
    }

    fn members(&self) -> Vec<Member> {
        (0..self.agents.len()).map(|seat| self.member(seat)).collect()
    }

    fn member(&self, seat: usize) -> Member {
        let (id, responds) = (MemberId(seat as u64), self.responds(seat));
        let status = MemberStatus {
            status: EtcdStatus {
                identity: Identity {
                    member: id,
                    cluster: ClusterId(9),
                },
                leader: Some(MemberId(self.leader as u64)),
                learner: false,
                applied: self.etcd.log.index,
            },
            release: EtcdVersion {
                version: "3.6.16".into(),
                ..EtcdVersion::default()
            },
            usage: self.etcd.usage(seat),
        };
        let details = Details {
            free: self.free(seat).unwrap_or(0),
            sends: 0,
            compaction: LastCompaction {
                revision: Some(self.etcd.compacted as i64).filter(|revision| *revision > 0),
                running: false,
                any_finished: true,
            },
            removed: self.etcd.members[seat].removed,
            heap: BASE_MEMORY / 2 + self.etcd.log.in_memory,
            room: self.room(seat),
        };
        Member {
            id,
            name: format!("db-{seat}"),
            url: String::new(),
            learner: false,
            status: responds.then_some(status),
            details: responds.then_some(Ok(details)),
        }
    }
}
