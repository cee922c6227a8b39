//! Exports the validity period of the certificates in the pod, whoever issued them.

use std::fmt;
use std::path::{Path, PathBuf};

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::metrics::{MetricType, TypedMetric};

use crate::pod::certificates::{Certificates, Validity};
use crate::pod::trust::files::{LOADED, loaded_file};

/// A collector that reads the files at each scrape, because the kubelet may replace them at any time.
#[derive(Debug)]
pub(super) struct CertificateExpiry {
    mounted: Certificates,
    /// The files with the CAs that etcd has loaded.
    loaded: [PathBuf; 2],
}

impl CertificateExpiry {
    pub(super) fn new(mounted: Certificates, run_dir: &Path) -> Self {
        let loaded = LOADED.map(|certificate| run_dir.join(loaded_file(certificate)));
        Self { mounted, loaded }
    }
}

impl Collector for CertificateExpiry {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let validities = self.mounted.validities(&self.loaded);
        if validities.is_empty() {
            return Ok(());
        }
        type Edge = fn(&Validity) -> i64;
        let metrics: [(&str, &str, Edge); 2] = [
            (
                "certificate_end_timestamp_seconds",
                "Expiry of each certificate in the pod, and of the last trusted CA to expire, in seconds since the \
                 Unix epoch",
                |life| life.end,
            ),
            (
                "certificate_begin_timestamp_seconds",
                "Start of the validity period of each certificate, in seconds since the Unix epoch",
                |life| life.begin,
            ),
        ];
        for (name, help, value) in metrics {
            let kind: MetricType = ConstGauge::<i64>::TYPE;
            let mut family = encoder.encode_descriptor(name, help, None, kind)?;
            for (certificate, life) in &validities {
                let labels = [("certificate", *certificate)];
                ConstGauge::new(value(life)).encode(family.encode_family(&labels)?)?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use muster_api::protocol::names::Certificate;
    use prometheus_client::encoding::text::encode;
    use prometheus_client::registry::Registry;
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;

    fn text(certificates: Certificates, run_dir: &Path) -> String {
        let mut registry = Registry::with_prefix("muster_agent");
        registry.register_collector(Box::new(CertificateExpiry::new(certificates, run_dir)));
        let mut text = String::new();
        encode(&mut text, &registry).unwrap();
        text
    }

    #[test]
    fn the_validity_of_each_certificate_is_exported_and_that_of_the_ca_that_etcd_has_loaded() {
        let dir = tempfile::tempdir().unwrap();
        let certificates = Certificates::of_folder("db.ns.svc", dir.path());
        let write = |certificate: Certificate, file: &str, years: &[i32]| {
            let make = |year: &i32| {
                let mut params = CertificateParams::default();
                params.not_after = date_time_ymd(*year, 1, 1);
                params.not_before = date_time_ymd(2020, 1, 1);
                params.self_signed(&KeyPair::generate().unwrap()).unwrap().pem()
            };
            std::fs::create_dir_all(dir.path().join(certificate.folder())).unwrap();
            let chain: String = years.iter().map(make).collect();
            std::fs::write(certificates.path(certificate, file), chain).unwrap();
        };
        write(Certificate::Server, "tls.crt", &[2030, 2028]);
        write(Certificate::Server, "ca.crt", &[2028, 2040]);
        let loaded = dir.path().join(loaded_file(Certificate::Peer));
        std::fs::copy(certificates.path(Certificate::Server, "ca.crt"), loaded).unwrap();
        write(Certificate::Server, "ca.crt", &[2050]);
        let text = text(certificates, dir.path());
        let lines: Vec<_> = text.lines().filter(|line| !line.starts_with('#')).collect();
        let expected = [
            ("end", "server", 1_893_456_000_i64),
            ("end", "authority", 2_208_988_800),
            ("begin", "server", 1_577_836_800),
            ("begin", "authority", 1_577_836_800),
        ];
        let expected = expected.map(|(edge, name, seconds)| {
            format!("muster_agent_certificate_{edge}_timestamp_seconds{{certificate=\"{name}\"}} {seconds}")
        });
        assert_eq!(lines, expected);
    }

    #[test]
    fn a_cluster_without_tls_has_no_such_metric() {
        assert_eq!(text(Certificates::default(), Path::new("")), "# EOF\n");
    }
}
