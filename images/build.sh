#!/usr/bin/env bash
# Builds the images as archives in out/images: agent.tar, operator.tar and
# backup.tar, for `ctr images import`, `kind load image-archive` or `docker load`.
#
#   images/build.sh [agent|operator|backup|e2e]...     default: the first three
#
# TAG         the images' tag            default: the workspace's version
# REGISTRY    what precedes their names  default: registry.invalid/muster
# BUILDER     buildah, docker or podman  default: the first that works
# COMPILE     host or container          default: host on Linux with Rust and Go
# RUST_IMAGE, GO_IMAGE                   other base images for COMPILE=container, such as a mirror's
# PLATFORM    linux/amd64 or linux/arm64 default: this machine's; the archives of another one are in a folder of their own,
#             such as out/images/arm64
# OUT         the folder for the archives instead
# PROFILE     cargo's profile            default: release; dev reuses what the tests have compiled
set -euo pipefail
export CARGO_PROFILE_RELEASE_LTO=${CARGO_PROFILE_RELEASE_LTO:-fat}
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../hack/lib.sh"
# shellcheck source=images/builder.sh
source images/builder.sh

(($#)) || set -- agent operator backup
tag=${TAG:-$VERSION}
machine=linux/$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
export PLATFORM=${PLATFORM:-$machine}
[[ $PLATFORM == linux/amd64 || $PLATFORM == linux/arm64 ]] || die "PLATFORM is linux/amd64 or linux/arm64, not $PLATFORM"
out=$ROOT/out/images
[[ $PLATFORM == "$machine" ]] || out=$out/${PLATFORM#*/}
out=${OUT:-$out}
revision=$(git describe --always --abbrev=40 --match='' --dirty=-changed 2>/dev/null || echo unknown)

need_builder
mkdir -p "$out"
work=$(mktemp -d "$out/work.XXXXXX")
trap 'chmod -R u+w "$work"; rm -rf "$work"' EXIT
builder=("$BUILDER")
options=(--file "$ROOT/Containerfile" --platform "$PLATFORM"
	--label "org.opencontainers.image.version=$tag" --label "org.opencontainers.image.revision=$revision")
[[ $BUILDER != buildah ]] || options+=(--isolation chroot --format oci --timestamp 0 --identity-label=false)
# With attestations, Docker makes an index of each image, which cannot be added to another index.
export DOCKER_BUILDKIT=1 BUILDX_NO_DEFAULT_ATTESTATIONS=1

if compiles_on_host; then
	context=$work/programs
	images/compile.sh rust "$context" "$@"
	images/compile.sh go "$context" "$@"
	options+=(--quiet --build-arg PROGRAMS=prebuilt)
	# Nothing is worth caching, and this driver works everywhere.
	[[ $BUILDER != buildah ]] || builder+=(--storage-driver vfs --root "$work/storage" --runroot "$work/run")
else
	say "compiling in a container, with $BUILDER"
	context=$ROOT
	options+=(--build-arg "PARTS=$*")
	for name in PROFILE CARGO_PROFILE_RELEASE_LTO RUST_IMAGE GO_IMAGE; do
		[[ -z ${!name:-} ]] || options+=(--build-arg "$name=${!name}")
	done
	[[ $BUILDER != buildah ]] || options+=(--layers)
fi

for part in "$@"; do
	image=${REGISTRY:-registry.invalid/muster}/$part:$tag
	file=$out/$part.tar
	rm -f "$file"
	"${builder[@]}" build "${options[@]}" --target "$part" --tag "$image" "$context" >&2
	if [[ $BUILDER == buildah ]]; then
		"${builder[@]}" push --quiet "$image" "docker-archive:$file:$image"
		# buildah 1.28 would take this image for the next build of the same programs, with its old labels.
		"${builder[@]}" rmi "$image" >/dev/null
	else
		"$BUILDER" save --output "$file" "$image"
	fi
	echo "$image  $(wc -c <"$file" | awk '{ printf "%.1f MB", $1 / 1000000 }')  $file"
done
