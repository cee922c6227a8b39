# shellcheck shell=bash
# How this machine builds images. For scripts that have sourced hack/lib.sh.

compiles_on_host() {
	case ${COMPILE:-} in
	host) ;;
	container) return 1 ;;
	'') [[ $(uname -s) == Linux ]] && command -v go >/dev/null && [[ $(rustc -vV 2>/dev/null) == *-linux-gnu* ]] ;;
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
	if compiles_on_host; then hack/prerequisites.sh images; fi
	BUILDER=$(find_builder) || die "nothing here can build images: start Docker or Podman, or install buildah"
	case $BUILDER in
	buildah | docker | podman) export BUILDER ;;
	*) die "BUILDER is buildah, docker or podman, not '$BUILDER'" ;;
	esac
	command -v "$BUILDER" >/dev/null || die "BUILDER=$BUILDER is not in PATH"
}
