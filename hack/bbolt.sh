#!/usr/bin/env bash
# Prints the path of bbolt, which checks the databases that Muster writes.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

go_program bbolt v1.5.0 go.etcd.io/bbolt/cmd/bbolt
