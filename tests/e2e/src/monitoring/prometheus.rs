//! Starts and queries a Prometheus for the test.

use std::fs;
use std::net::TcpListener;
use std::path::Path;

use anyhow::{Context as _, Result};
use muster_test_support::process::spawn;
use serde::Deserialize;
use serde_json::Value;
use tokio::process::Child;

use crate::agent;

const HOST: &str = "127.0.0.1";

/// The running server, which is killed when this is dropped.
pub(crate) struct Prometheus {
    port: u16,
    _process: Child,
}

/// Values over time that have the same labels.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct Series {
    /// The labels; none of a number without any.
    #[serde(default)]
    pub(crate) metric: std::collections::BTreeMap<String, String>,
    /// One value, as the answer to a query for one moment.
    value: Option<Sample>,
    /// Many, as the answer to a query for a span of time.
    #[serde(default)]
    values: Vec<Sample>,
}

/// Seconds since 1970, and a number as text.
type Sample = (f64, String);

impl Series {
    /// The moments and numbers; what is no number is left out.
    pub(crate) fn points(&self) -> Vec<(f64, f64)> {
        let samples = self.value.iter().chain(&self.values);
        let points = samples.filter_map(|(at, text)| Some((*at, text.parse().ok()?)));
        points.filter(|(_, value): &(f64, f64)| value.is_finite()).collect()
    }
}

/// A span of time, in seconds since 1970, and the number of seconds from one value to the next.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Span {
    pub(crate) from: f64,
    pub(crate) to: f64,
    pub(crate) step: f64,
}

impl Prometheus {
    /// Starts the program with these settings; its files go to `folder`.
    pub(crate) fn start(program: &Path, folder: &Path, settings: &Value) -> Result<Self> {
        if folder.exists() {
            fs::remove_dir_all(folder)?;
        }
        fs::create_dir_all(folder)?;
        // JSON is YAML, too.
        let file = folder.join("prometheus.yml");
        fs::write(&file, format!("{settings:#}\n"))?;
        let port = TcpListener::bind((HOST, 0))?.local_addr()?.port();
        let process = spawn(program, &folder.join("prometheus.log"), |command| {
            command.arg(format!("--config.file={}", file.display()));
            command.arg(format!("--storage.tsdb.path={}", folder.join("data").display()));
            command.arg(format!("--web.listen-address={HOST}:{port}"));
        })?;
        Ok(Self {
            port,
            _process: process,
        })
    }

    /// The answer to a query for this moment.
    pub(crate) async fn now(&self, query: &str) -> Result<Vec<Series>> {
        self.ask(&format!("query?query={}", encoded(query))).await
    }

    /// The answer to a query for a span of time.
    pub(crate) async fn over(&self, span: Span, query: &str) -> Result<Vec<Series>> {
        let Span { from, to, step } = span;
        let query = encoded(query);
        self.ask(&format!("query_range?query={query}&start={from}&end={to}&step={step}"))
            .await
    }

    async fn ask(&self, question: &str) -> Result<Vec<Series>> {
        let answer = agent::get(HOST, self.port, &format!("/api/v1/{question}")).await?;
        let mut answer: Value = serde_json::from_str(&answer).context("the answer of Prometheus")?;
        let found = answer["data"]["result"].take();
        serde_json::from_value(found).with_context(|| format!("{question}: no series"))
    }
}

/// The text as a value in a URL.
fn encoded(text: &str) -> String {
    let byte = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_' | b'-' | b'.' => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    text.bytes().map(byte).collect()
}
