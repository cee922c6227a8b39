# shellcheck shell=bash
# How this machine builds images. For scripts that have sourced hack/lib.sh.

# Succeeds if this system's own compilers make programs that run in the images.
has_compilers() {
	[[ $(uname -s) == Linux && $(rustc -vV 2>/dev/null) == *-linux-gnu* ]] && at_least "glibc 2.36" "$(getconf GNU_LIBC_VERSION)"
}

compiles_on_host() {
	case ${COMPILE:-} in
	host) ;;
	container) return 1 ;;
	'') has_compilers ;;
	*) die "COMPILE is host or container, not '$COMPILE'" ;;
	esac
}

find_builder() {
	if [[ -n ${BUILDER:-} ]]; then
		echo "$BUILDER"
	elif command -v buildah >/dev/null; then
		echo buildah
	elif docker info >/dev/null 2>&1; then
		echo docker
	elif podman info >/dev/null 2>&1; then
		echo podman
	else
		return 1
	fi
}

# Sets BUILDER, and installs or names whatever else a build needs.
need_builder() {
	if compiles_on_host && ! hack/prerequisites.sh images; then
		[[ -z ${COMPILE:-} ]] || die "install what is listed above, or set COMPILE=container"
		say "using COMPILE=container, which needs none of these compilers and tools"
		export COMPILE=container
	fi
	BUILDER=$(find_builder) || die "nothing here can build images: start Docker or Podman, or install buildah"
	case $BUILDER in
	buildah | docker | podman) export BUILDER ;;
	*) die "BUILDER is buildah, docker or podman, not '$BUILDER'" ;;
	esac
	command -v "$BUILDER" >/dev/null || die "BUILDER=$BUILDER is not in PATH"
	[[ $BUILDER != docker ]] || docker buildx version >/dev/null 2>&1 ||
		die "Docker lacks its buildx plugin: install the package docker-buildx or docker-buildx-plugin"
	compiles_on_host || check_memory
}

# On macOS, the compilers share a virtual machine with the cluster. One that is given 4 GiB reports a little less.
check_memory() {
	local bytes cure
	case $BUILDER in
	docker) cure="raise the limit in Docker's settings" bytes=$(docker info --format '{{.MemTotal}}') || return 0 ;;
	podman) cure="stop its machine and run 'podman machine set --memory 6144'" bytes=$(podman info --format '{{.Host.MemTotal}}') || return 0 ;;
	*) return 0 ;;
	esac
	((bytes >> 20 >= 3700)) || say "warning: $BUILDER has $((bytes >> 20)) MiB of memory, and the build needs 4 GiB: $cure"
}
