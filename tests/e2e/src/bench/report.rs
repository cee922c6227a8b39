//! The figures, as a table and as JSON.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write as _};

use anyhow::{Context as _, Result};
use muster_test_support::meter::Cost;
use serde_json::{Value, json};

use super::chart::{Row, draw};
use super::rest::Rest;
use super::steps::{CHART, REPLACE, REPLACE_WATCHED};

/// The subject of a measurement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub(crate) enum Subject {
    /// The plain StatefulSet.
    Floor,
    /// The same with Muster.
    Muster,
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Floor => "floor",
            Self::Muster => "Muster",
        })
    }
}

/// The steps, in the order of the table, each with the floor it is held against.
const STEPS: [(&str, Option<&str>); 15] = [
    ("create 1", Some("create 1")),
    ("create 3", Some("create 3")),
    (CHART, Some("create 3")),
    ("1→3", Some("create 3")),
    ("3→5", Some("create 3")),
    ("3→5, right after", Some("create 3")),
    ("1→5", Some("create 5")),
    ("1→5, old volumes", Some("create 5")),
    ("5→3", None),
    ("5→3, right after", None),
    ("5→3, pods gone", None),
    ("3→1", None),
    ("3→1, pods gone", None),
    (REPLACE, Some(REPLACE)),
    (REPLACE_WATCHED, Some(REPLACE_WATCHED)),
];

/// The steps in the chart, with their labels.
const CHARTED: [(&str, &str); 10] = [
    ("create 1", "Create 1 member"),
    ("create 3", "Create 3 members"),
    (CHART, "Create 3 members with the etcd chart"),
    ("1→3", "Scale from 1 to 3"),
    ("3→5", "Scale from 3 to 5"),
    ("1→5", "Scale from 1 to 5"),
    ("5→3", "Scale from 5 to 3"),
    ("3→1", "Scale from 3 to 1"),
    (REPLACE, "Replace a follower's pod"),
    (REPLACE_WATCHED, "Replace a follower's pod that has a watch"),
];

type Key = (Subject, String, String, String);

/// Everything that was measured.
#[derive(Default)]
pub(super) struct Results {
    times: BTreeMap<Key, Vec<f64>>,
    rests: BTreeMap<String, Rest>,
    gaps: BTreeMap<String, u128>,
}

impl Results {
    /// Adds the seconds of one step.
    pub(super) fn add(&mut self, subject: Subject, dns: &str, etcd: &str, step: &str, seconds: f64) {
        self.times
            .entry((subject, dns.to_owned(), etcd.to_owned(), step.to_owned()))
            .or_default()
            .push(seconds);
    }

    /// Adds the cost of an idle cluster.
    pub(super) fn add_rest(&mut self, etcd: &str, rest: Rest) {
        self.rests.insert(etcd.to_owned(), rest);
    }

    /// Adds the longest write gap, in milliseconds.
    pub(super) fn add_gap(&mut self, etcd: &str, milliseconds: u128) {
        self.gaps.insert(etcd.to_owned(), milliseconds);
    }

    fn median(&self, subject: Subject, dns: &str, etcd: &str, step: &str) -> Option<f64> {
        median(
            self.times
                .get(&(subject, dns.to_owned(), etcd.to_owned(), step.to_owned()))?,
        )
    }

    /// The results as tables for people.
    pub(super) fn table(&self) -> String {
        let mut text = String::from(
            "Seconds: the median, and the least and the most. Each step begins at a cluster that has been at rest for 6 s, unless it is right after another. The plain StatefulSet has the same pods, without TLS.\n",
        );
        for (etcd, dns) in self.columns() {
            let _ = writeln!(
                text,
                "\n| etcd {etcd}, {dns} DNS | seconds | plain StatefulSet |\n|---|--:|--:|"
            );
            for (step, held_against) in STEPS {
                let _ = writeln!(
                    text,
                    "| {step} | {} | {} |",
                    self.seconds(Subject::Muster, dns, etcd, step),
                    held_against.map_or_else(none, |floor| self.beside(dns, etcd, step, floor)),
                );
            }
        }
        for (etcd, rest) in &self.rests {
            let _ = write!(text, "\n{}", rest_lines(etcd, rest));
        }
        for (etcd, gap) in &self.gaps {
            let _ = writeln!(
                text,
                "- etcd {etcd}: longest gap between acknowledged writes during 1→3→5→3→1: {gap} ms"
            );
        }
        text
    }

