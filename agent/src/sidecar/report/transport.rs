//! Notices a pod that was installed over a member's data with TLS turned the other way. Pure.

use muster_api::protocol::transport::Transport;
use muster_api::reasons::cure::{Cure, Installer};
use muster_membership::{MemberList, Seat};

/// The cause and the cure, if the pod does not listen as the peer URL of its seat's member in `list` says.
pub(super) fn mismatch(pod: Transport, list: &MemberList, seat: Seat, installer: Installer) -> Option<String> {
    let (scheme, then, now) = match pod {
        Transport::Plain => ("https://", "with", "without"),
        Transport::Tls => ("http://", "without", "with"),
        Transport::Both => return None,
    };
    let mut urls = list.of(seat).flat_map(|(_, member)| &member.peer_urls);
    urls.find(|url| url.starts_with(scheme))?;
    Some(format!(
        "the members cannot reach each other, because they last ran {then} TLS, and this pod runs {now} it; {}",
        Cure::FormerTls.words(installer)
    ))
}

#[cfg(test)]
mod tests {
    use muster_membership::{ClusterId, Member, MemberId};

    use super::*;

    #[test]
    fn only_a_scheme_on_which_the_pod_does_not_listen_is_reported() {
        for (pod, url, expected) in [
            (Transport::Plain, "https://db-0:2380", Some("last ran with TLS")),
            (Transport::Tls, "http://db-0:2380", Some("last ran without TLS")),
            (Transport::Plain, "http://db-0:2380", None),
            (Transport::Tls, "https://db-0:2385", None),
            (Transport::Both, "http://db-0:2380", None),
        ] {
            let member = Member {
                seat: Some(Seat(0)),
                name: "db-0".into(),
                peer_urls: vec![url.into()],
                learner: false,
            };
            let list = MemberList {
                cluster: ClusterId(1),
                members: [(MemberId(1), member)].into(),
            };
            let found = mismatch(pod, &list, Seat(0), Installer::Chart);
            assert_eq!(found.is_some(), expected.is_some(), "{pod:?} at {url}");
            assert!(found.unwrap_or_default().contains(expected.unwrap_or_default()));
        }
    }
}
