//! Exports the volume's size, free space and archives.

use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::TypedMetric;
use prometheus_client::metrics::gauge::ConstGauge;

use crate::volume::usage::{Usage, usage};

/// How long a scrape waits for the volume. It holds up all background tasks meanwhile.
const TIMEOUT: Duration = Duration::from_secs(2);

/// A collector that measures the volume at this path at each scrape. It exports nothing if that fails, because a stale
/// value would hide the failure.
#[derive(Debug)]
pub(super) struct VolumeUsage(pub(super) Arc<PathBuf>);

impl VolumeUsage {
    /// Measures on another thread, because the volume may hang.
    fn measure(&self) -> Option<Usage> {
        // The thread of an earlier scrape is still blocked.
        if Arc::strong_count(&self.0) > 1 {
            return None;
        }
        let (root, (sender, result)) = (self.0.clone(), mpsc::channel());
        let measure = move || {
            let found = usage(&root).ok();
            drop(root);
            _ = sender.send(found);
        };
        std::thread::Builder::new().spawn(measure).ok()?;
        result.recv_timeout(TIMEOUT).ok()?
    }
}

impl Collector for VolumeUsage {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let Some(found) = self.measure() else { return Ok(()) };
        let archives = u64::try_from(found.archives).unwrap_or(u64::MAX);
        let metrics = [
            ("volume_size_bytes", "Size of the volume's file system", found.size),
            (
                "volume_free_bytes",
                "Free bytes on the volume's file system",
                found.free,
            ),
            ("archives", "Number of data archives on the volume", archives),
            (
                "archives_size_bytes",
                "Total size of the archives on the volume",
                found.archived,
            ),
            (
                "repair_timestamp_seconds",
                "Time at which corrupt or differing data was set aside; 0 if the volume has none",
                found.repaired_at,
            ),
        ];
        for (name, help, value) in metrics {
            let gauge = ConstGauge::new(i64::try_from(value).unwrap_or(i64::MAX));
            gauge.encode(encoder.encode_descriptor(name, help, None, ConstGauge::<i64>::TYPE)?)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use prometheus_client::encoding::text::encode;
    use prometheus_client::registry::Registry;

    use super::*;

    fn text(root: PathBuf) -> String {
        let mut registry = Registry::with_prefix("muster_agent");
        registry.register_collector(Box::new(VolumeUsage(root.into())));
        let mut text = String::new();
        encode(&mut text, &registry).unwrap();
        text
    }

    #[test]
    fn archives_are_counted_and_measured() {
        let root = tempfile::tempdir().unwrap();
        for (archive, bytes) in [("1-removed", 700), ("2-learner", 20)] {
            let folder = root.path().join("archive").join(archive).join("data");
            std::fs::create_dir_all(&folder).unwrap();
            std::fs::write(folder.join("db"), vec![0; bytes]).unwrap();
        }
        let text = text(root.path().to_owned());
        assert!(text.contains("\nmuster_agent_archives 2\n"), "{text}");
        assert!(text.contains("\nmuster_agent_archives_size_bytes 720\n"), "{text}");
        assert!(text.contains("\nmuster_agent_repair_timestamp_seconds 0\n"), "{text}");
        let value = |name: &str| -> u64 {
            let line = text.lines().find_map(|line| line.strip_prefix(name));
            line.unwrap().trim().parse().unwrap()
        };
        let (free, size) = (
            value("muster_agent_volume_free_bytes "),
            value("muster_agent_volume_size_bytes "),
        );
        assert!(free > 0 && free <= size, "{text}");
    }

    #[test]
    fn a_repair_has_the_time_of_its_archive() {
        let root = tempfile::tempdir().unwrap();
        let folder = root.path().join("archive/1-differs");
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("why.txt"), "1970-01-02T00:00:00Z: data of member 1").unwrap();
        let text = text(root.path().to_owned());
        assert!(
            text.contains("\nmuster_agent_repair_timestamp_seconds 86400\n"),
            "{text}"
        );
    }

    #[test]
    fn a_volume_that_cannot_be_measured_exports_nothing() {
        assert_eq!(text("/nonexistent".into()), "# EOF\n");
    }
}
