#!/usr/bin/env bash
# Prints the path of an image archive with Debian's busybox. It stands in for the image of the manual and of the etcd chart's
# volumePermissions, which the test cluster cannot pull.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=tests/testbed/lib/images.sh
source tests/testbed/lib/images.sh

archive=$CACHE/images/busybox-1.37.tar
if [[ ! -f $archive ]]; then
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	(cd "$work" && apt-get download busybox-static >&2 && dpkg-deb --extract busybox-static_*.deb package)
	mkdir -p "$work/root/bin" "$CACHE/images"
	find "$work/package" -type f -path '*/bin/busybox' -exec cp {} "$work/root/bin/" \;
	for name in sh cat chown rm sleep tar; do ln -s busybox "$work/root/bin/$name"; done
	echo '{"Env": ["PATH=/bin"]}' >"$work/config"
	oci_archive docker.io/library/busybox:1.37 "$work/root" "$work/config" "$work/layout" "$work/archive"
	mv "$work/archive" "$archive"
fi
echo "$archive"
