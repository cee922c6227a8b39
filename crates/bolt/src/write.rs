//! Writes a bbolt file from sorted records, front to back, with one unfinished page for each level of a tree.
//!
//! The meta pages come first but name the last page. So a database is written twice: first to nowhere, with any records of
//! the right sizes, which gives its [`Layout`].

use std::io::{self, Write};

use crate::{
    BRANCH, BUCKET, BoltError, Bucket, Buckets, HEADER, Headers, Item, LEAF, MAGIC, META, Result, VERSION, checksum,
};

/// The freelist's page if there is none, as etcd writes it. bbolt then finds the free pages itself.
const NO_FREELIST: u64 = u64::MAX;

/// What the meta pages say.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Layout {
    page_size: u32,
    root: u64,
    pages: u64,
}

impl Layout {
    /// The layout to begin the first pass with.
    pub fn unknown(page_size: u32) -> Self {
        Self {
            page_size,
            root: 0,
            pages: 0,
        }
    }

    /// Bytes of the database.
    pub fn size(self) -> u64 {
        self.pages * u64::from(self.page_size)
    }
}

/// The content of a file with these buckets, for a database that fits in memory.
pub fn to_bytes(buckets: &Buckets, page_size: u32) -> Result<Vec<u8>> {
    let write =
        |output: &mut dyn Write, layout| Pages::write_database::<BoltError>(output, layout, buckets, b"", |_| Ok(()));
    let layout = write(&mut io::sink(), Layout::unknown(page_size))?;
    let mut bytes = Vec::new();
    write(&mut bytes, layout)?;
    Ok(bytes)
}

/// The pages of a database that is being written.
pub struct Pages<'a> {
    output: &'a mut dyn Write,
    page_size: usize,
    /// The ID of the next page.
    next: u64,
    zeros: Vec<u8>,
}

impl<'a> Pages<'a> {
    pub(crate) fn new(output: &'a mut dyn Write, page_size: u32, next: u64) -> Self {
        Self {
            output,
            page_size: page_size as usize,
            next,
            zeros: vec![0; page_size as usize],
        }
    }

    /// Writes a database of `buckets`, and returns its true layout. `fill` gives the records of the bucket `streamed`.
    pub fn write_database<E: From<BoltError>>(
        output: &'a mut dyn Write,
        layout: Layout,
        buckets: &Buckets,
        streamed: &[u8],
        mut fill: impl FnMut(&mut Tree<'_, 'a>) -> Result<(), E>,
    ) -> Result<Layout, E> {
        let mut pages = Self::new(output, layout.page_size, 0);
        pages.meta(layout)?;
        pages.meta(layout)?;
        let mut root = Tree::new(&mut pages);
        for (name, bucket) in buckets {
            let mut tree = Tree::new(root.pages);
            if name == streamed {
                fill(&mut tree)?;
            } else {
                tree.copy(bucket)?;
            }
            let page = tree.finish()?;
            root.put_bucket(name, page, bucket.sequence)?;
        }
        Ok(Layout {
            page_size: layout.page_size,
            root: root.finish()?,
            pages: pages.next,
        })
    }

    /// Writes a bucket, and returns its header.
    pub(crate) fn bucket(&mut self, bucket: &Bucket) -> Result<Vec<u8>> {
        let mut tree = Tree::new(self);
        tree.copy(bucket)?;
        Ok([tree.finish()?, bucket.sequence].map(u64::to_le_bytes).concat())
    }

    /// Writes the root bucket as the last pages.
    pub(crate) fn root(mut self, headers: &Headers) -> Result<Layout> {
        let mut root = Tree::new(&mut self);
        for (name, header) in headers {
            root.add(0, name, header, Kind::Bucket)?;
        }
        Ok(Layout {
            root: root.finish()?,
            page_size: narrow(self.page_size)?,
            pages: self.next,
        })
    }

    pub(crate) fn meta(&mut self, layout: Layout) -> Result<()> {
        let mut meta = [MAGIC, VERSION, layout.page_size, 0].map(u32::to_le_bytes).concat();
        // bbolt expects a transaction in the meta page of its parity.
        let transaction = self.next;
        for number in [layout.root, 0, NO_FREELIST, layout.pages, transaction] {
            meta.extend(number.to_le_bytes());
        }
        self.page(META, 0, [&meta, &checksum(&meta).to_le_bytes()]).map(drop)
    }

    /// Writes a page and its overflow pages, and returns its ID.
    fn page(&mut self, flags: u16, count: u16, body: [&[u8]; 2]) -> Result<u64> {
        let (id, length) = (self.next, HEADER + body[0].len() + body[1].len());
        let pages = length.div_ceil(self.page_size);
        let parts: [&[u8]; 7] = [
            &id.to_le_bytes(),
            &flags.to_le_bytes(),
            &count.to_le_bytes(),
            &narrow::<u32>(pages - 1)?.to_le_bytes(),
            body[0],
            body[1],
            &self.zeros[..pages * self.page_size - length],
        ];
        for part in parts {
            self.output.write_all(part).map_err(BoltError::Write)?;
        }
        self.next += pages as u64;
        Ok(id)
    }
}

