#!/usr/bin/env bash
# Runs the arm64 programs of the images under QEMU: the agent and the launcher scale real etcd, and the others start.
#
#   tests/deploy/release/arm64.sh FOLDER     the folder has the images' files
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../../hack/lib.sh"

# The start of an ELF header: 64 bits, little endian, an executable or a position-independent one, for AArch64. The mask leaves out
# the ABI, and the bit in which those two types differ.
MAGIC='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
MASK='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'

# emulated COMMAND...: only the command's own user namespace gets the handler. Before Linux 6.7, the mount fails.
emulated() {
	local qemu
	# Installing the package would register its handlers on the machine.
	qemu=$(hack/debian-program.sh qemu-aarch64-static qemu-user-static)
	# shellcheck disable=SC2016 # expands in the inner shell
	unshare --user --map-root-user --mount sh -ec '
		mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc ||
			{ echo "a binfmt_misc in a user namespace needs Linux 6.7 and the module binfmt_misc" >&2 && exit 1; }
		printf %s "$0" >/proc/sys/fs/binfmt_misc/register
		exec "$@"' ":aarch64:M::$MAGIC:$MASK:$qemu:F" "$@"
}

(($# == 1)) || die "usage: arm64.sh FOLDER"
folder=$1
run=(emulated)
[[ $(uname -m) != aarch64 ]] || run=()

for program in agent launcher operator backup; do
	[[ $(readelf --file-header "$folder/muster-$program") == *AArch64* ]] || die "muster-$program is not for arm64"
done
for program in operator backup; do
	version=$("${run[@]}" "$folder/muster-$program" --version)
	[[ $version == *"$VERSION"* ]] || die "the arm64 muster-$program says '$version'"
done
# muster-faults takes the agent and the launcher from its own folder.
cargo build --locked -q --workspace --bin muster-faults
cp "${CARGO_TARGET_DIR:-target}/debug/muster-faults" "$folder/"
"$TESTBED" etcd-dir default >/dev/null
"${run[@]}" "$folder/muster-faults" scaling
