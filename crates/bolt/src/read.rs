//! Reads a bbolt file. Every offset is checked, no page is visited twice and no elements overlap, so the work on a corrupt
//! file is bounded by its size.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use crate::bytes::{out_of_bounds, u16_at, u32_at, u64_at};
use crate::lookup::Lookup;
use crate::meta::Meta;
use crate::{BRANCH, BUCKET, BoltError, Bucket, Buckets, HEADER, Headers, Item, LEAF, Result};

/// The most levels of pages and nested buckets, which bounds the stack.
const MAX_DEPTH: usize = 64;
/// Bytes that are prefetched of a page whose overflow is not known yet.
const PREFETCH: u64 = 8 << 10;
/// The length from which a run of pages is left to the kernel's read-ahead, which is faster for it.
const SEQUENTIAL: usize = 16;

/// An open bbolt file.
#[derive(Debug)]
pub struct Database {
    file: File,
    /// Bytes of the file.
    length: u64,
    meta: Meta,
}

impl Database {
    /// Opens a file and reads its meta pages.
    pub fn open(path: &Path) -> Result<Self> {
        Self::of_file(File::open(path)?)
    }

    /// Reads the meta pages of an open file, which needs no name.
    pub fn of_file(file: File) -> Result<Self> {
        let length = file.metadata()?.len();
        let meta = Meta::current(length, |page, offset| file.read_exact_at(page, offset))?;
        let meta = meta.ok_or_else(|| BoltError::corrupt("it has no valid bbolt meta page"))?;
        Ok(Self { file, length, meta })
    }

    /// Bytes of the pages in use, without the space that the file has preallocated.
    pub fn size(&self) -> u64 {
        self.meta.size()
    }

    /// Finds a top-level bucket for lookups of single keys. None if it is absent or unreadable.
    pub fn lookup(&self, bucket: &[u8]) -> Option<Lookup<'_>> {
        Lookup::root(&self.file, &self.meta)?.bucket(bucket)
    }

    /// Bytes of a page.
    pub fn page_size(&self) -> u32 {
        self.meta.page_size
    }

    /// Asks the kernel to read these pages in parallel. After some compactions the leaves of a database are scattered, which
    /// defeats read-ahead, and a container's memory limit keeps the file out of the page cache.
    fn prefetch(&self, pages: &[u64]) {
        let size = u64::from(self.meta.page_size);
        let offsets: Vec<_> = pages.iter().filter_map(|id| id.checked_mul(size)).collect();
        let runs = offsets.chunk_by(|offset, next| next.checked_sub(*offset).is_some_and(|step| step <= PREFETCH));
        for run in runs.filter(|run| run.len() < SEQUENTIAL) {
            if let (Some(first), Some(last)) = (run.first(), run.last()) {
                will_need(&self.file, *first, last - first + PREFETCH);
            }
        }
    }

    /// Loads the top-level buckets. Those that are not `wanted` are left empty.
    pub fn buckets(&self, wanted: impl Fn(&[u8]) -> bool) -> Result<Buckets> {
        let mut buckets = Buckets::new();
        Walk::new(self)?.bucket(&self.meta.root, &mut |walk, element| {
            if !element.is_bucket {
                return Err(BoltError::corrupt("it has a value outside of any bucket"));
            }
            let bucket = if wanted(element.key()) {
                walk.load(element.value())?
            } else {
                Bucket {
                    sequence: u64_at(element.value(), 8)?,
                    ..Bucket::default()
                }
            };
            buckets.insert(element.key().to_vec(), bucket);
            Ok(())
        })?;
        Ok(buckets)
    }

    /// The top-level buckets as they are stored.
    pub(crate) fn headers(&self) -> Result<Headers> {
        let mut headers = Headers::new();
        Walk::new(self)?.bucket::<BoltError>(&self.meta.root, &mut |_, element| {
            headers.insert(element.key().to_vec(), element.value().to_vec());
            Ok(())
        })?;
        Ok(headers)
    }

    /// Visits the top-level bucket `name` in the order of its keys. `visit` gets each key followed by its value, and the
    /// length of the key.
    pub fn scan<E: From<BoltError>>(
        &self,
        name: &[u8],
        mut visit: impl FnMut(&[u8], usize) -> Result<(), E>,
    ) -> Result<(), E> {
        Walk::new(self)?.bucket(&self.meta.root, &mut |walk, bucket| {
            if bucket.key() != name {
                return Ok(());
            }
            walk.bucket(bucket.value(), &mut |_, element| {
                if element.is_bucket {
                    return Err(BoltError::corrupt("it has a bucket among its records").into());
                }
                visit(element.bytes, element.key_length)
            })
        })
    }
}

/// Only advice: the read itself reports errors.
#[cfg(target_os = "linux")]
fn will_need(file: &File, offset: u64, length: u64) {
    use rustix::fs::{Advice, fadvise};
    _ = fadvise(file, offset, std::num::NonZero::new(length), Advice::WillNeed);
}

/// The plugin also runs on macOS, which has no `posix_fadvise`.
#[cfg(not(target_os = "linux"))]
fn will_need(_: &File, _: u64, _: u64) {}

/// An element of a leaf page.
#[derive(Clone, Copy)]
struct Element<'a> {
    is_bucket: bool,
    /// The key, followed by the value.
    bytes: &'a [u8],
    key_length: usize,
}

