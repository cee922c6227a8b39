#!/usr/bin/env bash
# Prints the path of actionlint, which checks the GitHub workflows.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

go_program actionlint v1.7.12 github.com/rhysd/actionlint/cmd/actionlint
