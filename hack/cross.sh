# shellcheck shell=bash
# Building for this machine, or for one with another processor. For those who source this.

# for_platform [PLATFORM]: sets PLATFORM (linux/amd64 or linux/arm64; by default this machine's), TARGET, which is Rust's name of
# it, and FOREIGN, which is empty for this machine. For another one it finds the linker, and adds Rust's standard library.
for_platform() {
	local host machine linker processor triple
	host=$(rustc -vV | sed -n 's/^host: //p')
	case $host in
	x86_64-unknown-linux-gnu) machine=linux/amd64 ;;
	aarch64-unknown-linux-gnu) machine=linux/arm64 ;;
	*) no_platform "static programs are built on Linux with the gnu toolchain, not on $host" ;;
	esac
	PLATFORM=${1:-$machine}
	case $PLATFORM in
	linux/amd64) processor=x86_64 ;;
	linux/arm64) processor=aarch64 ;;
	*) no_platform "the platform is linux/amd64 or linux/arm64, not $PLATFORM" ;;
	esac
	TARGET=$processor-unknown-linux-gnu FOREIGN=
	[[ $PLATFORM != "$machine" ]] || return 0
	# shellcheck disable=SC2034 # for those who source this
	FOREIGN=yes
	linker=$processor-linux-gnu-gcc
	command -v "$linker" >/dev/null ||
		no_platform "$linker is missing, which links for $PLATFORM (Debian: apt-get install gcc-${processor/_/-}-linux-gnu libc6-dev-${PLATFORM#*/}-cross)"
	rustup target add "$TARGET" >&2 || no_platform "rustup cannot add Rust's standard library for $PLATFORM"
	triple=${TARGET//-/_}
	export "CARGO_TARGET_${triple^^}_LINKER=$linker" "CC_$triple=$linker"
}

# static_flags: RUSTFLAGS for a binary that needs no C library. Panics name source files, so this machine's folders get fixed names.
static_flags() {
	echo "-C target-feature=+crt-static --remap-path-prefix=$(realpath -m "${CARGO_TARGET_DIR:-target}")=/muster/target" \
		"--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=/cargo"
}

no_platform() {
	printf '%s: %s\n' "${0##*/}" "$*" >&2
	exit 1
}
