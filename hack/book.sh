#!/usr/bin/env bash
# Builds out/book/ from the pages of docs/, and fails at a warning: mdBook drops what it takes for HTML, and only says so.
# Without an mdbook in the PATH it is fetched once for this machine: from conda-forge if there is micromamba, else built by cargo.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

VERSION=0.5.2
CACHED=$CACHE/bin/mdbook-$VERSION
PATH=$PATH:$CACHED/bin

if ! command -v mdbook >/dev/null; then
	say "installing mdBook $VERSION"
	{ command -v micromamba >/dev/null && micromamba create --quiet --yes --prefix "$CACHED" --channel conda-forge "mdbook=$VERSION"; } ||
		cargo install --quiet --locked --debug --no-default-features --features search --root "$CACHED" "mdbook@$VERSION"
fi
said=$(MDBOOK_LOG=warn mdbook build 2>&1) || die "$said"
[[ -z $said ]] || die "$said"
