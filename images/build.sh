#!/usr/bin/env bash
# Builds the images as archives in out/images: agent.tar, operator.tar and
# backup.tar, for `ctr images import`, `kind load image-archive` or `docker load`.
#
#   images/build.sh [agent|operator|backup]...     default: all
#
# No daemon is needed: buildah is used if it is there, else docker.
# TAG         the images' tag            default: the workspace's version
# REGISTRY    what precedes their names  default: registry.invalid/muster
# BUILDER     buildah or docker          default: what is there
# PLATFORM    linux/amd64 or linux/arm64 default: this machine's; the archives of another one are in a folder of their own,
#             such as out/images/arm64
# OUT         the folder for the archives instead
# PROFILE     cargo's profile            default: release
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
cd "$root"

version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml | head -n 1)
tag=${TAG:-$version}
registry=${REGISTRY:-registry.invalid/muster}
binaries=${CARGO_TARGET_DIR:-target}
out=$root/out/images
parts=("$@")
[ ${#parts[@]} -gt 0 ] || parts=(agent operator backup)

fail() {
	echo "images/build.sh: $*" >&2
	exit 1
}

# shellcheck source=hack/cross.sh
source hack/cross.sh
for_platform "${PLATFORM:-}"
[ -z "$FOREIGN" ] || out=$out/${PLATFORM#*/}
out=${OUT:-$out}
profile=${PROFILE:-release}

builder() {
	if [ -n "${BUILDER:-}" ]; then
		echo "$BUILDER"
	elif command -v buildah >/dev/null; then
		echo buildah
	elif docker info >/dev/null 2>&1; then
		echo docker
	else
		fail "neither buildah nor a docker daemon is there (Debian: apt-get install buildah)"
	fi
}

# Static binaries: the images have no C library.
compile() {
	local packages=()
	for part in "${parts[@]}"; do packages+=(-p "muster-$part"); done
	RUSTFLAGS=$(static_flags) cargo build --locked --profile "$profile" --target "$TARGET" "${packages[@]}"
}

# The programs of an image.
programs() {
	case $1 in
	agent) echo muster-agent muster-launcher ;;
	backup) echo muster-backup age ;;
	*) echo "muster-$1" ;;
	esac
}

# The file of a program that is built.
built() {
	case $1 in
	age) hack/age.sh ;;
	*) echo "$binaries/$TARGET/$profile/$1" ;;
	esac
}

# The folder that the container file sees holds the programs and nothing else.
stage() {
	local part=$1 context program
	context=$out/context-$part
	rm -rf "$context"
	mkdir -p "$context"
	for program in $(programs "$part"); do
		cp "$(built "$program")" "$context/"
		if readelf --program-headers "$context/$program" | grep -q INTERP; then
			fail "$program is not static"
		fi
		[ -n "$FOREIGN" ] || "$context/$program" --version >/dev/null ||
			fail "$program does not run; glibc 2.36 or newer is needed to build it"
	done
	echo "$context"
}

# The commit, with a word if the work tree has changes.
revision() {
	git describe --always --abbrev=40 --match='' --dirty=-changed 2>/dev/null || echo unknown
}

archive() {
	local part=$1 context=$2 image=$registry/$1:$tag file=$out/$1.tar
	local labels=(--label "org.opencontainers.image.version=$tag" --label "org.opencontainers.image.revision=$(revision)")
	rm -f "$file"
	case $(builder) in
	buildah)
		local buildah=(buildah --storage-driver vfs --root "$out/storage" --runroot "$out/run")
		"${buildah[@]}" build --platform "$PLATFORM" --isolation chroot --format oci --timestamp 0 --identity-label=false --quiet \
			"${labels[@]}" --tag "$image" --file "images/$part/Containerfile" "$context" >/dev/null
		"${buildah[@]}" push --quiet "$image" "docker-archive:$file:$image"
		;;
	docker)
		docker build --platform "$PLATFORM" --quiet "${labels[@]}" --tag "$image" --file "images/$part/Containerfile" "$context" >/dev/null
		docker save --output "$file" "$image"
		;;
	*) fail "BUILDER is buildah or docker" ;;
	esac
}

megabytes() {
	awk -v bytes="$(stat -c %s "$1")" 'BEGIN { printf "%.1f MB", bytes / 1000000 }'
}

mkdir -p "$out"
compile
for part in "${parts[@]}"; do
	context=$(stage "$part")
	archive "$part" "$context"
	for program in $(programs "$part"); do echo "$program  $(megabytes "$context/$program")"; done
	echo "$registry/$part:$tag  $(megabytes "$out/$part.tar")  $out/$part.tar"
	rm -rf "$context"
done
rm -rf "$out/storage" "$out/run"
