#!/usr/bin/env bash
# Builds the programs that a selection of scenarios needs. The scenarios cannot do that themselves, because they run in the test
# cluster's network, which reaches no package registry.
#
#   hack/e2e-programs.sh [ARGUMENTS...]     the arguments of `muster-e2e programs`
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# Scenarios of many areas make their keys with it.
hack/age.sh >/dev/null

programs=$(target/debug/muster-e2e programs "$@")
for program in $programs; do
	case $program in
	applications) hack/applications.sh install ;;
	argocd) { hack/argocd.sh && hack/argocd.sh redis && hack/helm.sh 3; } >/dev/null ;;
	busybox) hack/busybox-image.sh >/dev/null ;;
	client-load) (cd tests/tools/client-load && go build -o "$ROOT/out/client-load" .) ;;
	flux) hack/flux.sh >/dev/null && "$TESTBED" build helm-controller ;;
	helm) hack/helm.sh >/dev/null ;;
	helm3) hack/helm.sh 3 >/dev/null ;;
	jetcd | vault) hack/applications.sh install "$program" ;;
	patroni) hack/patroni.sh install ;;
	pinned-etcd) "$TESTBED" etcd-dir pinned >/dev/null ;;
	prometheus) hack/prometheus.sh prometheus >/dev/null ;;
	*) "$TESTBED" build "$program" ;;
	esac
done
