# shellcheck shell=bash
# What the scripts here share. Each is started from anywhere and works in the
# work tree that it lies in.
#
# The scripts behind `make images`, `make deploy` and CONTEXT= also run on macOS, with bash 3.2 and without GNU's tools.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck disable=SC2034 # for those who source this
TESTBED=tests/testbed/testbed
cd "$ROOT" || exit 1
CACHE=${MUSTER_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/muster}
# shellcheck disable=SC2034 # for those who source this
VERSION=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml | head -n 1)
export MUSTER_STARTED=${MUSTER_STARTED:-$(date +%s)}
# The linker's pass over a whole program makes it a fifth smaller, and takes as long as all the rest: release images have it.
export CARGO_PROFILE_RELEASE_LTO=${CARGO_PROFILE_RELEASE_LTO:-off}
# The flags of the test cluster's programs. With the same ones, Go compiles each package once.
GO_FLAGS=(-trimpath -buildvcs=false -gcflags=all=-dwarf=false)

say() { printf '==> %s\n' "$*" >&2; }

# A line of progress, with the time since the outermost script started.
stage() {
	local elapsed=$(($(date +%s) - MUSTER_STARTED))
	say "$(printf '[%d:%02d]' $((elapsed / 60)) $((elapsed % 60))) $*"
}

die() {
	printf '%s: %s\n' "${0##*/}" "$*" >&2
	exit 1
}

# go_program NAME VERSION PACKAGE...: prints the path of a program that Go builds, static, once for this machine, or for GOARCH.
# Its own package is the last one.
go_program() {
	local name=$1 version=$2 package modules
	local cached=$CACHE/bin/$name-$version${GOARCH:+-$GOARCH}
	if [[ ! -x $cached/$name ]]; then
		command -v go >/dev/null || die "Go is missing, which builds $name: install it (https://go.dev/dl)"
		say "building $name $version"
		mkdir -p "$cached"
		folder=$(mktemp -d "$cached/build.XXXXXX")
		trap 'rm -rf "$folder"' EXIT
		modules=$(go env GOMODCACHE)
		for package in "${@:3}"; do
			CGO_ENABLED=0 GOBIN='' GOPATH=$folder GOMODCACHE=$modules go install "${GO_FLAGS[@]}" -ldflags="-s -w" "$package@$version" >&2
		done
		# Programs for other machines are a folder further down. Another process may do the same at this moment: each file appears
		# whole, and the program last.
		for package in "${@:3}"; do find "$folder/bin" -type f -name "${package##*/}" -exec mv {} "$cached/" \;; done
	fi
	echo "$cached/$name"
}

# conda_program NAME CONDA_PACKAGE VERSION: prints the path of conda-forge's build of a program, or fails if it cannot be installed.
conda_program() {
	local prefix=$CACHE/bin/$2-$3
	if [[ ! -f $prefix/installed ]] && command -v micromamba >/dev/null; then
		mkdir -p "$CACHE/locks"
		(
			flock 8
			[[ ! -f $prefix/installed ]] || exit 0
			say "installing $1 $3 from conda-forge"
			rm -rf "$prefix"
			micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$2=$3" >&2 &&
				touch "$prefix/installed"
		) 8>"$CACHE/locks/$2-$3" || say "micromamba could not install $1"
	fi
	[[ -f $prefix/installed ]] && echo "$prefix/bin/$1"
}

# packaged_program NAME CONDA_PACKAGE VERSION GO_PACKAGE: the same, but without micromamba Go builds the program, which takes minutes.
packaged_program() { conda_program "$1" "$2" "$3" || go_program "$1" "v$3" "$4"; }

# at_least WANTED HAVE
at_least() { [[ $(printf '%s\n' "$1" "$2" | sort -V | head -n 1) == "$1" ]]; }

# lines ARRAY: reads its input into this array, as mapfile does in bash 4.
lines() { IFS=$'\n' read -r -d '' -a "$1" || true; }

k() { "$TESTBED" kubectl "$@"; }

# operator_manifests FOLDER KUBECTL: prints kubectl's options for the operator, and for its admission policies unless the cluster
# is Kubernetes 1.29, which does not have them.
operator_manifests() {
	local resources
	# Not knowing must not drop the policies.
	resources=$("$2" get --raw /apis/admissionregistration.k8s.io/v1) || resources=validatingadmissionpolicies
	[[ $resources != *validatingadmissionpolicies* ]] || echo "--filename=$1/policy.yaml"
	echo "--filename=$1/operator.yaml"
}

# await SECONDS WHAT COMMAND...: until the command succeeds
await() {
	local seconds=$1 what=$2 end=$((SECONDS + $1))
	shift 2
	say "waiting for $what (at most $seconds s)"
	until "$@" >/dev/null 2>&1; do
		((SECONDS < end)) || {
			"$@" >&2 || true
			die "waited $seconds s in vain for $what"
		}
		sleep 0.5
	done
}
