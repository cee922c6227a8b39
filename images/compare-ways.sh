#!/usr/bin/env bash
# Builds the images with the host's compilers and with those of the Containerfile, and compares what is in them: the configuration,
# the files with their modes and owners, and each program's version and help. The bytes differ if the C libraries or Go releases do.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../hack/lib.sh"

# describe ARCHIVE: unpacks its files into a folder of the same name
describe() {
	local root=${1%.tar} manifest layer program
	mkdir "$root"
	manifest=$(tar -xOf "$1" manifest.json)
	tar -xOf "$1" "$(jq -r '.[0].Config' <<<"$manifest")" | jq --sort-keys '{architecture, os, config}'
	for layer in $(jq -r '.[0].Layers[]' <<<"$manifest"); do
		tar -xOf "$1" "$layer" | tar -xvv --numeric-owner -C "$root" | awk '{ print $1, $2, $6 }'
	done | sort
	for program in "$root"/*; do
		"$program" --version
		"$program" --help 2>&1 || echo "exit code $?"
	done
}

rm -rf out/ways
for way in host container; do
	COMPILE=$way OUT=$ROOT/out/ways/$way images/build.sh
	for part in agent operator backup; do describe "out/ways/$way/$part.tar"; done >"out/ways/$way.txt"
done
diff --unified out/ways/{host,container}.txt || die "the two ways build different images"
sha256sum out/ways/*/*/* | sort -t / -k 4
say "both ways build images with the same contents"
