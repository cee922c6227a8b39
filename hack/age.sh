#!/usr/bin/env bash
# Prints the path of age, which encrypts backups.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

version=$(sed -n 's|.*filippo.io/age \(v[^ ]*\).*|\1|p' "$ROOT/images/age/go.mod")
go_program age "$version" filippo.io/age/cmd/age-keygen filippo.io/age/cmd/age
