//! Kubernetes' rules for names, which follow RFC 1123.

/// The rule for the name of a container or a Service.
pub(super) fn is_label(name: &str) -> bool {
    name.len() <= 63 && is_part(name)
}

/// The rule for the name of a Secret, and for the prefix of a label's key. Kubernetes does not limit the length of its parts.
pub(super) fn is_subdomain(name: &str) -> bool {
    name.len() <= 253 && name.split('.').all(is_part)
}

fn is_part(part: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    !part.is_empty() && part.trim_matches('-') == part && part.bytes().all(is_allowed)
}
