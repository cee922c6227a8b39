//! An etcd cluster that runs elsewhere and that the seats join: as long as its members are there, both are one cluster.

use muster_api::migration::Migration;
use muster_api::transport::Transport;

use super::Invalid;

/// Checks a spec while members elsewhere are there, or are to come.
///
/// # Errors
/// The seats would not be reached by them, or would all end at once.
pub(super) fn check(join: &Migration, transport: Transport, size: u32) -> Result<(), Invalid> {
    let secure = |url: &&String| url.starts_with("https://");
    let (advice, unlike) = match transport {
        Transport::Both => (
            "members elsewhere do not reach pods that take both: leave out plaintextClients until the other members are gone",
            join.endpoints.first(),
        ),
        Transport::Plain => (
            "bring certificates of the other cluster's authority, with the mode Secrets",
            join.endpoints.iter().find(secure),
        ),
        Transport::Tls => (
            "set the mode Disabled, and turn TLS on when the other members are gone",
            join.endpoints.iter().find(|url| !secure(url)),
        ),
    };
    if let Some(url) = unlike {
        return Err(Invalid::Elsewhere(url.clone(), advice));
    }
    match size {
        0 => Err(Invalid::Counted),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seats_and_members_elsewhere_speak_alike_and_the_seats_do_not_all_end() {
        let join = |url: &str| Migration {
            endpoints: vec![url.to_owned()],
            retire: false,
        };
        let (plain, secure) = (join("http://old:2379"), join("https://old:2379"));
        assert!(check(&plain, Transport::Plain, 3).is_ok() && check(&secure, Transport::Tls, 3).is_ok());
        assert!(check(&plain, Transport::Both, 3).is_err() && check(&secure, Transport::Both, 3).is_err());
        assert!(check(&plain, Transport::Tls, 3).is_err() && check(&secure, Transport::Plain, 3).is_err());
        assert!(matches!(check(&plain, Transport::Plain, 0), Err(Invalid::Counted)));
    }
}
