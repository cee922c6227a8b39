#!/usr/bin/env bash
# Prints the path of argocd. The one program is Argo CD's command line and each of its servers.
#
#   hack/argocd.sh [2|3|redis]     the major version, by default 3, or the Redis that the servers need
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

case ${1:-3} in
2) package=(argocd argocd-cli 2.12.3) ;;
3) package=(argocd argocd-cli 3.4.3) ;;
redis) package=(redis-server redis-server 8.8.0) ;;
*) die "usage: argocd.sh [2|3|redis]" ;;
esac
# `go install` cannot build Argo CD, because its go.mod replaces modules.
conda_program "${package[@]}" ||
	die "${package[1]} ${package[2]} comes from conda-forge, which needs micromamba in PATH (https://mamba.readthedocs.io)"
