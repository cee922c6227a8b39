#!/usr/bin/env bash
# A RUSTC_WRAPPER that links the images' programs as a release does: static, and aborting at a panic. Both are decided when a
# program is linked, so tests and test images can share every library. RUSTFLAGS would make Cargo compile them all again.
# It needs bash, because dash drops variables such as CARGO_BIN_EXE_muster-agent.
case "${CARGO_BIN_NAME:-}: $* " in
*" --test "*) ;;
muster-agent:* | muster-launcher:* | muster-operator:* | muster-backup:* | muster-e2e:*)
	exec "$@" -C target-feature=+crt-static -C panic=abort
	;;
esac
exec "$@"
