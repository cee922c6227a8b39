#!/usr/bin/env bash
# Builds the images of an earlier commit once, and prints the folder with them, its manifests and the file `version`. A commit with
# the version of this work tree is built as 0.8.0, so that its agents count as outdated but supported. Any other keeps its own.
#
#   hack/earlier-images.sh COMMIT
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

(($# == 1)) || die "usage: earlier-images.sh COMMIT"
commit=$(git rev-parse --verify --quiet "$1^{commit}") || die "$1 is no commit of this clone; a shallow one needs: git fetch --unshallow"
version=$(git show "$commit:Cargo.toml" | sed -n 's/^version = "\(.*\)"$/\1/p')
release=$version
[[ $release != "$VERSION" ]] || release=0.8.0
built=$ROOT/out/earlier/$commit
tree=$built.tree

if [[ ! -f $built/version ]]; then
	say "the images of $(git log -1 --format='%h %s' "$commit"), as release $release"
	rm -rf "$tree" "$built"
	trap 'rm -rf "$tree"' EXIT
	mkdir -p "$tree"
	# With the present time, so that cargo takes nothing of another commit for up to date.
	git archive "$commit" | tar --extract --touch --directory "$tree"
	# The Rust of this work tree builds it, so that no other has to be installed.
	rm "$tree/rust-toolchain.toml"
	sed -i "0,/^version = \"$version\"$/s//version = \"$release\"/" "$tree/Cargo.toml"
	# The workspace's own packages have it in the lock file, too.
	sed -i "/^name = \"muster-/{n;s/\"$version\"/\"$release\"/}" "$tree/Cargo.lock"
	# The trees share compiled dependencies. The earlier programs stay out of target/debug, where tests and images would pick them up.
	export CARGO_BUILD_BUILD_DIR=$ROOT/target CARGO_TARGET_DIR=$tree/target
	[[ ! -f $tree/images/link-static.sh ]] || sed -i 's|{argument%/[^}]*}|CARGO_TARGET_DIR/debug|' "$tree/images/link-static.sh"
	(cd "$tree" && REGISTRY=registry.invalid/muster images/build.sh >&2)
	mv "$tree/deploy" "$tree/out/images/"
	echo "$release" >"$tree/out/images/version"
	mv "$tree/out/images" "$built"
fi
echo "$built"
