#!/usr/bin/env bash
# A RUSTC_WRAPPER that links a second copy of the images' programs into target/debug/static/, as a release does: static, and aborting
# at a panic. Both are decided when a program is linked, so tests and test images share every library; RUSTFLAGS would make Cargo
# compile them all again. The tests keep the dynamic copy, because those of muster-backup confine it with LD_PRELOAD.
#
# It needs bash, because dash drops variables such as CARGO_BIN_EXE_muster-agent.
programs=${STATIC_PROGRAMS:-muster-agent muster-launcher muster-operator muster-backup}
[[ " $programs " == *" ${CARGO_BIN_NAME:-none} "* && $* == *" --crate-type bin --emit=dep-info,link "* ]] || exec "$@"

"$@" || exit
again=()
for argument in "$@"; do
	case ${previous:-}:$argument in
	--out-dir:*) argument=${argument%/build/*}/static && mkdir -p "$argument" ;;
	-C:extra-filename=*) argument=extra-filename= ;;
	-C:incremental=*) argument+=/static ;;
	esac
	again+=("$argument")
	previous=$argument
done
exec "${again[@]}" -C target-feature=+crt-static -C panic=abort -C strip=symbols --cap-lints allow
