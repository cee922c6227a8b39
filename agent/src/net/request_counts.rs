//! Request counters for the metrics, labeled by result.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;

/// Request counters with one low-cardinality label. Clones share the counters.
#[derive(Debug, Clone, Default)]
pub(crate) struct RequestCounts(Family<[(&'static str, String); 1], Counter>);

impl RequestCounts {
    /// Counts a request with this label value.
    pub(crate) fn count(&self, label: &'static str, answer: impl ToString) {
        self.0.get_or_create(&[(label, answer.to_string())]).inc();
    }

    /// The counters, for a registry.
    pub(crate) fn family(&self) -> Family<[(&'static str, String); 1], Counter> {
        self.0.clone()
    }
}