/// The B+ tree of a bucket that is being written.
pub struct Tree<'p, 'a> {
    pages: &'p mut Pages<'a>,
    /// The unfinished page of each level, beginning with the leaves.
    levels: Vec<Node>,
}

impl<'p, 'a> Tree<'p, 'a> {
    fn new(pages: &'p mut Pages<'a>) -> Self {
        Self {
            pages,
            levels: vec![Node::default()],
        }
    }

    /// Appends a record. Keys must ascend.
    pub fn put(&mut self, key: &[u8], value: &[u8]) -> Result<()> {
        self.add(0, key, value, Kind::Value)
    }

    fn put_bucket(&mut self, name: &[u8], root: u64, sequence: u64) -> Result<()> {
        let header = [root, sequence].map(u64::to_le_bytes);
        self.add(0, name, header.as_flattened(), Kind::Bucket)
    }

    fn copy(&mut self, bucket: &Bucket) -> Result<()> {
        for (key, item) in &bucket.items {
            match item {
                Item::Value(value) => self.put(key, value)?,
                Item::Bucket(nested) => {
                    let header = self.pages.bucket(nested)?;
                    self.add(0, key, &header, Kind::Bucket)?;
                }
            }
        }
        Ok(())
    }

    fn add(&mut self, level: usize, key: &[u8], value: &[u8], kind: Kind) -> Result<()> {
        if level == self.levels.len() {
            self.levels.push(Node::default());
        }
        let node = &mut self.levels[level];
        // bbolt panics when it rebalances below a branch with one child. So a full branch passes its last child on to the next.
        let is_branch = level > 0;
        let fewest = if is_branch { 3 } else { 2 };
        if node.elements.len() >= fewest && node.is_full(key.len() + value.len(), self.pages.page_size) {
            let carried = if is_branch { node.pop() } else { None };
            self.close(level)?;
            if let Some((key, kind)) = carried {
                self.levels[level].push(&key, &[], kind);
            }
        }
        self.levels[level].push(key, value, kind);
        Ok(())
    }

    /// Writes the page of a level, and adds it to the level above.
    fn close(&mut self, level: usize) -> Result<()> {
        let node = &mut self.levels[level];
        let page = node.write(self.pages, level)?;
        let first = node.data[..node.elements.first().map_or(0, |first| first.key_length)].to_vec();
        node.elements.clear();
        node.data.clear();
        self.add(level + 1, &first, &[], Kind::Child(page))
    }

    /// Writes the remaining pages, and returns the root.
    fn finish(mut self) -> Result<u64> {
        let mut level = 0;
        while level + 1 < self.levels.len() {
            self.close(level)?;
            level += 1;
        }
        self.levels[level].write(self.pages, level)
    }
}

/// A page that is not written yet.
#[derive(Default)]
struct Node {
    elements: Vec<Element>,
    /// The keys and values of the elements.
    data: Vec<u8>,
}

struct Element {
    kind: Kind,
    key_length: usize,
    value_length: usize,
}

#[derive(Clone, Copy)]
enum Kind {
    Value,
    Bucket,
    Child(u64),
}

impl Node {
    /// True if `more` bytes belong in the next page. A page that would leave over a quarter unused overflows instead, so that
    /// values of an awkward size do not inflate the database towards its quota.
    fn is_full(&self, more: usize, page_size: usize) -> bool {
        let used = HEADER * (1 + self.elements.len()) + self.data.len();
        let size = used.next_multiple_of(page_size);
        let unused = size - used;
        (HEADER + more > unused && unused <= size / 4) || self.elements.len() + 1 == usize::from(u16::MAX)
    }

    fn push(&mut self, key: &[u8], value: &[u8], kind: Kind) {
        self.elements.push(Element {
            kind,
            key_length: key.len(),
            value_length: value.len(),
        });
        self.data.extend_from_slice(key);
        self.data.extend_from_slice(value);
    }

    /// Removes the last element of a branch.
    fn pop(&mut self) -> Option<(Vec<u8>, Kind)> {
        let last = self.elements.pop()?;
        Some((self.data.split_off(self.data.len() - last.key_length), last.kind))
    }

    fn write(&self, pages: &mut Pages<'_>, level: usize) -> Result<u64> {
        let mut table = Vec::with_capacity(self.elements.len() * HEADER);
        let mut data = self.elements.len() * HEADER;
        for element in &self.elements {
            let offset = narrow::<u32>(data - table.len())?.to_le_bytes();
            let key = narrow::<u32>(element.key_length)?.to_le_bytes();
            let value = narrow::<u32>(element.value_length)?.to_le_bytes();
            match element.kind {
                Kind::Value => table.extend([[0; 4], offset, key, value].as_flattened()),
                Kind::Bucket => table.extend([BUCKET.to_le_bytes(), offset, key, value].as_flattened()),
                Kind::Child(page) => table.extend([&offset[..], &key, &page.to_le_bytes()].into_iter().flatten()),
            }
            data += element.key_length + element.value_length;
        }
        let flags = if level == 0 { LEAF } else { BRANCH };
        pages.page(flags, narrow(self.elements.len())?, [&table, &self.data])
    }
}

fn narrow<T: TryFrom<usize>>(number: usize) -> Result<T> {
    T::try_from(number).map_err(|_| BoltError::Write(io::Error::other("a record is too large for bbolt")))
}
