#!/usr/bin/env bash
# Writes a CycloneDX SBOM for each image and for the plugin: agent.cdx.json, operator.cdx.json, backup.cdx.json and plugin.cdx.json.
# The programs are static, so an SBOM lists their crates.
#
# OUT  the folder   default: out/images
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../hack/lib.sh"

TOOL=$CACHE/bin/cargo-cyclonedx-0.5.10
PATH=$PATH:$TOOL/bin
out=${OUT:-out/images}

if ! command -v cargo-cyclonedx >/dev/null; then
	say "installing cargo-cyclonedx"
	cargo install --quiet --locked --debug --root "$TOOL" "cargo-cyclonedx@${TOOL##*-}"
fi
mkdir -p "$out"
# It writes a file beside each Cargo.toml of the workspace.
trap 'git ls-files "*Cargo.toml" | sed "s/Cargo.toml\$/sbom.json/" | xargs rm -f' EXIT
cargo cyclonedx --quiet --format json --spec-version 1.5 --no-build-deps --target "$(rustc -vV | sed -n 's/^host: //p')" \
	--override-filename sbom
for part in agent operator backup plugin; do
	# The references of the workspace's own crates have the path of this work tree.
	jq --arg root "file://$ROOT" 'walk(if type == "string" then split($root) | join("file:///muster") else . end)' \
		"$part/sbom.json" >"$out/$part.cdx.json"
	echo "$out/$part.cdx.json"
done
