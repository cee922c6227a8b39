//! Access to single etcd members, for the agent and for backups.
//!
//! How a program logs in does not depend on the transport. Each request goes out with the certificate and the token that the program
//! has, if any. If etcd refuses those, and the program has root's password, it logs in and repeats the request.

mod alarm;
mod auth_calls;
mod channel;
mod connection;
mod failure;
mod session;

pub use self::alarm::{Alarm, CORRUPT, NOSPACE};
pub use self::auth_calls::{AUTH_TIMEOUT, AuthRevision};
pub use self::channel::Dial;
pub use self::connection::{Connection, Connector, Login};
pub use self::failure::{Failure, UNHEALTHY, within};
pub use self::session::Session;
