//! Checks that the manifest from `hack/plugin.sh` follows krew's rules and matches the archives.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

use flate2::read::GzDecoder;
use muster_bolt::sha256::Sha256;
use serde_json::Value;

#[test]
fn the_manifest_matches_the_archives() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let out = tempfile::tempdir().unwrap();
    // Any file can stand in for the binary, and a small one packs quickly.
    let binary = root.join("LICENSE").display().to_string();
    let platforms = ["linux-amd64", "darwin-arm64"];
    let done = Command::new(root.join("hack/plugin.sh"))
        .args(platforms.map(|platform| format!("{platform}={binary}")))
        .env("OUT", out.path())
        .env("URL", "https://example.com/v1")
        .output()
        .unwrap();
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    let manifest = fs::read_to_string(out.path().join("muster.yaml")).unwrap();
    let manifest: Value = serde_saphyr::from_str(&manifest).unwrap();

    // krew's rules: the name is the binary's without `kubectl-`, and the version is semantic with a leading v.
    assert_eq!(manifest["apiVersion"], "krew.googlecontainertools.github.com/v1alpha2");
    assert_eq!(
        (&manifest["kind"], &manifest["metadata"]["name"]),
        (&"Plugin".into(), &"muster".into())
    );
    let spec = &manifest["spec"];
    assert_eq!(spec["version"], concat!("v", env!("CARGO_PKG_VERSION")));
    let short = spec["shortDescription"].as_str().unwrap();
    assert!(short.len() <= 50 && !short.ends_with('.'), "{short}");

    let listed = spec["platforms"].as_array().unwrap();
    assert_eq!(listed.len(), platforms.len());
    for (platform, name) in listed.iter().zip(platforms) {
        let labels = &platform["selector"]["matchLabels"];
        let shown = [&labels["os"], &labels["arch"]].map(|label| label.as_str().unwrap());
        assert_eq!(shown.join("-"), name);
        let archive = format!("kubectl-muster-{name}.tar.gz");
        assert_eq!(platform["uri"], format!("https://example.com/v1/{archive}"));
        let archive = out.path().join(archive);
        let mut hash = Sha256::default();
        hash.update(&fs::read(&archive).unwrap());
        assert_eq!(platform["sha256"], hash.hexadecimal());
        let mut archive = tar::Archive::new(GzDecoder::new(File::open(&archive).unwrap()));
        let files = archive
            .entries()
            .unwrap()
            .map(|file| file.unwrap().path().unwrap().display().to_string());
        let files: BTreeSet<_> = files.collect();
        assert!(
            files.contains(platform["bin"].as_str().unwrap()) && files.contains("LICENSE"),
            "{files:?}"
        );
    }
}
