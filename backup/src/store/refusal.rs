//! Converts an object store's error to a reason and a message.

use std::error::Error;
use std::io::ErrorKind;

use muster_api::Reason;
use object_store::client::{HttpError, HttpErrorKind};

use super::volume::VOLUME;
use crate::error::BackupError;

/// The texts by which stores report that they are full. There is no common code: HTTP has 507, but few stores use it.
const FULL: [&str; 4] = ["507 ", "StorageFull", "QuotaExceeded", "InsufficientCapacity"];

/// The error codes for reading an object in an offline tier: S3's with the status 403, and Azure's with 409.
const OFFLINE: [&str; 3] = ["InvalidObjectState", "BlobArchived", "BlobBeingRehydrated"];

/// Texts in the errors of a store or a library, each with advice. The first match wins.
const HINTS: [(&str, &str); 21] = [
    ("redirect without LOCATION", REGION),
    ("AuthorizationHeaderMalformed", REGION),
    ("IllegalLocationConstraint", REGION),
    (
        "status code: 30",
        "set AWS_REGION and AWS_ENDPOINT to those of the bucket",
    ),
    (
        "Content-MD5",
        "a bucket with Object Lock needs checksums: remove AWS_CHECKSUM_ALGORITHM",
    ),
    (
        DAMAGED,
        "if the store keeps rejecting the checksum, set AWS_CHECKSUM_ALGORITHM to none",
    ),
    (
        "x-amz-checksum",
        "if the store does not support checksums, set AWS_CHECKSUM_ALGORITHM to none",
    ),
    (
        "NoSuchKey",
        "if the host of AWS_ENDPOINT contains the bucket, set AWS_VIRTUAL_HOSTED_STYLE_REQUEST to true",
    ),
    (
        "URL scheme is not allowed",
        "an address or a redirect leads to plain HTTP: use https://, or set the store's ALLOW_HTTP to true",
    ),
    (
        "InvalidContentType",
        "the address does not speak TLS: start the endpoint with http:// if that is intended",
    ),
    ("UnknownIssuer", UNKNOWN_CA),
    (
        "CaUsedAsEndEntity",
        "the server's certificate has CA:TRUE, so its issuer cannot vouch for it: put the server's own certificate into the Secret as ca.crt, or into the directory of --settings",
    ),
    ("BadSignature", UNKNOWN_CA),
    (
        "not valid for name",
        "the certificate is for another name: add the endpoint's host to its subjectAltName, or use one of its names in the endpoint",
    ),
    (
        "certificate expired",
        "renew the certificate of the store or the proxy, and update the Secret's ca.crt if it is in there",
    ),
    (
        "not valid yet",
        "check the clocks of this node and of the certificate's issuer",
    ),
    ("UnsupportedSignatureAlgorithm", ALGORITHM),
    ("HandshakeFailure", ALGORITHM),
    (
        "UnsupportedCertVersion",
        "the certificate has no extensions: issue it again with a subjectAltName",
    ),
    (
        "invalid peer certificate",
        "issue the certificate of the store or the proxy again, for use by a server",
    ),
    ("407 Proxy", "put the user and password into the proxy's URL"),
];
const UNKNOWN_CA: &str = "the CA is unknown: put the CA certificate of the store or the proxy, or its self-signed certificate, into the Secret as ca.crt, or into the directory of --settings";
const ALGORITHM: &str = "the server uses an unsupported algorithm, such as P-521, ECDSA with SHA-512, or SHA-1: for it and its CAs, use {supported}";
const REGION: &str = "set AWS_REGION to the bucket's region";
/// S3's error code for data that does not match its checksum.
const DAMAGED: &str = "BadDigest";

/// Returns the error mapper for a request to a store. `what` starts the message, as in "cannot write the snapshot".
pub(crate) fn refusal(what: &str) -> impl Fn(object_store::Error) -> BackupError + Copy + '_ {
    move |error| {
        if let Some(offline) = offline(&error) {
            return offline;
        }
        let (reason, message) = (reason(&error), message(&error));
        let known = HINTS.iter().find(|(sign, _)| message.contains(sign));
        let hint = match (reason, is_of_volume(&error), known) {
            (Reason::StoreFull, true, _) => "expand the volume, or keep fewer snapshots",
            (Reason::StoreFull, false, _) => "free up space in the store, or keep fewer snapshots",
            (Reason::StoreSilent, true, _) => "check the server behind the volume",
            (_, true, _) => "check that the volume is mounted read-write, and that the Job's user may use it",
            (_, false, Some((_, hint))) => hint,
            (Reason::StoreSilent, ..) => "check the store's address, the proxy settings and network connectivity",
            _ => "check the credentials, their permissions and the bucket name",
        };
        let hint = hint.replace("{supported}", muster_http::algorithms::SUPPORTED);
        let mut refusal = BackupError::new(reason, format!("{what}: {message} ({hint})"));
        refusal.rejected = is_rejected(&error);
        refusal
    }
}

/// The error for an object in an offline tier, if that is the cause. The library goes by the status alone, and so reports a missing
/// permission, or that the object already exists.
pub(super) fn offline(error: &object_store::Error) -> Option<BackupError> {
    use object_store::Error::{AlreadyExists, PermissionDenied};
    let (PermissionDenied { path, source } | AlreadyExists { path, source }) = error else {
        return None;
    };
    let response = source.to_string();
    let code = OFFLINE.iter().find(|code| response.contains(*code))?;
    let message = format!(
        "{path} is in an offline tier of the store ({code}): to use it, bring it and the other files of its backup back online"
    );
    let mut offline = BackupError::new(Reason::BackupUnreadable, message);
    offline.offline = true;
    Some(offline)
}

/// Whether the store may lack a feature that the request used. Stores have no common error code for that.
pub(super) fn is_rejected(error: &object_store::Error) -> bool {
    let text = error.to_string();
    let signs = ["status code: 400", "status code: 501", "x-amz-checksum"];
    signs.iter().any(|sign| text.contains(sign)) && !text.contains(DAMAGED) && reason(error) != Reason::StoreFull
}

fn is_of_volume(error: &object_store::Error) -> bool {
    match error {
        object_store::Error::Generic { store, .. } => *store == VOLUME,
        other => other.source().is_some_and(|cause| cause.is::<std::io::Error>()),
    }
}

/// Whether the connection was lost during a request.
pub(super) fn is_interrupted(error: &object_store::Error) -> bool {
    let causes = std::iter::successors(error.source(), |&cause| cause.source());
    let mut of_http = causes.filter_map(|cause| cause.downcast_ref::<HttpError>());
    of_http.any(|error| error.kind() == HttpErrorKind::Interrupted)
}

/// The store's error message, without the library's wrapping. If there is none, the root cause says what happened, such
/// as a refused connection or an untrusted certificate.
fn message(error: &object_store::Error) -> String {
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
                ErrorKind::TimedOut | ErrorKind::StaleNetworkFileHandle | ErrorKind::NotConnected => {
                    Reason::StoreSilent
                }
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
    if FULL.iter().any(|message| text.contains(message)) {
        Reason::StoreFull
    } else if text.contains("status code: 5") && !text.contains("status code: 501") {
        Reason::StoreSilent
    } else {
        Reason::StoreRefused
    }
}
