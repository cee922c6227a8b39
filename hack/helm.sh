#!/usr/bin/env bash
# Prints the path of helm, which checks and installs the charts.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

packaged_program helm kubernetes-helm 4.2.0 helm.sh/helm/v4/cmd/helm
