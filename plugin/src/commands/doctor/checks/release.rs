//! The check for a cluster of the etcd chart, which has no conditions.

use muster_api::Reason;

use super::{Diagnosis, Examined, Severity};
use crate::release::is_well;

/// Reports each seat whose agent has more to say than that its member serves. The message has the cure.
pub(super) fn seats(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let seats = examined.cluster.status.iter().flat_map(|status| &status.seats);
    let reported = seats.filter(|seat| !is_well(seat) || seat.reason != Reason::Serving.name());
    let diagnoses = reported.map(|seat| Diagnosis {
        severity: if is_well(seat) {
            Severity::Warning
        } else {
            Severity::Problem
        },
        sentence: format!("{}: {}", seat.name, seat.why),
        advice: None,
        condition: None,
    });
    diagnoses.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::doctor::checks::tests::examined;
    use crate::view::tests::healthy;

    #[test]
    fn the_message_of_a_seat_is_a_problem_if_the_cluster_is_degraded_by_it() {
        for (reason, severity) in [
            ("Serving", None),
            ("Defragmenting", Some(Severity::Warning)),
            ("BirthRecordDamaged", Some(Severity::Problem)),
            ("CertificateUnusable", Some(Severity::Problem)),
        ] {
            let mut example = healthy().reporting(1, reason, "the cause");
            example.cluster.spec.is_release = true;
            let found = examined(&example, |_| ());
            let found: Vec<_> = found.iter().map(|found| (found.severity, &*found.sentence)).collect();
            assert_eq!(
                found,
                Vec::from_iter(severity.map(|severity| (severity, "db-1: the cause")))
            );
        }
    }
}
