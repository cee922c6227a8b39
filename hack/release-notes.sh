#!/usr/bin/env bash
# Prints the changelog's section of a version, for its release page.
#
#   hack/release-notes.sh VERSION [URL]    URL is that of the repository's files at this version, for the links
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

version=${1:?usage: hack/release-notes.sh VERSION [URL]}
notes=$(awk -v version="$version" '/^## / { found = ($2 == version); next } found' CHANGELOG.md)
[[ -n $notes ]] || die "CHANGELOG.md has no section '## $version': rename '## Unreleased'"
echo "${notes//"](docs/"/"](${2:+$2/}docs/"}"
