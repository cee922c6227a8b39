//! A dashboard of `deploy/monitoring/dashboards/`, with its variables filled in.

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

/// The range for rates, which Grafana makes from the interval between two scrapes.
const RATE_INTERVAL: &str = "20s";

/// A dashboard for one cluster.
#[derive(Debug, Clone)]
pub(crate) struct Dashboard {
    /// The panels that have queries.
    pub(crate) panels: Vec<Panel>,
    /// The queries that offer values for the variables, each with its label and the value that is chosen here.
    pub(crate) variables: Vec<(String, String, String)>,
}

/// A panel with queries.
#[derive(Debug, Clone)]
pub(crate) struct Panel {
    /// Its title.
    pub(crate) title: String,
    /// Grafana's name for the unit of its numbers.
    pub(crate) unit: String,
    /// Its queries.
    pub(crate) queries: Vec<Query>,
    /// True if it shows one number.
    pub(crate) is_number: bool,
    /// True if the panel lists problems, and so shows `None` when it has no data.
    pub(crate) may_be_empty: bool,
}

/// A query of a panel.
#[derive(Debug, Clone)]
pub(crate) struct Query {
    /// The query, as Prometheus gets it.
    pub(crate) text: String,
    /// The name of a line, with labels in braces.
    pub(crate) legend: String,
    /// True if it asks for the present moment alone.
    pub(crate) instant: bool,
}

impl Dashboard {
    /// Reads Grafana's JSON, and chooses a cluster.
    pub(crate) fn read(json: &str, namespace: &str, cluster: &str) -> Result<Self> {
        let json: Value = serde_json::from_str(json)?;
        let chosen = [("namespace", namespace), ("cluster", cluster)];
        let panels = json["panels"].as_array().context("a dashboard without panels")?;
        let panels = panels.iter().filter(|panel| panel["type"] != "row");
        let variables = json["templating"]["list"].as_array().into_iter().flatten();
        let asked = variables.filter_map(|variable| variable["definition"].as_str());
        Ok(Self {
            panels: panels.map(|panel| Panel::read(panel, &chosen)).collect::<Result<_>>()?,
            variables: asked.map(|query| variable(query, &chosen)).collect::<Result<_>>()?,
        })
    }
}

impl Panel {
    fn read(panel: &Value, chosen: &[(&str, &str)]) -> Result<Self> {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let usual = &panel["fieldConfig"]["defaults"];
        let queries = panel["targets"].as_array().context("a panel without queries")?;
        let query = |query: &Value| {
            Ok(Query {
                text: filled(&text(&query["expr"]), chosen)?,
                legend: text(&query["legendFormat"]),
                instant: query["instant"] == true,
            })
        };
        Ok(Self {
            title: text(&panel["title"]),
            unit: text(&usual["unit"]),
            queries: queries.iter().map(query).collect::<Result<_>>()?,
            is_number: panel["type"] == "stat",
            may_be_empty: usual["noValue"] == "None",
        })
    }
}

/// The parts of `label_values(QUERY, LABEL)`, and the value that is chosen.
fn variable(definition: &str, chosen: &[(&str, &str)]) -> Result<(String, String, String)> {
    let inner = definition.strip_prefix("label_values(");
    let inner = inner.and_then(|rest| rest.strip_suffix(')'));
    let (query, label) = inner
        .and_then(|inner| inner.rsplit_once(", "))
        .context("label_values")?;
    let value = chosen
        .iter()
        .find(|(name, _)| *name == label)
        .context("another label")?
        .1;
    Ok((filled(query, chosen)?, label.to_owned(), value.to_owned()))
}

fn filled(query: &str, chosen: &[(&str, &str)]) -> Result<String> {
    let query = query.replace("$__rate_interval", RATE_INTERVAL);
    let fill = |query: String, (name, value): &(&str, &str)| query.replace(&format!("${name}"), value);
    let filled = chosen.iter().fold(query, fill);
    ensure!(!filled.contains('$'), "a variable that nobody fills in: {filled}");
    Ok(filled)
}
