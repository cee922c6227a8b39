//! Chooses the scenarios of a run, their variants and their order. It needs no cluster.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use clap::ValueEnum;
use clap::builder::PossibleValuesParser;

use crate::ctx::namespace_of;
use crate::scenario::{Scenario, Tier, Tool, Variant};
use crate::scenarios::{self, AREAS};

/// The suffix that runs a scenario without TLS, in place of an etcd version.
const PLAIN: &str = "plain";

/// The scenarios that the command line asks for.
#[derive(Debug, clap::Args)]
pub(crate) struct Selection {
    /// Names of scenarios; NAME@VERSION chooses an etcd version, NAME@plain plain text.
    names: Vec<String>,
    /// The suite, when no scenario is named [default: main, or all with --area].
    #[arg(long)]
    suite: Option<Suite>,
    /// Only the suite's scenarios of these areas, with commas.
    #[arg(long, value_delimiter = ',', conflicts_with = "names")]
    #[arg(value_parser = PossibleValuesParser::new(AREAS.map(|(area, _)| area)))]
    area: Vec<String>,
    /// Leave out this scenario of the suite.
    #[arg(long, conflicts_with = "names")]
    except: Option<String>,
    /// The etcd version: default, newest-3.5, newest-3.6, newest-3.7, pinned (an early 3.5), or a version.
    #[arg(long)]
    etcd: Option<String>,
    /// Use plain text, except in scenarios about TLS.
    #[arg(long)]
    pub(crate) plain: bool,
    /// Only the portable scenarios, each once, for a run from a pod in somebody else's cluster.
    #[arg(long)]
    pub(crate) guest: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Suite {
    /// The main tier: what users do, and what happens to every cluster.
    Main,
    /// The hard tier: faults at the worst moment, and whatever is slow.
    Hard,
    /// The main and the hard tier.
    All,
    /// What `make test-all` runs: each kind of change and of loss once, with the etcd versions in turn.
    Ci,
}

/// One run of a scenario.
pub(crate) struct Item {
    pub(crate) scenario: &'static Scenario,
    pub(crate) title: String,
    /// The etcd version, or an alias such as `default`.
    pub(crate) etcd: String,
    /// True if it runs without TLS, whatever the others use.
    pub(crate) plain: bool,
}

impl Item {
    fn needs(&self, tool: Tool) -> bool {
        let is_early = self.etcd == "pinned" || self.etcd.trim_start_matches('v').starts_with("3.5.");
        self.scenario.needs.contains(&tool) || (tool == Tool::PinnedEtcd && is_early)
    }
}

impl Selection {
    /// The runs in the order in which they start, except that the runner defers those that must run alone.
    pub(crate) fn items(&self) -> Result<Vec<Item>> {
        let mut items = self.requested()?;
        items.retain(|item| self.can_run(item));
        ensure!(
            !items.is_empty(),
            "these scenarios run only on Muster's test cluster. With CONTEXT, choose among: {}",
            portable_names().join(", ")
        );
        Ok(items)
    }

    /// The names of the requested scenarios that a guest cannot run.
    pub(crate) fn left_out(&self) -> Result<BTreeSet<&'static str>> {
        let items = self.requested()?.into_iter().filter(|item| !self.can_run(item));
        Ok(items.map(|item| item.scenario.name).collect())
    }

    pub(crate) fn namespaces(&self) -> Result<Vec<String>> {
        Ok(self
            .titles()?
            .iter()
            .map(|title| namespace_of(title, self.guest))
            .collect())
    }

    fn can_run(&self, item: &Item) -> bool {
        !self.guest || item.scenario.portable
    }

    fn requested(&self) -> Result<Vec<Item>> {
        if !self.names.is_empty() {
            return self.names.iter().map(|title| self.named(title)).collect();
        }
        let mut items = Vec::new();
        for (area, scenario) in scenarios::all() {
            if self.area.is_empty() || self.area.iter().any(|wanted| wanted == area) {
                let variants = self.variants(scenario).into_iter();
                items.extend(variants.map(|variant| self.item(scenario, suffix(variant))));
            }
        }
        items.retain(|item| self.except.as_deref() != Some(item.scenario.name));
        ensure!(!items.is_empty(), "the suite has no scenario in this area");
        // The longest start first, so that no job is left with a long one while the others are idle.
        items.sort_by_key(|item| (item.scenario.alone, Reverse(item.scenario.limit)));
        Ok(items)
    }

