#!/usr/bin/env bash
# age.sh [VERSION]: prints the path of age. Tests make their keys with it, and check that it and Muster open each other's files.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

go_program age "${1:-v1.4.0}" filippo.io/age/cmd/age-keygen filippo.io/age/cmd/age
