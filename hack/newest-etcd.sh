#!/usr/bin/env bash
# Fails if etcd has a newer patch release than Muster's default. Go's module proxy lists the releases.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

default=$(sed -n 's/^pub const DEFAULT: &str = "\(.*\)";$/\1/p' crates/api/src/values/version.rs)
releases=$(go list -m -versions go.etcd.io/etcd/server/v3)
newest=$(tr ' ' '\n' <<<"$releases" | grep -E "^v${default%.*}\.[0-9]+$" | sort --version-sort | tail -n 1)
[[ $newest == "v$default" ]] ||
	die "the default etcd is $default, but $newest exists: read its changes, and update crates/api/src/values/version.rs, the etcd chart," \
		"the manual and tests/testbed/build/etcd/"
say "etcd $default is the newest patch release"
