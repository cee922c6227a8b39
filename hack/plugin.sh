#!/usr/bin/env bash
# Packs the kubectl plugin in out/plugin: an archive for each platform, and muster.yaml, the manifest by which krew installs it.
#
#   hack/plugin.sh [PLATFORM[=BINARY]]...     default: this machine's
#
# A platform is linux-amd64 or linux-arm64, which are built if there is no binary, darwin-amd64 or darwin-arm64.
# URL  the address of the folder to which the archives are published   default: https://releases.invalid/muster
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
cd "$root"

version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml | head -n 1)
url=${URL:-https://releases.invalid/muster}
out=${OUT:-$root/out/plugin}

# shellcheck source=hack/cross.sh
source hack/cross.sh

# A binary without a C library beside it, as the images have.
build() {
	for_platform "$1"
	RUSTFLAGS=$(static_flags) cargo build --locked --release --target "$TARGET" -p muster-plugin >&2 || exit 1
	echo "${PLATFORM/\//-}=${CARGO_TARGET_DIR:-target}/$TARGET/release/kubectl-muster"
}

(($#)) || set -- ""
binaries=()
for wanted in "$@"; do
	if [[ $wanted != *=* ]]; then
		wanted=$(build "${wanted/-//}")
	fi
	binaries+=("$wanted")
done
mkdir -p "$out"
manifest=$out/muster.yaml
cat >"$manifest.part" <<END
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: muster
spec:
  version: v$version
  homepage: $url
  shortDescription: Inspect and maintain etcd clusters
  description: |
    Shows the etcd clusters that Muster runs and explains why one is not ready.
    Takes snapshots, defragments members, transfers leadership and collects
    support reports. It needs access to the API server only.
  platforms:
END
for binary in "${binaries[@]}"; do
	platform=${binary%%=*}
	archive=kubectl-muster-$platform.tar.gz
	# The same input makes the same archive.
	stage=$(mktemp -d)
	install -m 755 "${binary#*=}" "$stage/kubectl-muster"
	install -m 644 LICENSE "$stage/LICENSE"
	tar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -C "$stage" -c LICENSE kubectl-muster |
		gzip -n9 >"$out/$archive"
	rm -r "$stage"
	cat >>"$manifest.part" <<END
  - selector:
      matchLabels:
        os: ${platform%-*}
        arch: ${platform#*-}
    uri: $url/$archive
    sha256: $(sha256sum "$out/$archive" | cut -d ' ' -f 1)
    bin: kubectl-muster
END
	echo "${out#"$root"/}/$archive"
done
mv "$manifest.part" "$manifest"
echo "${manifest#"$root"/}"
