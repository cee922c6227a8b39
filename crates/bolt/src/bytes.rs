//! Reads little-endian numbers, with a bounds check.

use crate::{BoltError, Result};

pub(crate) fn out_of_bounds() -> BoltError {
    BoltError::corrupt("an element is out of bounds")
}

pub(crate) fn array<const N: usize>(bytes: &[u8], at: usize) -> Result<[u8; N]> {
    let array = bytes.get(at..).and_then(<[u8]>::first_chunk);
    array.copied().ok_or_else(out_of_bounds)
}

pub(crate) fn u16_at(bytes: &[u8], at: usize) -> Result<u16> {
    array(bytes, at).map(u16::from_le_bytes)
}

pub(crate) fn u32_at(bytes: &[u8], at: usize) -> Result<u32> {
    array(bytes, at).map(u32::from_le_bytes)
}

pub(crate) fn u64_at(bytes: &[u8], at: usize) -> Result<u64> {
    array(bytes, at).map(u64::from_le_bytes)
}
