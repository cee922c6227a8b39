//! Orders: annotations that request one operation on a cluster, and the status that answers each.

pub mod replacement;

/// The value of each of `keys` in a text of the form `key=value,key=value`. The keys may be in any order, and white space
/// around a pair is ignored.
///
/// # Errors
/// A key is unknown, is repeated, or has no value.
pub(super) fn values<'a, const N: usize>(text: &'a str, keys: [&str; N]) -> Result<[Option<&'a str>; N], String> {
    let mut values = [None; N];
    for part in text.split(',') {
        let (key, value) = part.trim().split_once('=').unwrap_or((part, ""));
        let index = keys.iter().position(|known| *known == key);
        let index = index.ok_or_else(|| format!("{key:?} is not one of the keys {}", keys.join(", ")))?;
        if value.is_empty() || values[index].replace(value).is_some() {
            return Err(format!("{key} must have exactly one value"));
        }
    }
    Ok(values)
}
