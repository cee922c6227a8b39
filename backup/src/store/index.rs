//! The archiver's outline of a store, which it keeps in memory and up to date with a fixed number of requests.
//!
//! Each refresh lists the snapshots, the windows, the timelines, and both ends of each timeline. Segments never change, so
//! the pages in between are listed again only in turn. The index is a cache: a restore never reads it, and pruning lists again
//! what it deletes and the segments that vouch for the base it moves on to.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::jiff::Timestamp;
use muster_api::protocol::backup_result::SavedSnapshot;

use super::SnapshotStore;
use super::entries::KnownEntries;
use super::scan::{Page, Range, TimelineFolder};
use crate::catalog::{History, Landmarks, Promise, Pruner};
use crate::error::BackupError;
use crate::formats::segment::{SegmentName, TimelineId};

/// The most timelines that are listed at a time.
const AT_A_TIME: usize = 8;
/// The last pages of a timeline that each refresh lists. A second archiver writes a little before the end.
const TAIL: usize = 2;
/// The last pages of the archiver's own timeline that each audit lists: more than a day of the default interval.
const RECENT: usize = 10;
/// The other pages that each audit lists, in turn.
const IN_TURN: usize = 2;
/// In place of the refresh that listed a page: the page must be listed again.
const DUE: u64 = 0;

/// What a store has of one cluster.
#[derive(Debug, Default)]
pub(crate) struct Index {
    cluster: String,
    entries: KnownEntries,
    promises: Vec<Promise>,
    timelines: BTreeMap<TimelineId, Pages>,
    /// The number of the last refresh.
    refresh: u64,
}

/// The pages of a timeline, each with the refresh that listed it. A page has the names after the last of the page before.
#[derive(Debug, Default)]
struct Pages(Vec<(Page, u64)>);

/// What pruning deletes next.
#[derive(Debug)]
pub(super) enum Deletion {
    Segments(Vec<SegmentName>),
    /// No expired segment is left.
    Bases(Vec<SavedSnapshot>),
}

impl Index {
    /// An index that has not listed anything yet.
    pub(crate) fn new(cluster: &str) -> Self {
        Self {
            cluster: cluster.to_owned(),
            ..Self::default()
        }
    }

    /// Brings the index up to date, and returns the outline. It may be cancelled at any point.
    ///
    /// # Errors
    /// The store refuses, or has a segment of a newer format.
    pub(crate) async fn refresh(&mut self, store: &SnapshotStore) -> Result<History, BackupError> {
        let entries = store.entries_again(Some(&self.cluster), &self.entries).await?;
        let new = entries.iter().filter(|(key, it)| self.entries.get(*key) != Some(it));
        let new = Landmarks::of(new.map(|(_, (_, snapshot))| snapshot));
        for (page, listed) in self.timelines.values_mut().flat_map(|pages| &mut pages.0) {
            if new.affect(&page.segments) {
                *listed = DUE;
            }
        }
        (self.entries, self.refresh) = (entries, self.refresh + 1);
        let (promises, folders) = futures::try_join!(store.promises(&self.cluster), store.timelines(&self.cluster))?;
        self.promises = promises;
        let folders: BTreeMap<_, _> = folders.into_iter().map(|it| (it.id, it)).collect();
        self.timelines.retain(|id, _| folders.contains_key(id));
        folders.keys().for_each(|id| _ = self.timelines.entry(*id).or_default());
        let landmarks = Landmarks::of(self.entries.values().map(|(_, snapshot)| snapshot));
        let refresh = self.refresh;
        let timelines = futures::stream::iter(self.timelines.values_mut().zip(folders.into_values()));
        let updates = timelines.map(|(pages, folder)| pages.update(folder, &landmarks, refresh));
        updates.buffer_unordered(AT_A_TIME).try_collect::<()>().await?;
        Ok(self.outline())
    }

    /// The outline as of the last refresh.
    pub(super) fn outline(&self) -> History {
        self.history(self.timelines.values().flat_map(Pages::iter))
    }

    /// Has the next refresh check that segments are still there: the recent ones of this timeline, and a few others.
    pub(crate) fn audit(&mut self, own: Option<TimelineId>) {
        if let Some(pages) = own.and_then(|id| self.timelines.get_mut(&id)) {
            pages.0.iter_mut().rev().take(RECENT).for_each(|it| it.1 = DUE);
        }
        for _ in 0..IN_TURN {
            let listed = self.timelines.values_mut().flat_map(|pages| &mut pages.0);
            if let Some(oldest) = listed.filter(|it| it.1 != DUE).min_by_key(|it| it.1) {
                oldest.1 = DUE;
            }
        }
    }

