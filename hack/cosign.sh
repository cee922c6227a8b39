#!/usr/bin/env bash
# Prints the path of cosign, which signs a release.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

packaged_program cosign cosign 3.0.4 github.com/sigstore/cosign/v3/cmd/cosign
