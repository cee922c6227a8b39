//! From an object store's error to a reason.

use std::error::Error;
use std::io::ErrorKind;

use muster_api::Reason;
use object_store::client::{HttpError, HttpErrorKind};

use crate::error::BackupError;

/// Words by which stores say that they are full. There is no common code: 507 is that of HTTP, and few use it.
const FULL: [&str; 4] = ["507 ", "StorageFull", "QuotaExceeded", "InsufficientCapacity"];

/// The failure of a request to a store, by what was being done: "cannot write the snapshot".
pub(crate) fn refusal(what: &str) -> impl Fn(object_store::Error) -> BackupError + Copy + '_ {
    move |error| {
        let reason = reason(&error);
        let hint = match reason {
            Reason::StoreFull => "free up space in the store, or keep fewer snapshots",
            Reason::StoreSilent => "check the store's address and network connectivity",
            _ => "check the credentials, their permissions and the bucket name",
        };
        BackupError::new(reason, format!("{what}: {} ({hint})", words(&error)))
    }
}

/// True if the connection was cut while a request was on its way.
pub(super) fn is_interrupted(error: &object_store::Error) -> bool {
    let causes = std::iter::successors(error.source(), |&cause| cause.source());
    let mut of_http = causes.filter_map(|cause| cause.downcast_ref::<HttpError>());
    of_http.any(|error| error.kind() == HttpErrorKind::Interrupted)
}

/// The store's own words, without the names of the libraries around them. Where there are none, the last cause says what
/// happened: a refused connection, a certificate that nobody knows.
fn words(error: &object_store::Error) -> String {
    let mut text = match error {
        object_store::Error::Generic { source, .. } => source.to_string(),
        other => other.to_string(),
    };
    let causes = std::iter::successors(error.source(), |&cause| cause.source());
    if let Some(last) = causes
        .last()
        .map(ToString::to_string)
        .filter(|last| !text.contains(last))
    {
        text = format!("{text}: {last}");
    }
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn reason(error: &object_store::Error) -> Reason {
    let text = error.to_string();
    let mut cause: Option<&(dyn Error + 'static)> = Some(error);
    while let Some(this) = cause {
        if let Some(error) = this.downcast_ref::<std::io::Error>() {
            return match error.kind() {
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::FileTooLarge => Reason::StoreFull,
                ErrorKind::TimedOut | ErrorKind::StaleNetworkFileHandle => Reason::StoreSilent,
                _ => Reason::StoreRefused,
            };
        }
        if let Some(error) = this.downcast_ref::<HttpError>() {
            return match error.kind() {
                HttpErrorKind::Decode => Reason::StoreRefused,
                _ => Reason::StoreSilent,
            };
        }
        cause = this.source();
    }
    if FULL.iter().any(|words| text.contains(words)) {
        Reason::StoreFull
    } else if text.contains("status code: 5") {
        Reason::StoreSilent
    } else {
        Reason::StoreRefused
    }
}
