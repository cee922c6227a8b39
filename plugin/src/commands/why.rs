//! `why`: what a cluster or a seat waits for, and what would help. Agents are asked, as their answers are the newest.

use std::time::Duration;

use anyhow::{Result, bail};
use clap::Args;
use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;

use crate::forward;
use crate::kubernetes::ApiAccess;
use crate::look::{ClusterLook, look};
use crate::output::{Form, for_programs, print};
use crate::view::seat::SeatLine;
use crate::view::wait::{Waiting, is_settled, of_cluster, waits};

/// Time in which an agent answers; the EtcdCluster's status has its last word otherwise.
pub(crate) const ANSWER: Duration = Duration::from_secs(5);

/// Tell what a cluster or a seat waits for, since when, and what would help
///
/// The advice is that of docs/troubleshooting/failure-modes.md.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster why db
  kubectl muster why db 2          the seat db-2")]
pub(crate) struct WhyArguments {
    /// Name of the EtcdCluster
    name: String,
    /// A seat, by its number or its pod's name. Default: the cluster, and all seats that wait
    seat: Option<String>,
    /// Form of the output: a table, JSON or YAML
    #[arg(short, long, value_name = "FORM")]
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
    let mut text = String::new();
    let cluster = &look.detail.cluster;
    if wanted.is_none() && told.iter().all(|wait| wait.only_warns(&cluster.name)) {
        let phase = cluster.coloured_phase();
        text = format!("{} is {phase}: it waits for nothing.\n\n", cluster.name);
    }
    text.push_str(&waits(&told, Timestamp::now()));
    print(&text)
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
        bail!("{} has no seat {text}; it has {}", look.names, seats.join(", "));
    }
    Ok(name)
}

/// A seat in the words of its agent, or in its last words where it does not answer.
async fn state(kubernetes: &ApiAccess, seat: &SeatLine) -> Waiting {
    if seat.pod == "Missing" {
        return published(seat, "the seat has no pod, so nobody speaks for it".into());
    }
    match forward::report(kubernetes, &seat.name, ANSWER).await {
        Ok(report) => Waiting {
            subject: seat.name.clone(),
            state: report.phase.name().to_owned(),
            reason: report.reason,
            since: report.since.parse().ok(),
            sentence: report.why,
        },
        Err(error) if seat.why.is_empty() => published(seat, format!("nobody speaks for the seat: {error:#}")),
        Err(error) => published(seat, format!("{error:#}; published last: {}", seat.why)),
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
