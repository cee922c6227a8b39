//! `why`: explains what a cluster or a seat is waiting for, and what to do. It queries the agents directly, because the
//! EtcdCluster's status may be stale.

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

/// Timeout for an agent's response. After it, the agent's last report in the EtcdCluster's status is used.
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

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &WhyArguments) -> Result<()> {
    let look = look(kubernetes, &arguments.name).await?;
    if look.cluster.spec.is_release {
        // The advice is for the operator's users, and the status has the agents' messages.
        let status = || crate::view::detail::detail(&look.detail, false, Timestamp::now());
        return print(&for_programs(arguments.output, &look.detail)?.unwrap_or_else(status));
    }
    let wanted = arguments.seat.as_ref().map(|seat| seat_name(&look, seat)).transpose()?;
    let seats = look.detail.seats.iter();
    let seats = seats.filter(|seat| wanted.as_ref().is_none_or(|wanted| seat.name == *wanted));
    let seats = join_all(seats.map(|seat| state(kubernetes, seat, &look.detail.seats))).await;
    let mut reported = match wanted {
        Some(_) => vec![],
        None => of_cluster(&look.detail),
    };
    reported.extend(
        seats
            .into_iter()
            .filter(|seat| wanted.is_some() || !is_settled(&seat.reason)),
    );
    if let Some(text) = for_programs(arguments.output, &reported)? {
        return print(&text);
    }
    if let Some(missing) = restore::missing(kubernetes, &look).await {
        missing.report(&mut reported, &look.detail.cluster, &look.kubectl);
    }
    print(&explain(&look.detail, &reported, &look.kubectl, Timestamp::now()))
}

/// Resolves an ordinal or a pod name to the name of a seat.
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

/// A seat's state as its agent reports it now, or as last published if the agent does not respond.
async fn state(kubernetes: &ApiAccess, seat: &SeatLine, seats: &[SeatLine]) -> Waiting {
    if seat.pod == "Missing" {
        return published(seat, "the pod does not exist".into());
    }
    match forward::report(kubernetes, &seat.name, ANSWER).await {
        Ok(report) => {
            let (reason, sentence) = seat.in_context(&report.reason, &report.why, seats.iter().any(|it| it.serves));
            Waiting {
                subject: seat.name.clone(),
                state: report.phase.name().to_owned(),
                reason,
                since: report.since.parse().ok(),
                sentence,
                remedy: None,
            }
        }
        Err(error) if seat.why.is_empty() => published(seat, format!("the agent is unreachable: {error:#}")),
        Err(error) => published(
            seat,
            format!("last report: {}. The agent is unreachable: {error:#}", seat.why),
        ),
    }
}

/// The state of a seat whose agent does not respond. The seat is shown even if its last report was healthy.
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
    fn a_seat_whose_agent_does_not_respond_is_not_settled() {
        let shown = detail_of(&troubled());
        let reasons = shown.seats.iter().map(|seat| published(seat, String::new()).reason);
        // The first two seats last reported `Serving`.
        assert_eq!(reasons.collect::<Vec<_>>(), ["", "", "LearnerSlotTaken"]);
    }
}
