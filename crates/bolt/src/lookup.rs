//! Looks up single keys in constant memory. It reads elements and never a whole page, which may hold megabytes of values.
//!
//! Only the path to the key must be intact, so a truncated file may still answer. Damage on that path reads as an absent key.

use std::fs::File;
use std::os::unix::fs::FileExt as _;

use crate::bytes::{u16_at, u32_at, u64_at};
use crate::meta::Meta;
use crate::{BRANCH, HEADER, LEAF};

/// The most levels of a tree: the pages of a damaged file may form a cycle.
const MAX_DEPTH: usize = 8;
/// Keys and values are cut off after this many bytes.
const MAX_LENGTH: u32 = 64;

/// A bucket in a file. Its methods return only the first 64 bytes of a key or a value.
#[derive(Debug, Clone, Copy)]
pub struct Lookup<'d> {
    file: &'d File,
    page_size: u64,
    /// The offset of the bucket's root page.
    root: u64,
}

impl<'d> Lookup<'d> {
    /// The bucket that contains the top-level buckets.
    pub(crate) fn root(file: &'d File, meta: &Meta) -> Option<Self> {
        let page_size = u64::from(meta.page_size);
        let root = u64_at(&meta.root, 0).ok()?.checked_mul(page_size)?;
        Some(Self { file, page_size, root })
    }

    /// A nested bucket.
    pub(crate) fn bucket(self, name: &[u8]) -> Option<Self> {
        let (header, _) = self.find(name)?;
        let root = match u64_at(&self.header(header)?, 0).ok()? {
            0 => header + HEADER as u64,
            page => page.checked_mul(self.page_size)?,
        };
        Some(Self { root, ..self })
    }

    /// The value of a key.
    pub fn get(self, key: &[u8]) -> Option<Vec<u8>> {
        let (at, length) = self.find(key)?;
        self.bytes(at, length)
    }

    /// The highest key.
    pub fn last_key(self) -> Option<Vec<u8>> {
        let last = self.leaf(|_| true)?.next_back()?;
        self.key(last, LEAF).map(|(key, _)| key)
    }

    /// Visits the leaves in the order of their keys, each with its number of elements and its bytes. It reads no values.
    /// `None` if the bucket is empty, or its pages do not form a tree.
    ///
    /// The file may be in use. Appending rewrites only the path to the last leaf, so that path is read first.
    pub fn leaves(self, mut visit: impl FnMut(u64, u64)) -> Option<()> {
        let mut unseen = self.file.metadata().ok()?.len() / self.page_size;
        let (mut pages, mut last) = (vec![self.root], None);
        while let Some(page) = pages.pop() {
            let header = self.header(page)?;
            let count = u64::from(u16_at(&header, 10).ok()?);
            let element = |number: u64| self.header(page + number * HEADER as u64);
            match u16_at(&header, 8).ok()? {
                BRANCH => {
                    unseen = unseen.checked_sub(count)?;
                    for index in 0..count {
                        let child = element(if last.is_none() { index + 1 } else { count - index })?;
                        pages.push(u64_at(&child, 8).ok()?.checked_mul(self.page_size)?);
                    }
                }
                LEAF if count == 0 => {}
                LEAF => {
                    let end = element(count)?;
                    let field = |at| u32_at(&end, at).ok().map(u64::from);
                    let bytes = count * HEADER as u64 + field(4)? + field(8)? + field(12)?;
                    if last.is_some() {
                        visit(count, bytes);
                    } else {
                        last = Some((count, bytes));
                        pages.reverse();
                    }
                }
                _ => return None,
            }
        }
        last.map(|(count, bytes)| visit(count, bytes))
    }

    /// The offset and the length of a key's value.
    fn find(self, key: &[u8]) -> Option<(u64, u32)> {
        let begins_before = |child| self.key(child, BRANCH).is_some_and(|(first, _)| *first <= *key);
        self.leaf(begins_before)?.find_map(|element| {
            let (_, end) = self.key(element, LEAF).filter(|(found, _)| found == key)?;
            Some((end, u32_at(&self.header(element)?, 12).ok()?))
        })
    }

    /// Descends to a leaf, and returns the offsets of its elements. In each branch it follows the last of the leading
    /// elements that `accepts`.
    fn leaf(self, accepts: impl Fn(u64) -> bool) -> Option<impl DoubleEndedIterator<Item = u64>> {
        let mut page = self.root;
        for _ in 0..MAX_DEPTH {
            let header = self.header(page)?;
            let elements = (1..=u64::from(u16_at(&header, 10).ok()?)).map(move |index| page + index * HEADER as u64);
            match u16_at(&header, 8).ok()? {
                BRANCH => {
                    let child = self.header(elements.take_while(|at| accepts(*at)).last()?)?;
                    page = u64_at(&child, 8).ok()?.checked_mul(self.page_size)?;
                }
                LEAF => return Some(elements),
                _ => break,
            }
        }
        None
    }

    /// The key of an element in a page of this `kind`, and the offset after that key.
    fn key(self, element: u64, kind: u16) -> Option<(Vec<u8>, u64)> {
        let (header, flags) = (self.header(element)?, if kind == LEAF { 4 } else { 0 });
        let at = element + u64::from(u32_at(&header, flags).ok()?);
        let length = u32_at(&header, flags + 4).ok()?;
        Some((self.bytes(at, length)?, at + u64::from(length)))
    }

    /// The header of a page or a bucket, or an element. After this read, `at` is known to be in the file and safe to add to.
    fn header(self, at: u64) -> Option<Vec<u8>> {
        self.bytes(at, HEADER as u32)
    }

    fn bytes(self, at: u64, length: u32) -> Option<Vec<u8>> {
        let mut bytes = vec![0; length.min(MAX_LENGTH) as usize];
        self.file.read_exact_at(&mut bytes, at).ok().map(|()| bytes)
    }
}
