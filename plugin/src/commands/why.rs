//! `why`: what a cluster or a seat waits for, and what would help. Agents are asked, as their answers are the newest.

mod restore;

use std::time::Duration;

use anyhow::{Result, bail};
use clap::Args;
use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;

use crate::forward;
use crate::kubernetes::ApiAccess;
use crate::look::{ClusterLook, look};
use crate::output::{Form, for_programs, print};
use crate::view::explain::explain;
use crate::view::seat::SeatLine;
use crate::view::wait::{Waiting, is_settled, of_cluster};

/// Time in which an agent answers; the EtcdCluster's status has its last word otherwise.
pub(crate) const ANSWER: Duration = Duration::from_secs(5);

/// Explain what a cluster or a seat is waiting for, and what to do
///
/// The most likely root cause comes first. The advice comes from docs/troubleshooting/failure-modes.md.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster why db
  kubectl muster why db 2          only the pod db-2")]
pub(crate) struct WhyArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Pod ordinal or name. Default: the cluster and every seat that is waiting
    seat: Option<String>,
    /// Output format. Default: text
    #[arg(short, long, value_name = "FORMAT")]
    output: Option<Form>,
}

/// Carries the command out.
pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &WhyArguments) -> Result<()> {
    let look = look(kubernetes, &arguments.name).await?;
    let wanted = match &arguments.seat {
        Some(seat) => Some(seat_name(&look, seat)?),
        None => None,
    };
    let seats = look.detail.seats.iter();
    let seats = seats.filter(|seat| wanted.as_ref().is_none_or(|wanted| seat.name == *wanted));
    let seats = join_all(seats.map(|seat| state(kubernetes, seat))).await;
    let mut told = match wanted {
        Some(_) => vec![],
        None => of_cluster(&look.detail),
    };
    told.extend(
        seats
            .into_iter()
            .filter(|seat| wanted.is_some() || !is_settled(&seat.reason)),
    );
    if let Some(text) = for_programs(arguments.output, &told)? {
        return print(&text);
    }
    if let Some(missing) = restore::missing(kubernetes, &look).await {
        missing.report(&mut told, &look.detail.cluster, &look.kubectl);
    }
    print(&explain(&look.detail, &told, &look.kubectl, Timestamp::now()))
}

/// The name of the seat that somebody means.
///
/// # Errors
/// There is no such seat.
pub(crate) fn seat_name(look: &ClusterLook, text: &str) -> Result<String> {
    let name = match text.parse::<u32>() {
        Ok(number) => look.names.pod(number),
        Err(_) => text.to_owned(),
    };
    let seats: Vec<_> = look.detail.seats.iter().map(|seat| seat.name.as_str()).collect();
    if !seats.contains(&name.as_str()) {
        bail!("{} has no seat {text}. Its seats are {}", look.names, seats.join(", "));
    }
    Ok(name)
}

/// A seat in the words of its agent, or in its last words where it does not answer.
async fn state(kubernetes: &ApiAccess, seat: &SeatLine) -> Waiting {
    if seat.pod == "Missing" {
        return published(seat, "the pod does not exist".into());
    }
    match forward::report(kubernetes, &seat.name, ANSWER).await {
        Ok(report) => Waiting {
            subject: seat.name.clone(),
            state: report.phase.name().to_owned(),
            reason: report.reason,
            since: report.since.parse().ok(),
            sentence: report.why,
            remedy: None,
        },
        Err(error) if seat.why.is_empty() => published(seat, format!("the agent is unreachable: {error:#}")),
        Err(error) => published(
            seat,
            format!("last report: {}. The agent is unreachable: {error:#}", seat.why),
        ),
    }
}

/// A seat for which nobody speaks now. That it served when somebody did is no reason to leave it out.
fn published(seat: &SeatLine, sentence: String) -> Waiting {
    let reason = if is_settled(&seat.reason) { "" } else { &seat.reason };
    Waiting {
        subject: seat.name.clone(),
        state: seat.phase.clone(),
        reason: reason.to_owned(),
        since: None,
        sentence,
        remedy: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::tests::{detail_of, troubled};

    #[test]
    fn a_seat_for_which_nobody_speaks_is_not_settled() {
        let shown = detail_of(&troubled());
        let reasons = shown.seats.iter().map(|seat| published(seat, String::new()).reason);
        // The last word of the first two was that they serve.
        assert_eq!(reasons.collect::<Vec<_>>(), ["", "", "LearnerSlotTaken"]);
    }
}
