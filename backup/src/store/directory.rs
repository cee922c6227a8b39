//! Lists a directory of a volume in the order of the names, as a bucket does. A walk has no order, so each one keeps only
//! the names that come next, and memory does not grow with the directory.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use futures::stream::{self, BoxStream};
use futures::{StreamExt as _, TryStreamExt as _};

use super::volume::blocking;

/// The most names that one walk keeps.
const BATCH: usize = if cfg!(test) { 25 } else { 1 << 16 };
/// The most files whose sizes are read at a time.
const SIZES: usize = 1000;

/// The `count` last names in the directory, in order.
pub(super) async fn last_names(directory: &Path, count: usize) -> object_store::Result<BTreeSet<String>> {
    blocking(directory, move |directory| {
        walk(directory, |_| true, count, BTreeSet::pop_first)
    })
    .await
}

/// The names and sizes of the files after the name `after`, in order, and up to `upto`.
///
/// A walk can miss a file that is written meanwhile and still see a later one. Segments are written in order, so the listing
/// ends with the last name of an earlier walk.
pub(super) fn files(
    directory: PathBuf,
    after: String,
    upto: Option<String>,
) -> BoxStream<'static, object_store::Result<(String, u64)>> {
    let walked = directory.clone();
    let batches = stream::try_unfold(Some((after, upto)), move |range| next_batch(walked.clone(), range));
    let chunks = batches.map_ok(|names| stream::iter(names).chunks(SIZES).map(Ok));
    let sized = chunks.try_flatten().and_then(move |names| {
        let directory = directory.clone();
        async move { blocking(&directory, |directory| with_sizes(directory, names)).await }
    });
    sized.map_ok(|files| stream::iter(files).map(Ok)).try_flatten().boxed()
}

/// The names that are left to list: after the first, and up to the second.
type Rest = Option<(String, Option<String>)>;

async fn next_batch(directory: PathBuf, rest: Rest) -> object_store::Result<Option<(BTreeSet<String>, Rest)>> {
    let Some((after, upto)) = rest else { return Ok(None) };
    let upto = match upto {
        Some(upto) => upto,
        None => last_names(&directory, 1).await?.pop_last().unwrap_or_default(),
    };
    let bound = upto.clone();
    let is_wanted = move |name: &str| after.as_str() < name && name <= bound.as_str();
    let names = blocking(&directory, |it| walk(it, is_wanted, BATCH, BTreeSet::pop_last)).await?;
    let last = names.last().filter(|_| names.len() == BATCH).cloned();
    Ok(Some((names, last.map(|last| (last, Some(upto))))))
}

/// The wanted names of segments, of any format. Beyond `count`, `evict` drops one.
fn walk(
    directory: &Path,
    is_wanted: impl Fn(&str) -> bool,
    count: usize,
    evict: fn(&mut BTreeSet<String>) -> Option<String>,
) -> io::Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    for file in unless_gone(std::fs::read_dir(directory))?.into_iter().flatten() {
        let name = file?.file_name().into_string().unwrap_or_default();
        // An unfinished file has a `#`.
        if is_wanted(&name) && name.contains(".seg") && !name.contains('#') {
            names.insert(name);
            if names.len() > count {
                evict(&mut names);
            }
        }
    }
    Ok(names)
}

fn with_sizes(directory: &Path, names: Vec<String>) -> io::Result<Vec<(String, u64)>> {
    let mut files = Vec::new();
    for name in names {
        let file = unless_gone(std::fs::metadata(directory.join(&name)))?;
        files.extend(file.filter(|it| it.is_file()).map(|it| (name, it.len())));
    }
    Ok(files)
}

/// Another archiver may prune meanwhile.
fn unless_gone<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
