#!/usr/bin/env bash
# Prints the path of actionlint, which checks the GitHub workflows.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

packaged_program actionlint actionlint 1.7.12 github.com/rhysd/actionlint/cmd/actionlint
