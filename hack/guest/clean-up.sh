#!/usr/bin/env bash
# Removes what `make demo` and `make e2e` have created in the cluster of CONTEXT.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
TARGET=clean-up
# shellcheck source=hack/guest/lib.sh
source hack/guest/lib.sh

need_context
remove_guest "$GUEST"
stage "done"
