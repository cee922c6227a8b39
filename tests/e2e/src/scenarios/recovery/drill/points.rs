//! The points in a drill's continuous backup that a restore or a rollback can ask for.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};

use super::moves::Form;

/// A revision that is in the store, with a later one of its timeline.
#[derive(Debug, Clone)]
pub(super) struct Point {
    pub(super) cluster_id: String,
    pub(super) timeline: String,
    pub(super) revision: i64,
    /// A time at which it was the latest.
    pub(super) time: Timestamp,
    /// The last revision of its step.
    pub(super) end: i64,
}

/// One point for each step that wrote, in order.
#[derive(Debug, Default)]
pub(super) struct Points(Vec<Point>);

/// A point as it is asked for, and what that must give.
#[derive(Debug)]
pub(super) struct Target {
    /// The value of `restore.until`.
    pub(super) until: Value,
    /// The value of `--to`.
    pub(super) text: String,
    /// For a restore. A time needs none, because one cluster serves at a time. Revisions repeat after a cluster has started empty.
    pub(super) timeline: Option<String>,
    pub(super) cluster_id: String,
    pub(super) revision: i64,
    /// The last revision that is right too. A timeline may have grown while its twin from the other schedule got the points.
    latest: i64,
}

impl Points {
    pub(super) fn push(&mut self, point: Point) {
        self.0.push(point);
    }

    /// The last revision of a cluster in the store.
    pub(super) fn end_of(&self, cluster_id: &str) -> Option<i64> {
        let last = self.0.iter().rfind(|point| point.cluster_id == cluster_id);
        last.map(|point| point.end)
    }

    /// The number that chooses the newest point of all.
    pub(super) fn newest(&self) -> usize {
        self.0.len().saturating_sub(1)
    }

    /// Chooses among the points of one cluster, or of all, by any number.
    pub(super) fn choose(&self, of: Option<&str>, number: usize, form: Form) -> Result<Target> {
        let is_candidate = |point: &&Point| of.is_none_or(|id| point.cluster_id == id);
        let candidates: Vec<_> = self.0.iter().filter(is_candidate).collect();
        let index = number.checked_rem(candidates.len()).context("nothing was written")?;
        let point = candidates[index].clone();
        let last = self.0.iter().rfind(|other| other.timeline == point.timeline);
        let end = last.unwrap_or(&point).end;
        let (until, text, revision) = match form {
            Form::Revision => (
                json!({ "revision": point.revision }),
                point.revision.to_string(),
                point.revision,
            ),
            Form::Time => (
                json!({ "time": point.time.to_string() }),
                point.time.to_string(),
                point.revision,
            ),
            Form::End => (json!({ "end": true }), "end".to_owned(), end),
        };
        let latest = self.end_of(&point.cluster_id).filter(|_| form == Form::End);
        Ok(Target {
            latest: latest.unwrap_or(revision),
            until,
            text,
            timeline: (form != Form::Time).then_some(point.timeline),
            cluster_id: point.cluster_id,
            revision,
        })
    }
}

impl Target {
    /// Checks `status.restoredFrom`, from which the ledger takes the keys to expect.
    pub(super) fn is_reached(&self, source: &Value) -> Result<()> {
        let revision = source["revision"].as_i64().unwrap_or_default();
        ensure!(
            source["clusterID"] == self.cluster_id.as_str() && (self.revision..=self.latest).contains(&revision),
            "{self:?} gave {source}"
        );
        Ok(())
    }
}