    pub(crate) fn titles(&self) -> Result<Vec<String>> {
        Ok(self.items()?.into_iter().map(|item| item.title).collect())
    }

    /// The names of the programs that the scenarios need.
    pub(crate) fn programs(&self) -> Result<Vec<String>> {
        let items = self.items()?;
        let is_needed = |tool: &&Tool| items.iter().any(|item| item.needs(**tool));
        let tools = Tool::value_variants().iter().filter(is_needed);
        let names = tools.filter_map(Tool::to_possible_value);
        Ok(names.map(|name| name.get_name().to_owned()).collect())
    }

    /// The variants in which the suite runs a scenario. `--etcd` replaces the versions that the scenario declares.
    fn variants(&self, scenario: &Scenario) -> Vec<Variant> {
        let default = if self.area.is_empty() { Suite::Main } else { Suite::All };
        match (self.suite.unwrap_or(default), scenario.tier) {
            (Suite::Ci, _) => {
                let chosen = |variant: &Variant| {
                    if self.etcd.is_some() && *variant != Variant::Plain {
                        Variant::Default
                    } else {
                        *variant
                    }
                };
                scenario.per_commit.iter().map(chosen).collect()
            }
            (Suite::Main | Suite::All, Tier::Main) | (Suite::Hard | Suite::All, Tier::Hard) => {
                let mut variants = vec![Variant::Default];
                if scenario.every_version && self.etcd.is_none() && !self.guest {
                    variants.extend([Variant::Etcd35, Variant::Etcd37]);
                }
                if scenario.also_plain && !self.plain && !self.guest {
                    variants.push(Variant::Plain);
                }
                variants
            }
            _ => Vec::new(),
        }
    }

    /// The run for `NAME` or `NAME@SUFFIX`.
    fn named(&self, title: &str) -> Result<Item> {
        let split = title.split_once('@');
        let (name, suffix) = split.map_or((title, None), |(name, suffix)| (name, Some(suffix)));
        let is_removed = ["archive-growth", "archive-clients"].contains(&name);
        ensure!(
            !is_removed,
            "the benchmark {name} was removed; run archive-restore or backup-times"
        );
        let (_, scenario) = scenarios::all()
            .find(|(_, scenario)| scenario.name == name)
            .with_context(|| format!("there is no scenario {name}; `make e2e-list` prints them"))?;
        Ok(self.item(scenario, suffix))
    }

    fn item(&self, scenario: &'static Scenario, suffix: Option<&str>) -> Item {
        let (name, etcd, plain) = (scenario.name, self.etcd.as_deref(), suffix == Some(PLAIN));
        let title = suffix.or(etcd).map(|suffix| format!("{name}@{suffix}"));
        Item {
            scenario,
            title: title.unwrap_or_else(|| name.to_owned()),
            etcd: suffix.filter(|_| !plain).or(etcd).unwrap_or("default").to_owned(),
            plain,
        }
    }
}

fn portable_names() -> Vec<&'static str> {
    let portable = scenarios::all().filter(|(_, scenario)| scenario.portable);
    portable.map(|(_, scenario)| scenario.name).collect()
}

/// What follows the `@` in the title of a run.
fn suffix(variant: Variant) -> Option<&'static str> {
    match variant {
        Variant::Default => None,
        Variant::Plain => Some(PLAIN),
        Variant::Etcd35 => Some("newest-3.5"),
        Variant::Etcd37 => Some("newest-3.7"),
    }
}

/// The lines of a table of all scenarios.
pub(crate) fn list() -> Vec<String> {
    let row = |area: &str, tier: &str, name: &str, about: &str| format!("{area:10}  {tier:8}  {name:36}  {about}");
    let mut lines = vec![row("AREA", "TIER", "NAME", "WHAT IT SHOWS")];
    for (area, scenario) in scenarios::all() {
        let ci = if scenario.per_commit.is_empty() { "" } else { ",ci" };
        let tier = format!("{:?}{ci}", scenario.tier).to_lowercase();
        let versions = if scenario.every_version {
            " (every etcd version)"
        } else {
            ""
        };
        let portable = if scenario.portable { " (portable)" } else { "" };
        lines.push(row(area, &tier, scenario.name, scenario.about) + versions + portable);
    }
    lines
}

