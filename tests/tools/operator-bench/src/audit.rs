//! The operator's requests, from the API server's audit log.

use std::collections::BTreeMap;
use std::fmt;
use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Seek as _, SeekFrom};
use std::path::Path;

use anyhow::Result;
use serde_json::Value;

/// Numbers of requests.
#[derive(Debug, Clone, Default)]
pub(crate) struct Requests {
    /// Those for the Lease, which are not among the others.
    pub(crate) leases: usize,
    by_verb: BTreeMap<String, usize>,
}

impl Requests {
    /// Counts the requests in a log. A watch counts once, when it begins.
    pub(crate) fn read(log: &Path) -> Result<Self> {
        Self::read_from(log, 0)
    }

    /// Counts the requests that are sent while `work` runs.
    pub(crate) async fn during<T>(log: &Path, work: impl Future<Output = Result<T>>) -> Result<(T, Self)> {
        let start = fs::metadata(log)?.len();
        Ok((work.await?, Self::read_from(log, start)?))
    }

    fn read_from(log: &Path, start: u64) -> Result<Self> {
        let (mut requests, mut file) = (Self::default(), File::open(log)?);
        file.seek(SeekFrom::Start(start))?;
        for line in BufReader::new(file).lines() {
            let Ok(entry) = serde_json::from_str::<Value>(&line?) else {
                // The last line may be half written.
                continue;
            };
            let verb = entry["verb"].as_str().unwrap_or("?");
            if verb == "watch" && entry["stage"] != "ResponseStarted" {
                continue;
            }
            if entry["objectRef"]["resource"] == "leases" {
                requests.leases += 1;
            } else {
                *requests.by_verb.entry(verb.to_owned()).or_default() += 1;
            }
        }
        Ok(requests)
    }

    /// The requests that came after `before`.
    pub(crate) fn since(mut self, before: &Self) -> Self {
        self.leases -= before.leases;
        for (verb, count) in &before.by_verb {
            *self.by_verb.entry(verb.clone()).or_default() -= count;
        }
        self.by_verb.retain(|_, count| *count > 0);
        self
    }

    /// The number of requests, without those for the Lease.
    pub(crate) fn total(&self) -> usize {
        self.by_verb.values().sum()
    }
}

impl fmt::Display for Requests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verbs = self.by_verb.iter().map(|(verb, count)| format!("{verb} {count}"));
        let verbs: Vec<_> = verbs.collect();
        f.write_str(if verbs.is_empty() { "none" } else { "" })?;
        f.write_str(&verbs.join(", "))
    }
}
