#!/usr/bin/env bash
# Cargo calls this instead of rustc for hack/coverage.sh. It adds counters to the core and the agent only.
set -euo pipefail

case ${CARGO_PKG_NAME:-} in
# The fault tests kill agents, so the counters must be in a mapped file all the time.
muster-membership | muster-agent) exec "$@" -C instrument-coverage -C llvm-args=-runtime-counter-relocation ;;
*) exec "$@" ;;
esac
