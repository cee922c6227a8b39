//! Certificates and CAs, and the switch between plain text and TLS.

pub(crate) mod clock_jumps;
pub(crate) mod external_certificates;
pub(crate) mod intermediate_cas;
pub(crate) mod operator_ca;
pub(crate) mod rotation_and_expiry;
pub(crate) mod switching;
