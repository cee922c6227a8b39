#!/usr/bin/env bash
# Installs the plugin with krew into a temporary folder, as docs/reference/kubectl-plugin.md describes.
#
#   hack/krew.sh BINARY
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

(($# == 1)) || die "usage: krew.sh BINARY"
krew=$(go_program krew v0.4.3 sigs.k8s.io/krew/cmd/krew)
platform=linux-$(go env GOARCH)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
OUT=$folder hack/plugin.sh "$platform=$1" >/dev/null
KREW_ROOT=$folder/krew "$krew" install --manifest="$folder/muster.yaml" \
	--archive="$folder/kubectl-muster-$platform.tar.gz" </dev/null
"$folder/krew/bin/kubectl-muster" --version
