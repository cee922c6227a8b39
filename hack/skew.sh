#!/usr/bin/env bash
# Runs this work tree against earlier releases on the test cluster.
#
#   hack/skew.sh [--plain] [COMMIT...]     default: each commit in tests/compatibility/releases that has an earlier version
#
# Each is upgraded from, with clusters that it made. Operator and agents are also mixed, and the operator is rolled back, with
# each commit that has the present StatefulSet selector. With --plain the clusters of that part have no TLS. A commit with
# continuous backup also has its timelines, login tokens and revisions upgraded, and one with the etcd chart a release of that,
# with a password and snapshots if the chart has them. SCENARIO names other scenarios to run with each commit.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

plain=()
if [[ ${1:-} == --plain ]]; then
	plain=(--plain)
	shift
fi
commits=("$@")
((${#commits[@]})) || mapfile -t commits < <(dirname tests/compatibility/releases/*/version.txt | xargs basename --multiple)

cargo build --locked -q --workspace --bin kubectl-muster
for commit in "${commits[@]}"; do
	built=$(hack/earlier-images.sh "$commit")
	scenarios=(skew-upgrade)
	if grep -q etcd.etcd.io/cluster "$built/deploy/no-operator.yaml"; then scenarios+=(skew skew-mixed); fi
	if grep -q 'continuous:' "$built/deploy/crd.yaml"; then
		scenarios+=(skew-data)
		grep -q 'revisionScale:' "$built/deploy/crd.yaml" || scenarios+=(skew-ignored)
	fi
	if [[ -d $built/deploy/etcd-chart ]]; then hack/helm.sh >/dev/null && scenarios+=(skew-chart); fi
	[[ -z ${SCENARIO:-} ]] || IFS=, read -ra scenarios <<<"$SCENARIO"
	say "$commit: ${scenarios[*]}"
	MUSTER_EARLIER_RELEASE=$(<"$built/version")
	export MUSTER_EARLIER_RELEASE MUSTER_EARLIER_DEPLOY=$built/deploy
	hack/on-bed.sh bash -c "'$TESTBED' load '$built'/*.tar && target/debug/muster-e2e run ${plain[*]} ${scenarios[*]}"
done
