#!/usr/bin/env bash
# Writes the names of the metrics that a release of etcd exports, for the check of alerts and dashboards:
#   tests/deploy/monitoring/etcd-metrics.sh "$(tests/testbed/testbed etcd-dir 3.6.18)" >tests/deploy/monitoring/exported/etcd-3.6.txt
# Three members run for a moment, one of which is killed: some metrics exist only once something has failed.
set -euo pipefail

PROGRAMS=$1
FOLDER=$(mktemp -d)
MEMBERS=()
trap 'kill "${MEMBERS[@]}" 2>/dev/null || true; wait; rm -rf "$FOLDER"' EXIT

peer() { echo "http://127.0.0.1:3240$1"; }
client() { echo "http://127.0.0.1:3241$1"; }

for member in 0 1 2; do
	"$PROGRAMS/etcd" --name "$member" --data-dir "$FOLDER/$member" \
		--listen-peer-urls "$(peer $member)" --initial-advertise-peer-urls "$(peer $member)" \
		--listen-client-urls "$(client $member)" --advertise-client-urls "$(client $member)" \
		--initial-cluster "0=$(peer 0),1=$(peer 1),2=$(peer 2)" 2>"$FOLDER/$member.log" &
	MEMBERS+=($!)
done
curl --silent --fail --retry 60 --retry-delay 1 --retry-all-errors --output "$FOLDER/ready" "$(client 0)/readyz"
"$PROGRAMS/etcdctl" --endpoints "$(client 0)" put key value >&2
kill -9 "${MEMBERS[2]}"
# Until a member has failed to reach it, and the others have measured the way to each other.
until curl --silent --fail "$(client 0)/metrics" "$(client 1)/metrics" >"$FOLDER/metrics" &&
	grep -q '^etcd_network_peer_sent_failures_total' "$FOLDER/metrics" &&
	grep -q '^etcd_network_peer_round_trip_time_seconds' "$FOLDER/metrics"; do
	sleep 0.2
done
# Metrics for debugging may change with any release.
grep -oE '^(etcd|grpc|process)_[a-z_]+' "$FOLDER/metrics" | grep -v '^etcd_debugging_' | LC_ALL=C sort -u
