//! The files that belong to a release, generated from the same code that the operator runs: the manifests, and the
//! reference of the API and the list of reasons in the documentation.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use serde::Serialize;

use crate::cli::{Generate, Manifest, NewCertificates};

mod api_reference;
mod certificates;
mod chart;
pub(crate) mod crd;
mod etcd_chart;
mod install;
mod monitoring;
mod no_operator;
mod operator;
mod policy;
mod precedence;
mod reasons;
mod rights;
mod typed;

/// The path and the text of a generated file.
type File = (PathBuf, String);

/// Writes, prints or checks the generated files.
///
/// # Errors
/// A file cannot be read or written, or, with `check`, differs from what would be written.
pub fn run(request: &Generate) -> anyhow::Result<()> {
    if let Some(manifest) = request.manifest {
        let text = match manifest {
            Manifest::Crd => crd::text()?,
            Manifest::Install => install::text()?,
            Manifest::Operator => operator::text()?,
            Manifest::OneNamespace => operator::one_namespace()?,
            Manifest::Policy => policy::text()?,
            Manifest::NoOperator => no_operator::text()?,
            Manifest::NoOperatorTls => no_operator::with_tls()?,
        };
        print!("{text}");
        return Ok(());
    }
    if request.check {
        check(&request.dir, &request.docs)
    } else {
        write(&request.dir, &request.docs)
    }
}

/// Prints the Secrets with new certificates for a cluster that runs without the operator.
///
/// # Errors
/// The name or the duration cannot be used.
pub fn print_certificates(wanted: &NewCertificates) -> anyhow::Result<()> {
    print!("{}", certificates::text(wanted)?);
    Ok(())
}

/// Compares the manifests in the folder `dir` and the list of reasons in the folder `docs` with this release.
///
/// # Errors
/// A file differs from what would be written, or cannot be read.
pub fn check(dir: &Path, docs: &Path) -> anyhow::Result<()> {
    let mut stale: Vec<PathBuf> = Vec::new();
    for (path, text) in files(dir, docs)? {
        if fs::read_to_string(&path).ok() != Some(text) {
            stale.push(path);
        }
    }
    if !stale.is_empty() {
        bail!(
            "not up to date: {stale:?}; run `muster-operator generate --dir {} --docs {}`",
            dir.display(),
            docs.display()
        );
    }
    Ok(())
}

fn write(dir: &Path, docs: &Path) -> anyhow::Result<()> {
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
        manifest("no-operator.yaml", no_operator::text()?),
        manifest("no-operator-tls.yaml", no_operator::with_tls()?),
        manifest("monitoring/pod-monitors.yaml", monitoring::pod_monitors()?),
        manifest("monitoring/prometheus-rule.yaml", monitoring::prometheus_rule(&alerts)?),
        (docs.join("reference/api.md"), api_reference::text()),
        page(
            docs,
            "reference/conditions-and-reasons.md",
            "reasons",
            &reasons::table(),
        )?,
        page(docs, "reference/operations.md", "precedence", &precedence::table())?,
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

/// One object as YAML, without what a manifest does not say.
fn yaml(object: &impl Serialize) -> anyhow::Result<String> {
    Ok(serde_saphyr::to_string(object)?)
}

/// Objects as one manifest.
fn manifest(comment: &str, objects: Vec<String>) -> String {
    let header: String = comment.lines().map(|line| format!("# {line}\n")).collect();
    let bodies: Vec<String> = objects
        .iter()
        .map(|object| format!("{}\n", object.trim_end()))
        .collect();
    format!("{header}{}", bodies.join("---\n"))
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
