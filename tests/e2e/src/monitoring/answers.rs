//! Answers of Prometheus to the queries of a dashboard: whether something is missing, and a picture of them.

use anyhow::{Context as _, Result};

use super::dashboard::{Dashboard, Panel, Query};
use super::picture::{Chart, draw};
use super::prometheus::{Prometheus, Series, Span};
use super::scale::in_words;

/// The charts of the picture.
const CHARTS: [&str; 6] = [
    "Requests",
    "Proposals",
    "WAL fsync duration (p99)",
    "Membership changes",
    "etcd memory",
    "etcd CPU usage",
];

async fn answer(prometheus: &Prometheus, query: &Query, span: Span) -> Result<Vec<Series>> {
    if query.instant {
        prometheus.now(&query.text).await
    } else {
        prometheus.over(span, &query.text).await
    }
}

/// The queries without data, each with the panel or the variable that it is for. Panels that list troubles count if
/// there are `troubles`.
pub(crate) async fn missing(
    dashboard: &Dashboard,
    prometheus: &Prometheus,
    span: Span,
    troubles: bool,
) -> Result<Vec<String>> {
    let mut missing = Vec::new();
    for (query, label, value) in &dashboard.variables {
        let found = prometheus.now(query).await?;
        if !found.iter().any(|series| series.metric.get(label) == Some(value)) {
            missing.push(format!("the variable {label}: {query}"));
        }
    }
    for panel in dashboard.panels.iter().filter(|panel| troubles || !panel.may_be_empty) {
        for query in &panel.queries {
            let found = answer(prometheus, query, span).await?;
            if found.iter().all(|series| series.points().is_empty()) {
                missing.push(format!("{}: {}", panel.title, query.text));
            }
        }
    }
    Ok(missing)
}

/// The picture: the numbers at the dashboard's top, and some of its charts.
pub(crate) async fn picture(title: &str, dashboard: &Dashboard, prometheus: &Prometheus, span: Span) -> Result<String> {
    let (mut numbers, mut charts) = (Vec::new(), Vec::new());
    for panel in dashboard.panels.iter().filter(|panel| panel.is_number) {
        numbers.extend(number(panel, &answer(prometheus, &panel.queries[0], span).await?));
    }
    for title in CHARTS {
        let mut panels = dashboard.panels.iter().filter(|panel| !panel.is_number);
        let panel = panels.find(|panel| panel.title == title).context(title)?;
        let mut lines = Vec::new();
        for query in &panel.queries {
            let found = answer(prometheus, query, span).await?;
            lines.extend(found.iter().map(|series| line(series, &query.legend, span.from)));
        }
        let (title, unit) = (panel.title.clone(), panel.unit.clone());
        charts.push(Chart { title, unit, lines });
    }
    Ok(draw(title, &numbers, &charts, span.to - span.from, 2.5 * span.step))
}

/// The title of a panel and its number; instead of that the name of the series, if the panel gives it one.
fn number(panel: &Panel, found: &[Series]) -> Option<(String, String)> {
    let series = found.first()?;
    let name = named(series, &panel.queries[0].legend);
    let value = series.points().first()?.1;
    let text = if name.is_empty() {
        in_words(value, &panel.unit)
    } else {
        name
    };
    Some((panel.title.clone(), text))
}

fn line(series: &Series, legend: &str, from: f64) -> (String, Vec<(f64, f64)>) {
    let points = series.points().into_iter().map(|(at, value)| (at - from, value));
    (named(series, legend), points.collect())
}

/// The legend with the labels of a series in it.
fn named(series: &Series, legend: &str) -> String {
    let fill = |text: String, (label, value): (&String, &String)| text.replace(&format!("{{{{{label}}}}}"), value);
    series.metric.iter().fold(legend.to_owned(), fill)
}
