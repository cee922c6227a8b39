//! Changes small buckets of a large file without copying it.

use std::fs::File;
use std::io::{Seek as _, SeekFrom};

use crate::{BoltError, Buckets, Database, Pages, Result};

/// Replaces or adds top-level buckets, and drops whatever follows the database, such as a snapshot's hash. The new pages
/// are appended, and bbolt finds the old ones free. This is not crash-safe, so `file` must be a temporary one.
pub fn amend(mut file: &File, buckets: &Buckets) -> Result<()> {
    let database = Database::of_file(file.try_clone()?)?;
    let (mut headers, page_size, size) = (database.headers()?, database.page_size(), database.size());
    file.set_len(size).map_err(BoltError::Write)?;
    file.seek(SeekFrom::End(0)).map_err(BoltError::Write)?;
    let mut pages = Pages::new(&mut file, page_size, size / u64::from(page_size));
    for (name, bucket) in buckets {
        headers.insert(name.clone(), pages.bucket(bucket)?);
    }
    let layout = pages.root(&headers)?;
    file.rewind().map_err(BoltError::Write)?;
    let mut pages = Pages::new(&mut file, page_size, 0);
    pages.meta(layout)?;
    pages.meta(layout)
}
