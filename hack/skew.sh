#!/usr/bin/env bash
# Runs this work tree against earlier releases on the test cluster.
#
#   hack/skew.sh [--plain] [COMMIT...]     default: the commit of format 1, and the last release
#
# Each is upgraded from, with clusters that it made. Except for format 1, whose agents only have to be replaced, operator and agents
# are also mixed, the operator is rolled back, and timelines, login tokens and a release of the etcd chart are upgraded. With --plain
# the mixed clusters have no TLS. SCENARIO names other scenarios to run with each commit.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

format_1=ccbdba2
plain=()
if [[ ${1:-} == --plain ]]; then
	plain=(--plain)
	shift
fi
commits=("$@")
((${#commits[@]})) || commits=("$format_1" "$(basename "$(dirname tests/compatibility/releases/*/version.txt)")")

cargo build --locked -q --workspace --bin kubectl-muster
for commit in "${commits[@]}"; do
	built=$(hack/earlier-images.sh "$commit")
	scenarios=(skew-upgrade)
	if [[ $(git rev-parse "$commit") != "$format_1"* ]]; then
		{ hack/helm.sh && hack/age.sh; } >/dev/null
		scenarios+=(skew skew-mixed skew-data skew-chart)
	fi
	[[ -z ${SCENARIO:-} ]] || IFS=, read -ra scenarios <<<"$SCENARIO"
	say "$commit: ${scenarios[*]}"
	MUSTER_EARLIER_RELEASE=$(<"$built/version")
	export MUSTER_EARLIER_RELEASE MUSTER_EARLIER_DEPLOY=$built/deploy
	hack/on-bed.sh bash -c "'$TESTBED' load '$built'/*.tar && target/debug/muster-e2e run ${plain[*]} ${scenarios[*]}"
done