impl<'a> Element<'a> {
    fn key(self) -> &'a [u8] {
        &self.bytes[..self.key_length]
    }

    fn value(self) -> &'a [u8] {
        &self.bytes[self.key_length..]
    }
}

type Visitor<'v, 'd, E> = &'v mut dyn FnMut(&mut Walk<'d>, Element<'_>) -> Result<(), E>;

/// One traversal of a database.
struct Walk<'d> {
    database: &'d Database,
    visited: Vec<bool>,
    depth: usize,
}

impl<'d> Walk<'d> {
    /// Refuses a truncated file. The file's length then bounds every allocation.
    fn new(database: &'d Database) -> Result<Self> {
        let (length, pages) = (database.length, database.meta.pages);
        if database.size() > length {
            return Err(BoltError::Corrupt(format!(
                "its {length} bytes are too few for {pages} pages"
            )));
        }
        Ok(Self {
            database,
            visited: vec![false; pages as usize],
            depth: 0,
        })
    }

    fn load(&mut self, header: &[u8]) -> Result<Bucket> {
        let mut bucket = Bucket {
            sequence: u64_at(header, 8)?,
            ..Bucket::default()
        };
        self.bucket::<BoltError>(header, &mut |walk, element| {
            let item = if element.is_bucket {
                Item::Bucket(walk.load(element.value())?)
            } else {
                Item::Value(element.value().to_vec())
            };
            bucket.items.insert(element.key().to_vec(), item);
            Ok(())
        })?;
        Ok(bucket)
    }

    /// Visits the elements of the bucket whose value is `header`.
    fn bucket<E: From<BoltError>>(&mut self, header: &[u8], visit: Visitor<'_, 'd, E>) -> Result<(), E> {
        let mut page = Vec::new();
        let root = match u64_at(header, 0)? {
            0 => header.get(HEADER..).ok_or_else(out_of_bounds)?,
            root => self.read(root, &mut page)?,
        };
        self.page(root, &mut Vec::new(), visit)
    }

    /// Visits the elements in and below `page`. `last` is the key that was visited last.
    fn page<E: From<BoltError>>(
        &mut self,
        page: &[u8],
        last: &mut Vec<u8>,
        visit: Visitor<'_, 'd, E>,
    ) -> Result<(), E> {
        if self.depth == MAX_DEPTH {
            return Err(BoltError::corrupt("its pages are nested too deeply").into());
        }
        self.depth += 1;
        let count = usize::from(u16_at(page, 10)?);
        let elements = (1..=count).map(|index| index * HEADER);
        match u16_at(page, 8)? {
            BRANCH if count > 0 => {
                let children: Vec<_> = elements.map(|at| u64_at(page, at + 8)).collect::<Result<_>>()?;
                self.database.prefetch(&children);
                let mut buffer = Vec::new();
                for id in children {
                    let child = self.read(id, &mut buffer)?;
                    self.page(child, last, visit)?;
                }
            }
            LEAF => {
                let mut used = (count + 1) * HEADER;
                for at in elements {
                    let element = element(page, at, &mut used)?;
                    if element.key() <= last.as_slice() {
                        return Err(BoltError::corrupt("the keys of a bucket are out of order").into());
                    }
                    element.key().clone_into(last);
                    visit(self, element)?;
                }
            }
            _ => return Err(BoltError::corrupt("a page is neither a branch nor a leaf").into()),
        }
        self.depth -= 1;
        Ok(())
    }

    /// Reads a page with its overflow pages into `buffer`.
    fn read<'b>(&mut self, id: u64, buffer: &'b mut Vec<u8>) -> Result<&'b [u8]> {
        let Database { file, meta, .. } = self.database;
        let size = meta.page_size as usize;
        self.claim(id)?;
        let offset = id * u64::from(meta.page_size);
        buffer.resize(size, 0);
        file.read_exact_at(buffer, offset)?;
        if u64_at(buffer, 0)? != id {
            return Err(BoltError::Corrupt(format!("page {id} has another ID")));
        }
        let overflow = u32_at(buffer, 12)?;
        (1..=overflow).try_for_each(|page| self.claim(id + u64::from(page)))?;
        buffer.resize(size * (1 + overflow as usize), 0);
        file.read_exact_at(&mut buffer[size..], offset + u64::from(meta.page_size))?;
        Ok(buffer)
    }

    fn claim(&mut self, id: u64) -> Result<()> {
        match usize::try_from(id).ok().and_then(|id| self.visited.get_mut(id)) {
            Some(visited) if id >= 2 && !*visited => {
                *visited = true;
                Ok(())
            }
            _ => Err(BoltError::Corrupt(format!("page {id} is out of range or used twice"))),
        }
    }
}

/// The leaf element at offset `at`. Its data must not begin before `used`, which is moved to the end of that data.
fn element<'a>(page: &'a [u8], at: usize, used: &mut usize) -> Result<Element<'a>> {
    let length = |field: usize| u32_at(page, at + field).map(|length| length as usize);
    let (start, key_length) = (at.saturating_add(length(4)?), length(8)?);
    let end = start.saturating_add(key_length).saturating_add(length(12)?);
    let bytes = page.get(start..end).filter(|_| start >= *used);
    *used = end;
    Ok(Element {
        is_bucket: u32_at(page, at)? & BUCKET != 0,
        bytes: bytes.ok_or_else(out_of_bounds)?,
        key_length,
    })
}