#[cfg(test)]
mod tests {
    use clap::{Args as _, FromArgMatches as _};

    use super::*;

    fn select(line: &str) -> Result<Selection> {
        let command = Selection::augment_args(clap::Command::new("run").no_binary_name(true));
        let matches = command.try_get_matches_from(line.split_whitespace())?;
        Ok(Selection::from_arg_matches(&matches)?)
    }

    /// The suffixes with which a command line runs a scenario.
    fn runs(line: &str, name: &str) -> Vec<String> {
        let items = select(line).and_then(|it| it.items()).expect(line).into_iter();
        let items = items.filter(|item| item.scenario.name == name);
        items.map(|item| item.title.replace(name, "")).collect()
    }

    #[test]
    fn the_guests_script_lists_the_portable_scenarios() {
        let listed = include_str!("../../../hack/guest/scenarios.txt").lines();
        assert_eq!(BTreeSet::from_iter(listed), BTreeSet::from_iter(portable_names()));
    }

    #[test]
    fn a_suite_runs_the_declared_variants_unless_a_flag_replaces_them() {
        let all = ["", "@newest-3.5", "@newest-3.7", "@plain"];
        assert_eq!(runs("", "create-3"), all);
        assert_eq!(runs("--plain", "create-3"), all[..3]);
        assert_eq!(runs("--etcd v3.6.0", "create-3"), ["@v3.6.0", "@plain"]);
        assert_eq!(runs("--suite ci", "create-3"), all[2..]);
        assert_eq!(runs("--suite ci --etcd v3.6.0", "create-3"), ["@v3.6.0", "@plain"]);
        assert_eq!(runs("--suite hard", "create-3"), [""; 0]);
    }

    #[test]
    fn an_area_has_its_main_and_hard_scenarios_but_no_skew_or_benchmark() {
        let has = |name| !runs("--area backup,upgrade,bench", name).is_empty();
        assert!(has("job-limits") && has("backup-s3") && has("upgrades"));
        assert!(!has("create-3") && !has("skew") && !has("backup-times"));
        assert_eq!(runs("--area backup --suite main", "backup-s3"), [""; 0]);
    }

    #[test]
    fn a_guest_runs_each_portable_scenario_once_and_names_the_others() -> Result<()> {
        assert_eq!(select("--guest --suite all")?.items()?.len(), portable_names().len());
        let mixed = select("--guest create-3 node-lost")?;
        assert_eq!(mixed.namespaces()?, ["muster-e2e-create-3"]);
        assert_eq!(mixed.left_out()?, ["node-lost"].into());
        let refusal = select("--guest node-lost")?.titles().expect_err("nothing can run");
        assert!(refusal.to_string().contains("create-3"), "{refusal}");
        Ok(())
    }

    #[test]
    fn every_commit_runs_each_area_and_a_healing() -> Result<()> {
        for (area, _) in AREAS.iter().filter(|(area, _)| *area != "bench") {
            select(&format!("--suite ci --area {area}"))?.items().context(*area)?;
        }
        assert_eq!(runs("--suite ci", "node-healed"), [""]);
        assert_eq!(runs("--suite ci --except node-healed", "node-healed"), [""; 0]);
        Ok(())
    }

    #[test]
    fn an_unknown_area_is_refused_with_a_list_of_the_areas() {
        let error = select("--area backups").expect_err("no such area").to_string();
        assert!(AREAS.iter().all(|(area, _)| error.contains(area)), "{error}");
    }

    #[test]
    fn long_scenarios_start_first_unless_they_are_named() -> Result<()> {
        let items = select("--suite ci")?.items()?;
        let together = items.iter().filter(|item| !item.scenario.alone);
        assert!(together.is_sorted_by_key(|item| Reverse(item.scenario.limit)));
        assert_eq!(select("create-1 upgrades")?.titles()?, ["create-1", "upgrades"]);
        Ok(())
    }

    #[test]
    fn only_the_programs_of_the_selection_are_needed() -> Result<()> {
        let programs = select("backup-clouds helm-volumes")?.programs()?;
        assert_eq!(programs, ["azurite", "fake-gcs-server"]);
        assert_eq!(
            select("--suite ci")?.programs()?,
            ["argocd", "client-load", "helm", "versitygw"]
        );
        assert_eq!(select("--etcd pinned create-1")?.programs()?, ["pinned-etcd"]);
        Ok(())
    }
}
