//! Composes the reason and the message that a seat publishes. Pure.

use muster_api::crd::status::Quorum;
use muster_api::reasons::cure::Installer;
use muster_membership::sickness::Finding;
use muster_membership::{Me, Reason};

use crate::sidecar::maintenance::PasswordProblem;
use crate::wording::cure_for;

/// A seat's reason and message.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Explanation {
    pub(super) reason: Option<Reason>,
    pub(super) message: String,
}

/// What the agent knows besides the core's decision.
#[derive(Debug, Default)]
pub(super) struct Details {
    pub(super) installer: Installer,
    pub(super) finding: Option<Finding>,
    /// The message of a seat whose etcd is down because its volume is full.
    pub(super) full_volume: Option<String>,
    pub(super) certificate_problem: Option<String>,
    /// What about TLS keeps the member from its peers.
    pub(super) peer_tls_problem: Option<String>,
    pub(super) password_problem: Option<PasswordProblem>,
    /// How much of the database a learner has received.
    pub(super) transfer: Option<String>,
    pub(super) api_server: String,
    /// The connections to other pods that keep failing.
    pub(super) unreachable: Option<String>,
}

/// A hung disk goes first, because other agents act on that reason. Then come a full volume, the certificates, the root password, another finding that
/// says more than the decision, and the decision.
pub(super) fn compose(decided: Explanation, details: &Details, me: &Me) -> Explanation {
    // A member that has restarted with a new CA, or without TLS, cannot join the others, and neither the network nor a recovery is the cure.
    let of_peer = if decided.reason == Some(Reason::NoQuorum) {
        details.peer_tls_problem.as_ref()
    } else {
        None
    };
    let password_problem = details.password_problem.as_ref().map(ToString::to_string);
    // In a copied namespace, the certificates are the original's too, and the cure for the volume replaces them.
    let certificate_problem = if decided.reason == Some(Reason::WrongCluster) {
        None
    } else {
        details.certificate_problem.as_ref().or(of_peer)
    };
    let faults = [
        (Reason::VolumeFull, details.full_volume.as_ref()),
        (Reason::CertificateUnusable, certificate_problem),
        (Reason::AuthenticationUnsettled, password_problem.as_ref()),
    ];
    if details.finding != Some(Finding::DiskStalled)
        && let Some((reason, Some(message))) = faults.into_iter().find(|(_, message)| message.is_some())
    {
        return Explanation {
            reason: Some(reason),
            message: message.clone(),
        };
    }
    let found = details
        .finding
        .as_ref()
        .and_then(|finding| finding.replacing(decided.reason, me));
    let Explanation { reason, mut message } = found.map_or(decided, |(reason, message)| Explanation {
        reason: Some(reason),
        message,
    });
    if let Some(cure) = reason.and_then(cure_for) {
        message = format!("{message}; {}", cure.words(details.installer));
    }
    if reason == Some(Reason::EtcdStarting)
        && let Some(progress) = &details.transfer
    {
        message = format!("{message}: {progress}");
    }
    let message = match (reason, &details.unreachable) {
        (Some(Reason::ApiServerSilent), _) => format!("{message} (API server: {})", details.api_server),
        (Some(Reason::Serving | Reason::DiskStalled | Reason::Defragmenting), _) | (_, None) => message,
        // A command stays at the end, where it is easy to copy.
        (_, Some(pods)) if message.contains("kubectl ") => format!("cannot reach {pods}; {message}"),
        (_, Some(pods)) => format!("{message}; cannot reach {pods}"),
    };
    Explanation { reason, message }
}

/// The quorum to publish, given the one that the local etcd has `seen`.
pub(super) fn published_quorum(seen: Quorum, finding: Option<&Finding>) -> Quorum {
    match (finding, seen) {
        (Some(Finding::DiskStalled), _) => Quorum::Lost,
        // etcd cannot report its leader while it loads that leader's snapshot.
        (Some(Finding::Busy(_)), Quorum::Lost) => Quorum::Unknown,
        (Some(Finding::Busy(_)), _) => seen,
        // A stuck etcd remembers its last leader, which may be itself.
        (Some(_), Quorum::Ok) => Quorum::Unknown,
        _ => seen,
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::Seat;

    use super::*;

    fn composed(reason: Reason, message: &str, details: &Details) -> Explanation {
        let me = Me {
            seat: Seat(0),
            name: "db-0".into(),
            peer_url: String::new(),
            volume: String::new(),
        };
        compose(
            Explanation {
                reason: Some(reason),
                message: message.into(),
            },
            details,
            &me,
        )
    }

    #[test]
    fn a_hung_disk_goes_before_the_password_and_that_before_other_findings() {
        for (finding, password_problem, reason) in [
            (None, None, Reason::Serving),
            (Some(Finding::Stuck), None, Reason::CannotServe),
            (
                Some(Finding::Stuck),
                Some(PasswordProblem::Rejected),
                Reason::AuthenticationUnsettled,
            ),
            (
                Some(Finding::DiskStalled),
                Some(PasswordProblem::Rejected),
                Reason::DiskStalled,
            ),
        ] {
            let details = Details {
                finding,
                password_problem,
                ..Details::default()
            };
            assert_eq!(composed(Reason::Serving, "", &details).reason, Some(reason));
        }
    }

    #[test]
    fn a_certificate_goes_before_every_other_finding_but_a_hung_disk() {
        for (finding, reason) in [
            (Finding::Stuck, Reason::CertificateUnusable),
            (Finding::DiskStalled, Reason::DiskStalled),
        ] {
            let details = Details {
                finding: Some(finding),
                certificate_problem: Some("a new CA".into()),
                password_problem: Some(PasswordProblem::Rejected),
                ..Details::default()
            };
            assert_eq!(composed(Reason::Serving, "", &details).reason, Some(reason));
        }
    }

    #[test]
    fn a_copied_volume_goes_before_its_copied_certificates() {
        let details = Details {
            certificate_problem: Some("another common name".into()),
            ..Details::default()
        };
        assert_eq!(
            composed(Reason::WrongCluster, "", &details).reason,
            Some(Reason::WrongCluster)
        );
    }

    #[test]
    fn another_seats_certificate_explains_only_a_missing_leader() {
        let details = Details {
            peer_tls_problem: Some("a new CA".into()),
            ..Details::default()
        };
        let message = |reason| composed(reason, "decided", &details).message;
        assert_eq!(
            [Reason::NoQuorum, Reason::Serving].map(message),
            ["a new CA", "decided"]
        );
    }

    #[test]
    fn a_message_gets_only_the_details_that_explain_its_reason() {
        let details = Details {
            transfer: Some("5 MB".into()),
            api_server: "api:443".into(),
            unreachable: Some("db-1".into()),
            ..Details::default()
        };
        for (reason, decided, expected) in [
            (Reason::Serving, "serving", "serving"),
            (Reason::ApiServerSilent, "waiting", "waiting (API server: api:443)"),
            (Reason::EtcdStarting, "starting", "starting: 5 MB; cannot reach db-1"),
            (
                Reason::NoQuorum,
                "run kubectl muster",
                "cannot reach db-1; run kubectl muster",
            ),
            (
                Reason::WaitingForSnapshot,
                "waiting",
                "waiting; the restore Job sends it; cannot reach db-1",
            ),
        ] {
            assert_eq!(composed(reason, decided, &details).message, expected);
        }
    }
}
