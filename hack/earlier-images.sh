#!/usr/bin/env bash
# Builds the images of an earlier commit as release 0.0.1, once, and prints the folder with them and with its manifests.
#
#   hack/earlier-images.sh COMMIT
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

(($# == 1)) || die "usage: earlier-images.sh COMMIT"
commit=$(git rev-parse --verify --quiet "$1^{commit}") || die "$1 is no commit of this clone; a shallow one needs: git fetch --unshallow"
release=0.0.1
built=$ROOT/out/earlier/$commit
tree=$built.tree

if [[ ! -d $built ]]; then
	say "the images of $(git log -1 --format='%h %s' "$commit"), as release $release"
	rm -rf "$tree"
	trap 'rm -rf "$tree"' EXIT
	mkdir -p "$tree"
	# With the present time, so that cargo takes nothing of another commit for up to date.
	git archive "$commit" | tar --extract --touch --directory "$tree"
	version=$(sed -n 's/^version = "\(.*\)"$/\1/p' "$tree/Cargo.toml" | head -n 1)
	sed -i "0,/^version = \"$version\"$/s//version = \"$release\"/" "$tree/Cargo.toml"
	# The workspace's own packages have it in the lock file, too.
	sed -i "/^name = \"muster-/{n;s/\"$version\"/\"$release\"/}" "$tree/Cargo.lock"
	(cd "$tree" && CARGO_TARGET_DIR=$ROOT/target REGISTRY=registry.invalid/muster images/build.sh >&2)
	mv "$tree/deploy" "$tree/out/images/"
	mv "$tree/out/images" "$built"
fi
echo "$built"
