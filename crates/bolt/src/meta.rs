//! Chooses between the two meta pages as bbolt does: of those with a valid checksum, the one of the later transaction.

use std::io::{self, Read as _};
use std::ops::RangeInclusive;

use crate::bytes::{array, u32_at, u64_at};
use crate::{HEADER, MAGIC, Result, VERSION, checksum};

/// Bytes of a meta page that its checksum covers, after the header.
const CHECKED: usize = 56;
/// The page sizes are the powers of two with these exponents.
const PAGE_SIZES: RangeInclusive<u32> = 9..=24;

/// A valid meta page.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Meta {
    pub(crate) page_size: u32,
    /// The header of the root bucket.
    pub(crate) root: [u8; HEADER],
    pub(crate) pages: u64,
    transaction: u64,
}

impl Meta {
    /// The meta page that bbolt would use in a file of `length` bytes. `read` fills a buffer from an offset in that file.
    pub(crate) fn current(length: u64, read: impl Fn(&mut [u8], u64) -> io::Result<()>) -> Result<Option<Self>> {
        let at = |offset: u64| {
            let mut page = [0; HEADER + CHECKED + 8];
            if offset + page.len() as u64 > length {
                return Ok(None);
            }
            read(&mut page, offset)?;
            Self::parse(&page[HEADER..], offset)
        };
        let (first, mut second) = (at(0)?, None);
        // Without the first meta page, the page size is unknown.
        for size in PAGE_SIZES.map(|exponent| 1 << exponent) {
            if second.is_none() && first.is_none_or(|first| first.page_size == size) {
                second = at(size.into())?;
            }
        }
        Ok(second.into_iter().chain(first).max_by_key(|meta| meta.transaction))
    }

    /// Parses the body of the page at `offset`. None if it is not a valid meta page.
    fn parse(meta: &[u8], offset: u64) -> Result<Option<Self>> {
        let page_size = u32_at(meta, 8)?;
        let is_valid = (u32_at(meta, 0)?, u32_at(meta, 4)?) == (MAGIC, VERSION)
            && u64_at(meta, CHECKED)? == checksum(&meta[..CHECKED])
            && page_size.is_power_of_two()
            && PAGE_SIZES.contains(&page_size.ilog2())
            && (offset == 0 || offset == u64::from(page_size));
        Ok(is_valid.then_some(Self {
            page_size,
            root: array(meta, 16)?,
            pages: u64_at(meta, 40)?,
            transaction: u64_at(meta, 48)?,
        }))
    }

    /// Bytes of the pages in use.
    pub(crate) fn size(&self) -> u64 {
        self.pages.saturating_mul(self.page_size.into())
    }
}

/// True if a stream that begins with `head` is a bbolt database.
pub fn has_magic(head: &[u8]) -> bool {
    u32_at(head, HEADER).is_ok_and(|magic| magic == MAGIC)
}

/// Bytes of the pages in use, for a stream whose `head` includes both meta pages. If neither is valid, the size of those
/// two pages, which every database has.
pub fn size_in_use(head: &[u8]) -> u64 {
    let meta = Meta::current(head.len() as u64, |page, offset| {
        (&head[offset as usize..]).read_exact(page)
    });
    let two_pages = || 2 * u32_at(head, HEADER + 8).map_or(512, u64::from);
    meta.ok().flatten().map_or_else(two_pages, |meta| meta.size())
}
