#!/usr/bin/env bash
# Runs the Rust tests that a plain `cargo test` leaves out, except those that need etcd or take many minutes.
#
#   hack/rust-tests.sh model|repository|long
#
# model       a short search of the membership model
# repository  the tests of the packages in tests/: style, compatibility with each release, metrics, and the harnesses themselves
# long        the model's other searches, and the tests that are marked #[ignore = "make long-tests: WHY"]
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

SHORT_SEARCH=model::two_seats_without_an_operator

# With a package instead of the workspace, Cargo would choose other features, and compile most dependencies again.
cargo_test() { cargo test --locked --workspace --no-fail-fast "$@"; }

# passes COUNT COMMAND...: a filter that matches no test is no error for Cargo.
passes() {
	"${@:2}" | awk -v wanted="$1" '
		{ print; fflush() }
		/^test result: / { passed += $4 }
		END { if (passed != wanted) { print "error: " passed + 0 " tests passed, instead of " wanted; exit 1 } }'
}

repository_targets() {
	cargo metadata --no-deps --format-version 1 | jq -r '
		.workspace_default_members as $default | .packages[] | select(.id | IN($default[]) | not)
		| .targets[] | select(.test and .name != "searches") | "--\(.kind[0])=\(.name)"'
}

long_tests() {
	grep -rh --include='*.rs' --after-context=1 '#\[ignore = "make long-tests' agent backup crates operator plugin |
		sed -n '/#\[ignore/ { n; s/.*fn \([a-z0-9_]*\).*/\1/; p; }'
}

case ${1:-} in
model) passes 1 cargo_test --test searches -- --exact "$SHORT_SEARCH" ;;
repository)
	mapfile -t targets < <(repository_targets)
	cargo_test "${targets[@]}"
	;;
long)
	mapfile -t names < <(long_tests)
	passes "${#names[@]}" cargo_test -- --ignored "${names[@]}"
	cargo_test --test searches -- --exact --skip "$SHORT_SEARCH"
	;;
*) die "usage: rust-tests.sh model|repository|long" ;;
esac
