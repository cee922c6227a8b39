#!/usr/bin/env bash
# Prints the path of helm, which checks and installs the charts.
#
#   hack/helm.sh [3|4]     the major version; default: 4
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

case ${1:-4} in
3) packaged_program helm kubernetes-helm 3.19.0 helm.sh/helm/v3/cmd/helm ;;
4) packaged_program helm kubernetes-helm 4.2.0 helm.sh/helm/v4/cmd/helm ;;
*) die "usage: helm.sh [3|4]" ;;
esac
