#!/usr/bin/env bash
# Compiles the static programs of some images into a folder. It runs on a Linux host, and in the stages of the Containerfile.
#
#   images/compile.sh rust|go FOLDER IMAGE...     PLATFORM and PROFILE are described in images/build.sh
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../hack/lib.sh"
# shellcheck source=hack/cross.sh
source hack/cross.sh

(($# >= 3)) || die "usage: compile.sh rust|go FOLDER IMAGE..."
folder=$(realpath -m "$2")
parts=("${@:3}")
built=${CARGO_TARGET_DIR:-target}

# file_of PROGRAM
file_of() { if [[ ${PROFILE:-} == dev ]]; then echo "$built/static/${1//-/_}"; else echo "$built/$1"; fi; }

# link_test_builds PROGRAM...: uses what `cargo test --workspace` has compiled, so that no dependency is compiled again.
link_test_builds() {
	local program
	[[ -z $FOREIGN ]] || die "PROFILE=dev builds only for this machine: use PROFILE=demo for $PLATFORM"
	for program in "$@"; do
		# Cargo does not notice a wrapper, but it links a program again whose file is missing.
		[[ ! -f $built/$program || $(file_of "$program") -nt $built/$program ]] || find "$built/build" -samefile "$built/$program" -delete
	done
	STATIC_PROGRAMS=$* RUSTC_WRAPPER=$ROOT/images/link-static.sh cargo build --locked --workspace "${@/#/--bin=}"
}

compile_rust() {
	local program programs=("${parts[@]/#/muster-}") profile=${PROFILE:-release}
	[[ " ${parts[*]} " != *" agent "* ]] || programs+=(muster-launcher)
	for_platform "${PLATFORM:-}"
	if [[ $profile == dev ]]; then
		built=$built/debug
		link_test_builds "${programs[@]}"
	else
		built=$built/$TARGET/$profile
		RUSTFLAGS=$(static_flags) cargo build --locked --profile "$profile" --target "$TARGET" "${parts[@]/#/--package=muster-}"
	fi
	for program in "${programs[@]}"; do
		install -m 755 "$(file_of "$program")" "$folder/$program"
		[[ $(readelf --program-headers "$folder/$program") != *INTERP* ]] || die "$program is not static"
		[[ -n $FOREIGN ]] || "$folder/$program" --version >/dev/null ||
			die "$program does not run; glibc 2.36 or newer is needed to build it, so set COMPILE=container"
		[[ -n $FOREIGN ]] || reports_errors "$folder/$program"
	done
}

# reports_errors FILE: checks that the program prints an ordinary error even if RUST_BACKTRACE is set, as it is by people in trouble.
reports_errors() {
	local arguments output status=0 nowhere=/dev/null/missing
	case ${1##*/} in
	muster-agent) arguments=(install "$nowhere") ;;
	# Outside a pod, it finds no agent.
	muster-launcher) arguments=(defrag) ;;
	muster-operator) arguments=(certificates --namespace any --duration never) ;;
	muster-backup) arguments=(list --store "file://$nowhere") ;;
	*) return 0 ;;
	esac
	output=$(RUST_BACKTRACE=1 "$1" "${arguments[@]}" 2>&1) || status=$?
	[[ $status == 1 && -n $output ]] || die "with RUST_BACKTRACE=1, an error ends ${1##*/} with status $status and the message '$output'"
}

# Only the image with the scenarios has a Go program.
compile_go() {
	[[ " ${parts[*]} " == *" e2e "* ]] || return 0
	[[ -z ${PLATFORM:-} ]] || export GOARCH=${PLATFORM#*/}
	CGO_ENABLED=0 go build -C tests/testbed/build/kube "${GO_FLAGS[@]}" -ldflags="-s -w" -o "$folder/kubectl" k8s.io/kubernetes/cmd/kubectl
	chmod 755 "$folder/kubectl"
}

mkdir -p "$folder"
"compile_$1"
