#!/usr/bin/env bash
# Installs Debian packages, and prints apt's output only if that fails. Needs root.
#
#   hack/apt-install.sh PACKAGE...
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

say "installing Debian packages: $*"
output=$({ apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@"; } 2>&1 </dev/null) || {
	tail -n 20 <<<"$output" >&2
	die "apt-get could not install: $*"
}