    /// The chart of the performance page, for the oldest etcd version that was measured.
    pub(super) fn chart(&self) -> Result<String> {
        let column = self.columns().into_iter().find(|(_, dns)| *dns == "modern");
        let (etcd, dns) = column.context("nothing was measured with the default DNS")?;
        let rows = CHARTED.iter().filter_map(|(step, label)| {
            let floor = STEPS.iter().find(|(name, _)| name == step)?.1;
            Some(Row {
                label,
                muster: self.median(Subject::Muster, dns, etcd, step)?,
                floor: floor.and_then(|floor| self.median(Subject::Floor, dns, etcd, floor)),
            })
        });
        let title = format!("Seconds for each step, with etcd {}", etcd.trim_start_matches('v'));
        Ok(draw(&title, &Vec::from_iter(rows)))
    }

    fn columns(&self) -> BTreeSet<(&str, &str)> {
        let keys = self.times.keys();
        keys.map(|(_, dns, etcd, _)| (etcd.as_str(), dns.as_str())).collect()
    }

    /// The median, and the least and the most.
    fn seconds(&self, subject: Subject, dns: &str, etcd: &str, step: &str) -> String {
        let key = (subject, dns.to_owned(), etcd.to_owned(), step.to_owned());
        let times = self.times.get(&key).map(Vec::as_slice).unwrap_or_default();
        let Some(median) = median(times) else { return none() };
        let least = times.iter().copied().fold(f64::INFINITY, f64::min);
        let most = times.iter().copied().fold(0.0, f64::max);
        format!("{median:.1} ({least:.1}–{most:.1})")
    }

    /// The floor's median, and how many times as long a step took.
    fn beside(&self, dns: &str, etcd: &str, step: &str, floor: &str) -> String {
        let seconds = self.median(Subject::Muster, dns, etcd, step);
        let floor = self.median(Subject::Floor, dns, etcd, floor);
        let pair = seconds.zip(floor);
        pair.map_or_else(none, |(seconds, floor)| format!("{floor:.1}: {:.2}x", seconds / floor))
    }

    /// The steps of an earlier run, from its JSON.
    pub(super) fn read(json: &Value) -> Result<Self> {
        let mut results = Self::default();
        for step in json["steps"].as_array().context("no steps")? {
            let text = |key: &str| {
                step[key]
                    .as_str()
                    .with_context(|| format!("a step without {key}: {step}"))
            };
            let subjects = [Subject::Floor, Subject::Muster];
            let subject = subjects
                .into_iter()
                .find(|subject| subject.to_string() == step["subject"]);
            let subject = subject.with_context(|| format!("an unknown subject: {step}"))?;
            for seconds in step["seconds"]
                .as_array()
                .into_iter()
                .flatten()
                .filter_map(Value::as_f64)
            {
                results.add(subject, text("dns")?, text("etcd")?, text("step")?, seconds);
            }
        }
        Ok(results)
    }

