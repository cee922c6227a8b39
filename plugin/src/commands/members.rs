//! `members`: shows etcd's member list and marks the leader.

use anyhow::{Result, bail};
use clap::Args;
use kube::ResourceExt as _;
use muster_api::Names;
use serde::Serialize;

use crate::etcd::{self, ListedMember};
use crate::kubernetes::ApiAccess;
use crate::objects::running_pods;
use crate::output::{Form, for_programs, print};
use crate::text::{Table, text_or};

/// Show etcd's member list
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster members db
  kubectl muster members db -o json | jq -r '.[].id'")]
pub(crate) struct MembersArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Output format. Default: text
    #[arg(short, long, value_name = "FORMAT")]
    output: Option<Form>,
}

/// A member, and whether it is the leader.
#[derive(Debug, Serialize)]
struct MemberLine {
    #[serde(flatten)]
    member: ListedMember,
    leader: bool,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &MembersArguments) -> Result<()> {
    let mut refusals = vec![];
    for pod in running_pods(kubernetes, &Names::new(&arguments.name)).await? {
        let name = pod.name_any();
        let answers = tokio::join!(etcd::members(kubernetes, &name), etcd::figures(kubernetes, &name));
        match answers {
            (Ok(members), Ok(figures)) => {
                let lines = members.into_iter().map(|member| MemberLine {
                    leader: member.id == figures.leader,
                    member,
                });
                let lines: Vec<_> = lines.collect();
                return print(&for_programs(arguments.output, &lines)?.unwrap_or_else(|| text(&lines)));
            }
            (Err(error), _) | (_, Err(error)) => refusals.push(format!("{error:#}")),
        }
    }
    bail!(
        "no member of {} returned the member list: {}. Run {} for the cause",
        arguments.name,
        refusals.join("; "),
        kubernetes.kubectl.muster(&format!("why {}", arguments.name))
    )
}

fn text(members: &[MemberLine]) -> String {
    let mut table = Table::of(members);
    table.column("ID", |line| line.member.id);
    table.column("NAME", |line| text_or(&line.member.name, "(not started)"));
    table.column("ROLE", |line| match (line.leader, line.member.learner) {
        (true, _) => "Leader",
        (_, true) => "Learner",
        _ => "Voter",
    });
    table.column("PEER URL", |line| line.member.peer_urls.join(","));
    table.column("CLIENT URL", |line| line.member.client_urls.join(","));
    table.text()
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;

    use super::*;

    #[test]
    fn a_member_that_has_not_started_has_no_name() {
        let member = |id, name: &str, learner| ListedMember {
            id: HexId(id),
            name: name.into(),
            learner,
            peer_urls: vec![format!("http://db-{id}:2380")],
            client_urls: vec![],
        };
        let lines = [(member(1, "db-1", false), true), (member(2, "", true), false)];
        let lines = lines.map(|(member, leader)| MemberLine { member, leader });
        let expected = "\
ID                 NAME            ROLE      PEER URL           CLIENT URL
0000000000000001   db-1            Leader    http://db-1:2380
0000000000000002   (not started)   Learner   http://db-2:2380
";
        assert_eq!(text(&lines), expected);
    }
}
