//! Lists the generated files, and writes or compares them.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use muster_operator::samples;

use crate::{api_reference, chart, crd, etcd_chart, install, monitoring, operator, policy, reasons};

/// The path and the text of a generated file.
type File = (PathBuf, String);

/// Compares the manifests in the folder `dir` and the list of reasons in the folder `docs` with this release.
///
/// # Errors
/// A file differs from what would be written, or cannot be read.
pub(super) fn check(dir: &Path, docs: &Path) -> anyhow::Result<()> {
    let mut stale: Vec<PathBuf> = Vec::new();
    for (path, text) in files(dir, docs)? {
        if fs::read_to_string(&path).ok() != Some(text) {
            stale.push(path);
        }
    }
    if !stale.is_empty() {
        bail!("not up to date: {stale:?}; run `make generate`");
    }
    Ok(())
}

pub(super) fn write(dir: &Path, docs: &Path) -> anyhow::Result<()> {
    for (path, text) in files(dir, docs)? {
        let parent = path.parent().unwrap_or(dir);
        fs::create_dir_all(parent).with_context(|| format!("cannot create {}", parent.display()))?;
        fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(())
}

fn files(dir: &Path, docs: &Path) -> anyhow::Result<Vec<File>> {
    let manifest = |path: &str, text| (dir.join(path), text);
    let alerts = monitoring::alerts(dir)?;
    let mut files = vec![
        manifest("crd.yaml", crd::text()?),
        manifest("namespace.yaml", operator::namespace()?),
        manifest("operator.yaml", operator::text()?),
        manifest("one-namespace.yaml", operator::one_namespace()?),
        manifest("policy.yaml", policy::text()?),
        manifest("install.yaml", install::text()?),
        manifest("kustomization.yaml", install::kustomization()?),
        manifest("no-operator.yaml", samples::no_operator::text()?),
        manifest("no-operator-tls.yaml", samples::no_operator::with_tls()?),
        manifest("monitoring/pod-monitors.yaml", monitoring::pod_monitors()?),
        manifest("monitoring/prometheus-rule.yaml", monitoring::prometheus_rule(&alerts)?),
        (docs.join("reference/api.md"), api_reference::text()),
        page(
            docs,
            "reference/conditions-and-reasons.md",
            "reasons",
            &reasons::table(),
        )?,
        page(
            docs,
            "reference/operations.md",
            "precedence",
            &samples::precedence::table(),
        )?,
    ];
    let chart = chart::files(&alerts)?.into_iter();
    files.extend(chart.map(|(path, text)| manifest(&format!("chart/{path}"), text)));
    let chart = etcd_chart::files()?.into_iter();
    files.extend(chart.map(|(path, text)| manifest(&format!("etcd-chart/{path}"), text)));
    Ok(files)
}

/// A page of the documentation with its generated part, which stands between the comments `NAME:begin` and `NAME:end`.
fn page(docs: &Path, page: &str, name: &str, part: &str) -> anyhow::Result<File> {
    let path = docs.join(page);
    let page = fs::read_to_string(&path).with_context(|| {
        format!(
            "cannot read {}: set --docs to the documentation directory",
            path.display()
        )
    })?;
    let text = with_part(&page, name, part).with_context(|| format!("in {}", path.display()))?;
    Ok((path, text))
}

fn with_part(page: &str, name: &str, part: &str) -> anyhow::Result<String> {
    let [begin, end] = ["begin", "end"].map(|edge| format!("<!-- {name}:{edge} -->"));
    let (before, rest) = page.split_once(&begin).with_context(|| format!("{begin} is missing"))?;
    let (_, after) = rest
        .split_once(&end)
        .with_context(|| format!("{end} is missing after {begin}"))?;
    Ok(format!("{before}{begin}\n{part}{end}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_part_between_the_comments_is_replaced() {
        let page = |part| format!("before\n<!-- list:begin -->\n{part}<!-- list:end -->\nafter\n");
        assert_eq!(with_part(&page("old\n"), "list", "new\n").unwrap(), page("new\n"));
        assert!(with_part("text", "list", "").is_err());
        assert!(with_part("<!-- list:end --> <!-- list:begin -->", "list", "").is_err());
    }
}
