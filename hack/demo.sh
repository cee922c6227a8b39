#!/usr/bin/env bash
# Starts a local Kubernetes, and runs the demo of hack/show.sh on it. A second run continues with what is there.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=hack/show.sh
source hack/show.sh

NAMESPACE=demo
OWN_OPERATOR=muster-system
KUBECTL="kubectl -n $NAMESPACE"

kd() { k -n "$NAMESPACE" "$@"; }

apply_sample() { kd apply -f "$SAMPLE"; }

[[ $(uname -s) == Linux && $EUID == 0 ]] || die "the local Kubernetes needs Linux and root: run 'sudo -E env \"PATH=\$PATH\" make demo'." \
	"With a cluster of your own, such as kind, run 'make demo CONTEXT=NAME'"
stage "checking this machine"
hack/prerequisites.sh demo
hack/install.sh --minimal

k create namespace "$NAMESPACE" --dry-run=client -o yaml | k apply -f - >/dev/null
show_scaling
cat <<TEXT

The cluster keeps running. To explore it, from this folder:

  eval "\$($TESTBED env)"                    # points kubectl at this Kubernetes
$(things_to_try)

Next: docs/getting-started/tutorial.md. For backups and other etcd versions, run make bed-up first.

To remove the local Kubernetes:

  make clean-up
TEXT