    /// Selects the expired segments of one page, by their real names.
    ///
    /// # Errors
    /// As for [`Self::refresh`].
    pub(super) async fn next_deletion(
        &mut self,
        store: &SnapshotStore,
        pruner: Pruner<'_>,
        now: Timestamp,
    ) -> Result<Deletion, BackupError> {
        let expired = self.refresh(store).await?.expired(pruner, now);
        let Some((id, _, last)) = self.locate(&expired.segments) else {
            return Ok(Deletion::Bases(expired.bases));
        };
        // The segments around the base that replaces them show that it is one.
        self.mark(id, last, 3);
        let expired = self.refresh(store).await?.expired(pruner, now);
        let Some((id, first, _)) = self.locate(&expired.segments).filter(|it| it.0 == id) else {
            return Ok(Deletion::Segments(vec![]));
        };
        self.mark(id, first, 1);
        let (cluster, pages) = (self.cluster.as_str(), &self.timelines[&id]);
        let real = TimelineFolder { store, cluster, id };
        let real = real.scan(pages.range(first, first), None).await?;
        let before = self.timelines.range(..id).flat_map(|it| it.1.iter());
        let after = self.timelines.range(id..).flat_map(|it| it.1.iter()).skip(first + 1);
        let history = self.history(before.chain(pages.iter().take(first)).chain(&real).chain(after));
        let real: BTreeSet<_> = real.iter().flat_map(names).collect();
        let mut expired = history.expired(pruner, now).segments;
        expired.retain(|name| real.contains(name));
        Ok(Deletion::Segments(expired))
    }

    /// The timeline of the first of these names, and its first and its last page with any of them.
    fn locate(&self, wanted: &[SegmentName]) -> Option<(TimelineId, usize, usize)> {
        let (id, wanted) = (wanted.first()?.timeline, BTreeSet::from_iter(wanted));
        let has = |it: &(Page, u64)| names(&it.0).any(|name| wanted.contains(name));
        let pages = &self.timelines.get(&id)?.0;
        Some((id, pages.iter().position(has)?, pages.iter().rposition(has)?))
    }

    /// Has the next refresh list `count` pages from the `first` on.
    fn mark(&mut self, id: TimelineId, first: usize, count: usize) {
        let pages = self.timelines.get_mut(&id).into_iter().flat_map(|pages| &mut pages.0);
        pages.skip(first).take(count).for_each(|it| it.1 = DUE);
    }

    fn history<'a>(&self, pages: impl Iterator<Item = &'a Page>) -> History {
        let mut history = History {
            cluster: self.cluster.clone(),
            snapshots: self.entries.values().map(|(_, snapshot)| snapshot.clone()).collect(),
            promises: self.promises.clone(),
            ..History::default()
        };
        for page in pages {
            history.segments.extend(&page.segments);
            history.truncated.extend(&page.truncated);
        }
        history
    }
}

fn names(page: &Page) -> impl Iterator<Item = &SegmentName> {
    page.segments.iter().chain(&page.truncated)
}

impl Pages {
    fn iter(&self) -> impl Iterator<Item = &Page> {
        self.0.iter().map(|(page, _)| page)
    }

    /// The names of these pages. The last page of a timeline has no end.
    fn range(&self, first: usize, last: usize) -> Range {
        let end = |at: usize| self.0[at].0.last.clone();
        Range {
            after: first.checked_sub(1).map(end).unwrap_or_default(),
            upto: (last + 1 < self.0.len()).then(|| end(last)),
        }
    }

    /// The first and the last of the next consecutive pages to list. If a page at either end turns out empty, its neighbour follows.
    fn next_due(&self, refresh: u64) -> Option<(usize, usize)> {
        let count = self.0.len();
        let is_due = |at: &usize| match self.0[*at].1 {
            DUE => true,
            listed => listed < refresh && (*at == 0 || at + TAIL >= count),
        };
        let first = (0..count).find(is_due)?;
        Some((first, (first..count).take_while(is_due).last()?))
    }

    async fn update(&mut self, folder: TimelineFolder<'_>, marks: &Landmarks, refresh: u64) -> Result<(), BackupError> {
        let listed = |pages: Vec<Page>| pages.into_iter().map(move |page| (page, refresh));
        if self.0.is_empty() {
            self.0.extend(listed(folder.scan(Range::default(), Some(marks)).await?));
        }
        while let Some((first, last)) = self.next_due(refresh) {
            let pages = folder.scan(self.range(first, last), Some(marks)).await?;
            self.0.splice(first..=last, listed(pages));
        }
        Ok(())
    }
}
