#!/usr/bin/env bash
# `make test` and `make test-all`: runs stages, and prints a table of their times.
#
#   hack/test.sh [STAGE|GROUP...]     default: all; --list prints the stages' names
#
# The groups are quick (`make test`), rest (the others), all, and unit (the Rust tests that need no etcd). The quick stages go first, and
# a failure among them ends the run. The stages on real clusters mostly wait, so the linters use the time in between. Without root, the
# stages that need it are left out and named; if CI is set, that is an error.
set -uo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=hack/stages.sh
source hack/stages.sh

[[ $(uname -s) == Linux ]] || die "'make test' needs Linux. With a cluster such as kind, try 'make e2e CONTEXT=NAME'"

ON_CLUSTER=(scenarios churn healing)
NEED_ROOT=(faults "${ON_CLUSTER[@]}")
QUICK=(product model scaling)
REST=(lint repository clippy rustdoc go-tests long-tests users replay archive "${NEED_ROOT[@]}")
ALL=("${QUICK[@]}" "${REST[@]}")
declare -A GROUP=([quick]=${QUICK[*]} [rest]=${REST[*]} [all]=${ALL[*]} [unit]="product model repository long-tests")

# One set of Go flags serves all tools and tests.
export PROFILE=dev CGO_ENABLED=0 GOFLAGS="${GO_FLAGS[*]}" GOGC=400 GOMEMLIMIT=2GiB

choose_stages() {
	local name names=''
	chosen=' '
	for name in "$@"; do names+=" ${GROUP[$name]:-$name}"; done
	for name in $names; do
		[[ " ${ALL[*]} " == *" $name "* ]] || die "there is no stage '$name'. STAGES takes, with commas: ${ALL[*]} ${!GROUP[*]}"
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

can_make_namespaces() {
	local user=()
	((EUID == 0)) || user=(--map-root-user)
	XTABLES_LOCKFILE=/dev/null PATH=$PATH:/usr/sbin:/sbin \
		unshare "${user[@]}" --net --mount iptables --table nat --append OUTPUT --jump REDIRECT && return
	echo "error: the stage scaling needs a network namespace with iptables, which this system denies to this user. Run it as root," \
		"or leave it out: make test STAGES=product,model"
	return 1
}

# etcd is built while Cargo leaves a core idle, but not beside the tests, which have timeouts.
quick_stages() {
	! wants scaling || beside run etcd "$TESTBED" etcd-dir default
	beside run compile compile_quick_stages
	wait
	all_passed || return
	check product cargo test --locked --no-fail-fast
	check model hack/rust-tests.sh model
	check scaling target/debug/muster-faults scaling
	all_passed
}

compile_quick_stages() {
	! wants product || cargo test --locked --no-run || return
	! wants scaling || cargo build --locked --workspace --bin muster-agent --bin muster-launcher --bin muster-faults
}

stages_before_the_cluster() {
	check repository hack/rust-tests.sh repository
	! wants "${NEED_ROOT[@]}" || run programs cargo build --locked --workspace --bins
}

# A cluster from an earlier run would keep its Kubernetes version and its objects.
start_cluster() {
	"$TESTBED" down || return
	hack/e2e-programs.sh --suite ci && go build -C tests/tools/churn-check -o "$ROOT/out/churn-check" . && hack/install.sh
}

# These do not call Cargo, whose lock the other stages hold.
stages_that_wait() {
	check scenarios target/debug/muster-e2e run --suite ci --except node-healed --jobs 3
	check churn target/debug/muster-e2e churn --minutes 1
	check faults target/debug/muster-faults run --quick
}

stages_that_compile() {
	! wants long-tests users replay archive || run test-programs when_idle cargo test --locked --workspace --no-run
	check clippy when_idle make verify-clippy
	check rustdoc when_idle make verify-docs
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
rm -rf "$RESULTS"
mkdir -p "$RESULTS" && touch "$RESULTS/stages.tsv" || exit
(($#)) || set -- all
choose_stages "$@"
trap finish EXIT
trap 'exit 130' INT TERM

if wants "${NEED_ROOT[@]}"; then job=tests; elif wants "${REST[@]}"; then job=unit; else job=quick; fi
run prerequisites hack/prerequisites.sh "$job" || exit
! wants scaling || run namespaces can_make_namespaces || exit
# One build serves the tests and the images.
! wants "${ON_CLUSTER[@]}" || export RUSTC_WRAPPER=$ROOT/images/link-static.sh

! wants "${QUICK[@]}" || quick_stages || exit

beside check lint make lint
beside stages_before_the_cluster
! wants "${ON_CLUSTER[@]}" || beside run tools "$TESTBED" build
wait
all_passed || exit
! wants "${ON_CLUSTER[@]}" || run cluster start_cluster || exit

beside stages_that_wait
beside stages_that_compile
beside check go-tests when_idle make go-tests monitoring-tests
wait

# These have timeouts, so they cannot run on what the clusters leave over. A healing only waits, for minutes.
beside check healing target/debug/muster-e2e run node-healed
beside check long-tests hack/rust-tests.sh long
beside stages_on_real_etcd
wait
