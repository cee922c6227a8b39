//! `doctor`: checks a cluster for known problems. The exit code reflects the worst finding.

mod catch_up;
mod checks;
mod own_ca;
mod repairs;
mod services;
mod snapshots;
mod suggestions;
mod zones;

use std::collections::BTreeSet;

use anyhow::Result;
use clap::Args;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use kube::core::{Selector, SelectorExt as _};

use self::checks::{Diagnosis, Examined, Severity, examine};
use crate::kubernetes::ApiAccess;
use crate::look::{ClusterLook, look};
use crate::objects::list;
use crate::output::{Form, for_programs, print};
use crate::text::{BAD, GOOD, WARN, paint, paragraph};
use crate::view::detail::ClusterDetail;
use crate::view::messages::{Printed, SEE_ABOVE, grouped, split};

/// Exit code if there are only warnings.
const WARNINGS: i32 = 3;
/// Exit code if there is a problem.
const PROBLEMS: i32 = 4;

/// Check a cluster for known problems
///
/// The command is read-only.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster doctor db
  kubectl muster doctor db --output json > findings.json || echo \"exit code $?\"

Exit codes: 0 no findings, 1 the checks could not run, 3 warnings only, 4 problems.")]
pub(crate) struct DoctorArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Output format. Default: text
    #[arg(short, long, value_name = "FORMAT")]
    output: Option<Form>,
}

/// Runs the command and returns the exit code.
pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &DoctorArguments) -> Result<i32> {
    let mut look = look(kubernetes, &arguments.name).await?;
    // The advice of these checks, and the suggestions, need the operator.
    let has_operator = !look.cluster.spec.is_release;
    let mut found = Vec::new();
    if has_operator {
        let unreported = zones::unreported(kubernetes, &look).await;
        look.detail.conditions.extend(unreported);
        found = services::examine(kubernetes, &look).await;
    } else {
        found.extend(snapshots::examine(kubernetes, &look).await?);
        found.extend(own_ca::examine(kubernetes, &look).await?);
    }
    found.extend(examine(&Examined {
        detail: &look.detail,
        cluster: &look.cluster,
        budgets: budgets(kubernetes, &look).await?,
        kubectl: &look.kubectl,
        now: Timestamp::now(),
    }));
    found.extend(repairs::examine(kubernetes, &look).await);
    if let Some(data) = for_programs(arguments.output, &found)? {
        print(&data)?;
    } else if has_operator {
        let writes = catch_up::read(kubernetes, &look).await;
        print(&(text(&look.detail, &found) + &suggestions::text(&look.cluster, &look.detail, writes)))?;
    } else {
        print(&text(&look.detail, &found))?;
    }
    Ok(exit_code(&found))
}

fn exit_code(found: &[Diagnosis]) -> i32 {
    match found.iter().map(|diagnosis| diagnosis.severity).max() {
        None => 0,
        Some(Severity::Warning) => WARNINGS,
        Some(Severity::Problem) => PROBLEMS,
    }
}

/// The disruption budgets that select the cluster's pods.
async fn budgets(kubernetes: &ApiAccess, look: &ClusterLook) -> Result<Vec<String>> {
    let budgets: Vec<PodDisruptionBudget> = list(kubernetes).await?;
    let selects = |budget: &PodDisruptionBudget| {
        let selector = budget.spec.as_ref().and_then(|spec| spec.selector.clone());
        let selector = selector.and_then(|selector| Selector::try_from(selector).ok());
        selector.is_some_and(|selector| look.pods.values().any(|pod| selector.matches(pod.labels())))
    };
    let selecting = budgets.iter().filter(|budget| selects(budget));
    Ok(selecting.map(ResourceExt::name_any).collect())
}

/// The findings as text. Each message and each piece of advice is printed once.
fn text(shown: &ClusterDetail, found: &[Diagnosis]) -> String {
    if found.is_empty() {
        return format!("{}: {}\n", shown.cluster.name, paint(GOOD, "no problems found."));
    }
    let (mut text, mut printed, mut advised) = (String::new(), Printed::default(), BTreeSet::new());
    for diagnosis in found {
        let lines = grouped(&printed.add(split(diagnosis.message(), &shown.seats)));
        if lines.is_empty() && !diagnosis.message().is_empty() {
            continue;
        }
        text.push_str(&match diagnosis.severity {
            Severity::Problem => paint(BAD, "Problem"),
            Severity::Warning => paint(WARN, "Warning"),
        });
        text.extend(diagnosis.condition.iter().map(|condition| format!(": {condition}")));
        text.push('\n');
        text.extend(lines.iter().map(|line| paragraph("  ", line)));
        if let Some(advice) = &diagnosis.advice {
            let advice = if advised.insert(advice) {
                advice.as_str()
            } else {
                SEE_ABOVE
            };
            text.push_str(&paragraph("  What to do: ", advice));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::checks::tests::examined;
    use super::*;
    use crate::view::golden::golden;
    use crate::view::tests::{detail_of, healthy, hung, troubled};

    #[test]
    fn a_hung_disk_is_the_only_problem_and_the_network_is_not_blamed() {
        let found = examined(&hung(), |detail| detail.seats[0].unanswered = Some("timed out".into()));
        let shown = text(&detail_of(&hung()), &found);
        for once in ["Problem", "PVC data-db-0 on node node-0", "kubectl muster replace"] {
            assert_eq!(shown.matches(once).count(), 1, "{once}: {shown}");
        }
    }

    #[test]
    fn each_message_and_each_piece_of_advice_is_printed_once() {
        let found = examined(&troubled(), |detail| {
            let mut stalled = detail.conditions[1].clone();
            (stalled.type_, stalled.reason) = ("Stalled".into(), "RolloutHeld".into());
            detail.conditions.push(stalled);
            detail
                .seats
                .iter_mut()
                .for_each(|seat| (seat.etcd, seat.unanswered) = (None, None));
        });
        let shown = text(&detail_of(&troubled()), &found);
        for once in ["Insufficient memory", "kubectl muster why db -n apps"] {
            assert_eq!(shown.matches(once).count(), 1, "{once}: {shown}");
        }
    }

    #[test]
    fn findings_are_sorted_by_severity_and_decide_the_exit_code() {
        let found = examined(&troubled(), |_| ());
        golden("doctor", &text(&detail_of(&healthy()), &found));
        assert_eq!(exit_code(&found), PROBLEMS);
        let found = examined(&healthy(), |_| ());
        assert_eq!(
            (
                text(&detail_of(&healthy()), &found).contains("no problems found"),
                exit_code(&found)
            ),
            (true, 0)
        );
    }
}
