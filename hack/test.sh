#!/usr/bin/env bash
# `make test`: every check of a commit, and a table of the stages' times.
#
#   hack/test.sh [STAGE...]     default: all; --list prints their names
#
# The stages on real clusters mostly wait. So they start as soon as their programs are built, and the stages that only compute use the
# time in between. Without root, the stages that need it are left out and named; if CI is set, that is an error.
set -uo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=hack/stages.sh
source hack/stages.sh

ON_CLUSTER=(scenarios churn healing)
NEED_ROOT=(faults "${ON_CLUSTER[@]}")
RUST_TESTS=(unit users replay archive)
ALL=(lint clippy rustdoc go-tests "${RUST_TESTS[@]}" "${NEED_ROOT[@]}")

# One build serves the tests and the images, and one set of Go flags serves all tools and tests.
export PROFILE=dev RUSTC_WRAPPER=$ROOT/images/link-static.sh CGO_ENABLED=0 GOFLAGS="${GO_FLAGS[*]}" GOGC=400 GOMEMLIMIT=2GiB

choose_stages() {
	local name
	chosen=' '
	for name in "$@"; do
		[[ " ${ALL[*]} " == *" $name "* ]] || die "there is no stage '$name'. STAGES takes, with commas: ${ALL[*]}"
		if ((EUID == 0)) || [[ " ${NEED_ROOT[*]} " != *" $name "* ]]; then
			chosen+="$name "
		elif [[ -n ${CI:-} ]]; then
			die "the stage $name needs root, and CI skips no stage"
		else
			record "$name" "not run: it needs root"
		fi
	done
}

# wants STAGE...: succeeds if any of them is chosen
wants() {
	local name
	for name in "$@"; do [[ $chosen != *" $name "* ]] || return 0; done
	return 1
}

# check STAGE COMMAND...
check() { ! wants "$1" || run "$@"; }

# A cluster from an earlier run would keep its Kubernetes version and its objects.
start_cluster() {
	"$TESTBED" down || return
	hack/e2e-programs.sh --suite ci && go build -C tests/churn-check -o "$ROOT/out/churn-check" . && hack/install.sh
}

# These do not call Cargo, whose lock the other stages hold.
stages_that_wait() {
	check scenarios target/debug/muster-e2e run --suite ci --except node-healed --jobs 3
	check churn target/debug/muster-e2e churn --minutes 1
	check faults target/debug/muster-faults run --quick
}

stages_that_compile() {
	! wants "${RUST_TESTS[@]}" || run test-programs when_idle cargo test --locked --workspace --no-run
	check clippy when_idle make verify-clippy
	check rustdoc when_idle make verify-docs
}

stages_without_rust() {
	check lint when_idle make lint
	check go-tests when_idle make go-tests monitoring-tests
}

stages_on_real_etcd() {
	check archive make archive ETCD=default
	check users make users ETCD=default
	check replay make replay
}

finish() {
	local status=$? name
	stop_stages
	! wants "${ON_CLUSTER[@]}" || "$TESTBED" down
	for name in $chosen; do
		grep -q $'\t'"$name"$'\t' "$RESULTS/stages.tsv" || { record "$name" "not run: the run ended early" && status=1; }
	done
	print_stages
	print_failures
	all_passed || die "the output of each stage is above, and in $RESULTS/"
	exit "$status"
}

[[ ${1:-} != --list ]] || exec printf '%s\n' "${ALL[@]}"
[[ $(uname -s) == Linux ]] || die "'make test' needs Linux. With a cluster such as kind, try 'make e2e CONTEXT=NAME'"
rm -rf "$RESULTS"
mkdir -p "$RESULTS" && touch "$RESULTS/stages.tsv" || exit
(($#)) || set -- "${ALL[@]}"
choose_stages "$@"
trap finish EXIT
trap 'exit 130' INT TERM

if wants "${NEED_ROOT[@]}"; then job=tests; else job=unit; fi
run prerequisites hack/prerequisites.sh "$job" || exit

! wants "${NEED_ROOT[@]}" || beside run programs cargo build --locked --workspace --bins
! wants "${ON_CLUSTER[@]}" || beside run tools "$TESTBED" build
wait
all_passed || exit
! wants "${ON_CLUSTER[@]}" || run cluster start_cluster || exit

beside stages_that_wait
beside stages_that_compile
beside stages_without_rust
wait

# These have timeouts, so they cannot run on what the clusters leave over. A healing only waits, for minutes.
beside check healing target/debug/muster-e2e run node-healed
beside check unit make rust-tests
beside stages_on_real_etcd
wait
