#!/usr/bin/env bash
# Prints the path of flux, the command line of Flux.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

conda_program flux flux 2.8.8 || die "flux comes from conda-forge, which needs micromamba in PATH (https://mamba.readthedocs.io)"
