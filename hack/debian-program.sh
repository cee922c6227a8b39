#!/usr/bin/env bash
# Prints the path of a program: the one in PATH, or one that is extracted once from the first of these Debian packages that has it.
# For packages whose installation would start a server.
#
#   hack/debian-program.sh PROGRAM PACKAGE...
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

(($# >= 2)) || die "usage: debian-program.sh PROGRAM PACKAGE..."
program=$1
packages=("${@:2}")

extract() {
	local package
	for package in "${packages[@]}"; do
		(cd "$folder" && apt-get download "$package" && dpkg-deb --fsys-tarfile "$package"_*.deb | tar -x "./usr/bin/$program") \
			>>"$folder/log" 2>&1 && return
	done
	return 1
}

if command -v "$program"; then exit; fi
if [[ ! -x $CACHE/bin/$program ]]; then
	command -v apt-get >/dev/null || die "$program is not in PATH: install it (Debian has it in ${packages[-1]})"
	say "extracting $program from its Debian package"
	folder=$(mktemp -d)
	trap 'rm -rf "$folder"' EXIT
	# The package lists of a fresh machine are empty or out of date.
	extract || { apt-get update >/dev/null 2>&1 && extract; } || {
		cat "$folder/log" >&2
		die "found no $program in the packages ${packages[*]}"
	}
	mkdir -p "$CACHE/bin"
	mv "$folder/usr/bin/$program" "$CACHE/bin/"
fi
echo "$CACHE/bin/$program"