    /// All results, as JSON for programs.
    pub(super) fn json(&self) -> Value {
        let times = self.times.iter().map(|((subject, dns, etcd, step), seconds)| {
            json!({ "subject": subject.to_string(), "dns": dns, "etcd": etcd, "step": step, "median": median(seconds), "seconds": seconds })
        });
        let rests = self.rests.iter().map(|(etcd, rest)| {
            json!({
                "etcd": etcd, "agents": rest.agents.iter().map(cost).collect::<Vec<_>>(),
                "launchers": rest.launchers.iter().map(cost).collect::<Vec<_>>(), "operator": cost(&rest.operator),
                "agentBytes": rest.programs.0, "launcherBytes": rest.programs.1,
                "agentRequestsPerMinute": rest.agent_requests, "operatorRequestsPerMinute": rest.operator_requests,
                "requests": rest.requests,
            })
        });
        let gaps: BTreeMap<_, _> = self
            .gaps
            .iter()
            .map(|(etcd, gap)| (etcd.clone(), u64::try_from(*gap).unwrap_or(u64::MAX)))
            .collect();
        json!({ "steps": times.collect::<Vec<_>>(), "rest": rests.collect::<Vec<_>>(), "longestWriteGapMs": gaps })
    }
}

fn cost(cost: &Cost) -> Value {
    json!({ "pssMiB": cost.pss_mib, "anonymousMiB": cost.anonymous_mib, "millicores": cost.millicores })
}

fn none() -> String {
    "–".to_owned()
}

fn rest_lines(etcd: &str, rest: &Rest) -> String {
    let largest = |costs: &[Cost]| {
        let most = |value: fn(&Cost) -> f64| costs.iter().map(value).fold(0.0, f64::max);
        let (mib, millicores) = (most(|cost| cost.pss_mib), most(|cost| cost.millicores));
        format!("{mib:.1} MiB PSS and takes {millicores:.1} millicores")
    };
    let megabytes = |bytes: u64| bytes as f64 / 1e6;
    let mut text = format!(
        "- etcd {etcd}, 3 members at rest: an agent has {} (the largest of {}) and {:.1} API requests a minute\n",
        largest(&rest.agents),
        rest.agents.len(),
        rest.agent_requests
    );
    let _ = writeln!(text, "- a launcher has {}", largest(&rest.launchers));
    let _ = writeln!(
        text,
        "- the agent's program has {:.1} MB, and the launcher's, which each pod has a copy of, {:.1} MB",
        megabytes(rest.programs.0),
        megabytes(rest.programs.1)
    );
    let _ = writeln!(
        text,
        "- the operator has {} and {:.1} API requests a minute",
        largest(&[rest.operator]),
        rest.operator_requests
    );
    let all: Vec<_> = rest
        .requests
        .iter()
        .map(|(what, count)| format!("{count}x {what}"))
        .collect();
    let _ = writeln!(
        text,
        "- requests in that time: {}",
        if all.is_empty() {
            "none".to_owned()
        } else {
            all.join(", ")
        }
    );
    text
}

fn median(values: &[f64]) -> Option<f64> {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let middle = sorted.len() / 2;
    match sorted.len() {
        0 => None,
        odd if odd % 2 == 1 => Some(sorted[middle]),
        _ => Some((sorted[middle - 1] + sorted[middle]) / 2.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn results() -> Results {
        let mut results = Results::default();
        for seconds in [5.0, 9.0, 6.0] {
            results.add(Subject::Floor, "modern", "v1", "create 3", seconds);
        }
        results.add(Subject::Muster, "modern", "v1", "create 3", 9.0);
        results
    }

    #[test]
    fn a_step_is_held_against_its_floor() {
        let table = results().table();
        assert!(table.contains("| create 3 | 9.0 (9.0–9.0) | 6.0: 1.50x |"), "{table}");
        assert!(table.contains("| 5→3 | – | – |"), "{table}");
    }

    #[test]
    fn the_chart_is_drawn_from_what_a_run_wrote() {
        let chart = Results::read(&results().json()).unwrap().chart().unwrap();
        for part in [
            ">Create 3 members<",
            ">9.0 s<",
            ">6.0 s<",
            r#"width="370.0""#,
            r#"width="246.7""#,
        ] {
            assert!(chart.contains(part), "{part} is not in {chart}");
        }
        assert!(!chart.contains("Scale from"), "{chart}");
    }
}
