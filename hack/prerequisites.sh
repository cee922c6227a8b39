#!/usr/bin/env bash
# Installs the Debian packages that a job needs, if it runs as root, and names everything else that is missing.
#
#   hack/prerequisites.sh [images|release|demo|checks|quick|unit|tests]     default: checks
#
# images   compiling Muster, and building its images
# release  that, and the linker for the other architecture
# demo     images, and a minimal test cluster
# checks   images, and the linters
# quick    the compilers, and the network tools of `make test`
# unit     that, the linters, and a Lua client: all that the tests without root need
# tests    that, the complete test cluster, and the disks of the fault tests
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=images/builder.sh
source images/builder.sh

JOB=${1:-checks}
GO=1.27
# command:package
PACKAGES=(make:make gcc:gcc cc:libc6-dev readelf:binutils curl:curl protoc:protobuf-compiler jq:jq git:git)
[[ $JOB == quick || $JOB == unit ]] || find_builder >/dev/null || PACKAGES+=(buildah:buildah)
NETWORK=(ip:iproute2 iptables:iptables unshare:util-linux)
case $JOB in
images | demo) ;;
checks) PACKAGES+=(shellcheck:shellcheck) ;;
quick) PACKAGES+=("${NETWORK[@]}" openssl:openssl) ;;
unit | tests) PACKAGES+=("${NETWORK[@]}" shellcheck:shellcheck luajit:luajit openssl:openssl ssh-keygen:openssh-client) ;;
release)
	if [[ $(uname -m) == aarch64 ]]; then
		PACKAGES+=("x86_64-linux-gnu-gcc:gcc-x86-64-linux-gnu libc6-dev-amd64-cross")
	else
		PACKAGES+=("aarch64-linux-gnu-gcc:gcc-aarch64-linux-gnu libc6-dev-arm64-cross")
	fi
	;;
*) die "usage: prerequisites.sh [images|release|demo|checks|quick|unit|tests]" ;;
esac
[[ $JOB != tests ]] || PACKAGES+=(mkfs.ext4:e2fsprogs xfs_io:xfsprogs fsfreeze:util-linux)

have() { PATH=$PATH:/usr/sbin:/sbin command -v "$1" >/dev/null; }

missing_packages() {
	local entry
	for entry in "${PACKAGES[@]}"; do
		have "${entry%%:*}" || tr ' ' '\n' <<<"${entry#*:}"
	done
	# etcd's protobuf definitions import this file.
	[[ -f /usr/include/google/protobuf/descriptor.proto ]] || echo libprotobuf-dev
	[[ ${PACKAGES[*]} != *luajit* ]] || luajit -e 'require("cjson")' 2>/dev/null || echo lua-cjson
}

# Go 1.21 and later download a newer toolchain by themselves, unless GOTOOLCHAIN forbids it.
go_will_do() {
	local version
	version=$(go env GOVERSION) && version=${version#go}
	at_least "$GO" "$version" || { at_least 1.21 "$version" && [[ $(go env GOTOOLCHAIN) != local* ]]; }
}

missing_toolchains() {
	local rust
	rust=$(sed -n 's/^channel = "\(.*\)"$/\1/p' rust-toolchain.toml)
	if ! have cargo; then
		echo "cargo in PATH: install rustup (https://rustup.rs), which installs Rust $rust"
	elif ! cargo --version >/dev/null 2>&1; then
		echo "Rust $rust: run 'rustup toolchain install $rust'"
	elif ! at_least "cargo $rust" "$(cargo --version)"; then
		echo "Rust $rust or newer: install rustup (https://rustup.rs); this is $(cargo --version)"
	fi
	if ! have go; then
		echo "go in PATH: install Go $GO or newer (https://go.dev/dl)"
	elif ! go_will_do; then
		echo "Go $GO or newer (https://go.dev/dl): this is $(go env GOVERSION)"
	fi
}

missing_linters() {
	if have cargo && ! { cargo fmt --version && cargo clippy --version; } >/dev/null 2>&1; then
		echo "rustfmt and clippy: run 'rustup component add rustfmt clippy'"
	fi
	hack/prometheus.sh promtool >/dev/null || echo "promtool: it comes with Prometheus (https://prometheus.io/download)"
}

mapfile -t packages < <(missing_packages)
if ((${#packages[@]} && EUID == 0)) && have apt-get; then
	hack/apt-install.sh "${packages[@]}" || true
	mapfile -t packages < <(missing_packages)
fi
mapfile -t lacks < <(
	((${#packages[@]} == 0)) || echo "these packages, by their Debian names (root installs them automatically): ${packages[*]}"
	missing_toolchains
	[[ ${PACKAGES[*]} != *shellcheck* ]] || missing_linters
)
status=0
if ((${#lacks[@]})); then
	echo "This machine lacks:" >&2
	printf '  - %s\n' "${lacks[@]}" >&2
	status=1
fi
case $JOB in
demo) "$TESTBED" check --minimal || status=1 ;;
tests) "$TESTBED" check || status=1 ;;
esac
exit "$status"
