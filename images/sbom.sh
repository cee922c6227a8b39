#!/usr/bin/env bash
# Writes a CycloneDX SBOM for each image and for the plugin: agent.cdx.json, operator.cdx.json, backup.cdx.json and plugin.cdx.json.
# The programs are static, so an SBOM lists their crates, and for the backup image also the Go modules of age.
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
age=$(go version -m "$(hack/age.sh)" | jq --raw-input 'split("\t") | select(.[1] == "mod" or .[1] == "dep")
	| {type: "library", name: .[2], version: .[3], purl: "pkg:golang/\(.[2])@\(.[3])"}' | jq --slurp .)
for part in agent operator backup plugin; do
	more='[]'
	[[ $part != backup ]] || more=$age
	# The references of the workspace's own crates have the path of this work tree.
	jq --argjson more "$more" --arg root "file://$ROOT" \
		'.components += $more | walk(if type == "string" then split($root) | join("file:///muster") else . end)' \
		"$part/sbom.json" >"$out/$part.cdx.json"
	echo "$out/$part.cdx.json"
done
