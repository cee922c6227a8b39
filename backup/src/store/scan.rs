//! Lists the segments of a timeline, page by page.
//!
//! A bucket answers with 1,000 names at a time, in order, and can begin after any name. A segment's name begins with its first
//! revision, so a long timeline is listed in several ranges of revisions at once, and its end is found by bisection.

use std::collections::VecDeque;

use futures::future::{ready, try_join_all};
use futures::stream::BoxStream;
use futures::{StreamExt as _, TryStreamExt as _};
use object_store::ObjectStore as _;
use object_store::path::Path;

use super::{SEGMENTS, SnapshotStore, directory, refusal};
use crate::catalog::Landmarks;
use crate::error::BackupError;
use crate::formats::segment::{FORMAT, SegmentName, TimelineId, newer_format};

/// The names of a page: as many as one request lists.
pub(super) const PAGE: usize = if cfg!(test) { 10 } else { 1000 };
/// The pages that are listed in sequence before the rest is divided.
const UNDIVIDED: usize = 12;
/// The most ranges that are listed at a time, and the pages of each.
const RANGES: usize = 8;
const RANGE_PAGES: usize = 8;
const UNLISTED: &str = "cannot list the segments";

/// Consecutive objects of a timeline.
#[derive(Debug, Clone, Default)]
pub(super) struct Page {
    /// The file name of the last one.
    pub(super) last: String,
    /// Sorted.
    pub(super) segments: Vec<SegmentName>,
    pub(super) truncated: Vec<SegmentName>,
}

/// The file names after one, and up to another. The default is all of them.
#[derive(Debug, Clone, Default)]
pub(super) struct Range {
    pub(super) after: String,
    pub(super) upto: Option<String>,
}

/// Why the listing of a range has stopped.
enum Stop {
    /// The range has ended, and the timeline had reached its end before.
    Bound,
    /// The timeline has ended.
    End,
    /// There may be more in the `rest`. The pages so far had `width` revisions each.
    Limit { rest: Range, width: i64 },
}

/// The folder of a timeline.
#[derive(Clone, Copy)]
pub(super) struct TimelineFolder<'a> {
    pub(super) store: &'a SnapshotStore,
    pub(super) cluster: &'a str,
    pub(super) id: TimelineId,
}

impl SnapshotStore {
    /// The timelines of a cluster, the oldest first.
    ///
    /// # Errors
    /// The store refuses, or has a segment of a newer format outside of them.
    pub(super) async fn timelines<'a>(&'a self, cluster: &'a str) -> Result<Vec<TimelineFolder<'a>>, BackupError> {
        let folder = Path::from(format!("{cluster}/{SEGMENTS}"));
        let listed = self.objects.list_with_delimiter(Some(&folder)).await;
        let listed = listed.map_err(refusal(UNLISTED))?;
        let (store, mut timelines) = (self, vec![]);
        listed
            .objects
            .iter()
            .try_for_each(|it| check_format(it.location.as_ref()))?;
        for folder in listed.common_prefixes {
            if let Some(id) = folder.filename().and_then(|name| name.parse().ok()) {
                timelines.push(TimelineFolder { store, cluster, id });
            } else {
                let others = self.objects.list(Some(&folder)).map_err(refusal(UNLISTED));
                others
                    .try_for_each(|it| ready(check_format(it.location.as_ref())))
                    .await?;
            }
        }
        timelines.sort_by_key(|timeline| timeline.id);
        Ok(timelines)
    }
}

/// Refuses a file that is no segment of this release, if it is one of a later release.
fn check_format(path: &str) -> Result<(), BackupError> {
    tracing::debug!("ignoring {path}, which is not a segment");
    let newer = SegmentName::format_of(path).filter(|format| *format > FORMAT);
    newer.map_or(Ok(()), |format| Err(newer_format(&path, format)))
}

