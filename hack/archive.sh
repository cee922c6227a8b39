#!/usr/bin/env bash
# archive.sh "VERSION_NAME..." ROUNDS SEED...: the continuous backup against real etcd. The versions run side by side, as the tests mostly wait.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

MUSTER_BBOLT=$(hack/bbolt.sh)
export MUSTER_BBOLT MUSTER_ROUNDS=$2
names=$1
seeds=("${@:3}")
tests=(cargo test --locked -q --workspace --test program)
hack/age.sh >/dev/null
"${tests[@]}" --no-run

# prove VERSION FOLDER: the fixed cases once, and the random workload with each seed
prove() {
	local only=real_etcd seed
	for seed in "${seeds[@]}"; do
		echo "seed $seed"
		MUSTER_ETCD=$2 MUSTER_SEED=$seed "${tests[@]}" "$only" -- --ignored --test-threads=8 || return 1
		only=real_etcd::seeded
	done 2>&1 | sed "/^$/d; s/^/etcd $1: /"
}

jobs=()
for name in $names; do
	folder=$("$TESTBED" etcd-dir "$name")
	prove "$name" "$folder" &
	jobs+=($!)
done
failed=0
for job in "${jobs[@]}"; do wait "$job" || failed=1; done
exit "$failed"