impl TimelineFolder<'_> {
    /// Lists a range: as an outline with `landmarks`, and otherwise with all names. No page is empty.
    ///
    /// # Errors
    /// The store refuses, or has a segment of a newer format.
    pub(super) async fn scan(self, range: Range, landmarks: Option<&Landmarks>) -> Result<Vec<Page>, BackupError> {
        // Each range would walk the whole directory.
        let mut limit = self.store.folder.as_ref().map_or(UNDIVIDED, |_| usize::MAX);
        let (mut ranges, mut pages) = (VecDeque::from([range]), vec![]);
        while !ranges.is_empty() {
            let wave = ranges.drain(..ranges.len().min(RANGES));
            let reads = try_join_all(wave.map(|range| self.read(range, limit, landmarks))).await?;
            let mut unfinished = VecDeque::new();
            for (read, stop) in reads {
                pages.extend(read);
                match stop {
                    Stop::Bound => {}
                    Stop::Limit { rest, width } => unfinished.extend(rest.divide(width)),
                    // A later range may show a segment that was written since, without the one before it.
                    Stop::End => {
                        ranges.clear();
                        break;
                    }
                }
            }
            unfinished.append(&mut ranges);
            (ranges, limit) = (unfinished, RANGE_PAGES);
        }
        pages.sort_by(|one, other| one.last.cmp(&other.last));
        Ok(pages)
    }

    /// A range to the end of the timeline, with at least a page of names if there are as many, and usually few more.
    ///
    /// # Errors
    /// As for [`Self::scan`].
    pub(super) async fn ending(self) -> Result<Range, BackupError> {
        if let Some(directory) = self.store.file(&self.path()) {
            let names = directory::last_names(&directory, PAGE + 1).await;
            let mut names = names.map_err(refusal(UNLISTED))?;
            let after = (names.len() > PAGE).then(|| names.pop_first()).flatten();
            return Ok(Range::from(after.unwrap_or_default()));
        }
        let (mut found, mut probe) = (Range::default(), Range::default());
        // A full page ends at the revision `reached`, and none begins at `beyond`.
        let (mut reached, mut beyond, mut page_width, mut step) = (0, None, 0, 0_i64);
        loop {
            if let (_, Stop::Limit { rest, width }) = self.read(probe.clone(), 1, None).await? {
                (found, reached, page_width) = (probe, revision_of(&rest.after), width);
                step = step.saturating_mul(4).max(width);
            } else {
                beyond = Some(revision_of(&probe.after));
            }
            let next = match beyond {
                None if reached < i64::MAX => reached.saturating_add(step),
                Some(beyond) if (beyond - reached) / 2 > page_width => reached.midpoint(beyond),
                _ => return Ok(found),
            };
            probe = Range::from(before(next));
        }
    }

    fn path(self) -> Path {
        Path::from(format!("{}/{SEGMENTS}/{}", self.cluster, self.id))
    }

    /// The names and sizes of the files from the start of a range on.
    fn files(self, range: &Range) -> BoxStream<'static, object_store::Result<(String, u64)>> {
        let (folder, objects) = (self.path(), &self.store.objects);
        if let Some(directory) = self.store.file(&folder) {
            return directory::files(directory, range.after.clone(), range.upto.clone());
        }
        let listed = match range.after.as_str() {
            "" => objects.list(Some(&folder)),
            after => objects.list_with_offset(Some(&folder), &Path::from(format!("{folder}/{after}"))),
        };
        let prefix = format!("{folder}/");
        let below = move |path: Path| path.as_ref().strip_prefix(&prefix).unwrap_or_default().to_owned();
        listed.map_ok(move |it| (below(it.location), it.size)).boxed()
    }

    /// Lists a range in sequence, up to `limit` pages.
    ///
    /// Some stores list in no order (S3 Express), or ignore where to begin. Their listing is read to its end and makes
    /// one page, so that it is never divided.
    async fn read(
        self,
        range: Range,
        limit: usize,
        marks: Option<&Landmarks>,
    ) -> Result<(Vec<Page>, Stop), BackupError> {
        let (mut files, mut pages, mut page) = (self.files(&range), vec![], Page::default());
        let (mut previous, mut first, mut is_ordered) = (range.after.clone(), None, true);
        let stop = loop {
            let Some((file, size)) = files.try_next().await.map_err(refusal(UNLISTED))? else {
                break Stop::End;
            };
            let Some(name) = SegmentName::parse(self.id, &file) else {
                check_format(&format!("{}/{file}", self.path()))?;
                continue;
            };
            is_ordered &= file > previous;
            if file > range.after && range.upto.as_ref().is_none_or(|upto| file <= *upto) {
                page.push(name, &file, size);
            }
            let first = *first.get_or_insert(name.after);
            if is_ordered && range.upto.as_ref().is_some_and(|upto| file >= *upto) {
                break Stop::Bound;
            }
            previous = file;
            if is_ordered && page.len() == PAGE {
                pages.push(std::mem::take(&mut page).finish(marks));
                if pages.len() == limit {
                    let width = ((name.after - first) / limit as i64).max(1);
                    let rest = Range {
                        after: previous,
                        ..range
                    };
                    break Stop::Limit { rest, width };
                }
            }
        };
        pages.extend((page.len() > 0).then(|| page.finish(marks)));
        Ok((pages, if is_ordered { stop } else { Stop::Bound }))
    }
}

impl Page {
    fn len(&self) -> usize {
        self.segments.len() + self.truncated.len()
    }

    fn push(&mut self, name: SegmentName, file: &str, size: u64) {
        if name.size == size {
            self.segments.push(name)
        } else {
            self.truncated.push(name)
        }
        if file > self.last.as_str() {
            file.clone_into(&mut self.last);
        }
    }

    fn finish(mut self, landmarks: Option<&Landmarks>) -> Self {
        self.segments.sort_unstable();
        if let Some(landmarks) = landmarks {
            self.segments = landmarks.outline(self.segments);
        }
        self
    }
}

impl From<String> for Range {
    /// All names after this one.
    fn from(after: String) -> Self {
        Self { after, upto: None }
    }
}

impl Range {
    /// Divides it into ranges that end within their last page, if pages keep their `width`. The last range has the remainder.
    fn divide(mut self, width: i64) -> Vec<Self> {
        let step = width.saturating_mul(2 * RANGE_PAGES as i64 - 1) / 2;
        let mut ranges = vec![];
        while ranges.len() + 1 < RANGES {
            let upto = before(revision_of(&self.after).saturating_add(step));
            if upto <= self.after || self.upto.as_ref().is_some_and(|end| upto >= *end) {
                break;
            }
            let after = std::mem::replace(&mut self.after, upto.clone());
            ranges.push(Self {
                after,
                upto: Some(upto),
            });
        }
        ranges.push(self);
        ranges
    }
}

/// A name that sorts just before the segments that begin with this revision.
fn before(revision: i64) -> String {
    format!("{revision:019}")
}

/// The revision with which a name begins.
fn revision_of(name: &str) -> i64 {
    name.get(..19).and_then(|it| it.parse().ok()).unwrap_or(0)
}
