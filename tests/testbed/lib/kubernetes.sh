# shellcheck shell=bash
# Which Kubernetes the test cluster runs: conda-forge's build, or one that is compiled from build/.

# The minor version in use: that of the running cluster, else KUBERNETES, else the one that is quickest to get.
kubernetes_minor() {
	local requested=${KUBERNETES:-}
	if [[ -f $STATE/kubernetes ]]; then
		cat "$STATE/kubernetes"
	elif [[ -n $requested ]]; then
		echo "${requested#v}"
	elif command -v micromamba >/dev/null; then
		minor_of "${PACKAGED_KUBERNETES[-1]}"
	else
		minor_of "$KUBERNETES_VERSION"
	fi
}

minor_of() {
	local version=${1#v}
	echo "${version%.*}"
}

# Prints the build target of the version in use; fails if that version is not compiled.
kubernetes_target() {
	case $(kubernetes_minor) in
	"$(minor_of "$KUBERNETES_VERSION")") echo kubernetes ;;
	"$(minor_of "$NEWEST_KUBERNETES")") echo kubernetes-newest ;;
	*) return 1 ;;
	esac
}

kubernetes_from_source() { kubernetes_target >/dev/null; }

# kubernetes_at_least 1.MINOR
kubernetes_at_least() { (($(kubernetes_minor | cut -d. -f2) >= ${1#1.})); }

# Prints conda-forge's patch release of the version in use; fails if there is none.
packaged_release() {
	local release minor
	minor=$(kubernetes_minor)
	for release in "${PACKAGED_KUBERNETES[@]}"; do
		[[ ${release%.*} != "$minor" ]] || { echo "$release" && return; }
	done
	return 1
}

# The folder with `kube COMPONENT` and `kubectl`.
kubernetes_dir() {
	if kubernetes_from_source; then bin "$(kubernetes_target)"; else echo "$CACHE/bin/kubernetes-$(packaged_release)/bin"; fi
}

# Prints why the version in KUBERNETES cannot be used, or nothing.
kubernetes_problems() {
	local requested=${KUBERNETES:-} built
	built=$(minor_of "$KUBERNETES_VERSION")
	if [[ -n $requested && ${requested#v} != "$(kubernetes_minor)" ]]; then
		echo "KUBERNETES=$requested, but the test cluster runs $(kubernetes_minor): run 'make bed-down' first"
	elif kubernetes_from_source; then
		return
	elif ! packaged_release >/dev/null; then
		echo "KUBERNETES=$requested is not available: choose one of ${PACKAGED_KUBERNETES[*]%.*} $built $(minor_of "$NEWEST_KUBERNETES")"
	elif [[ ! -x $(kubernetes_dir)/kube ]] && ! command -v micromamba >/dev/null; then
		echo "micromamba, which installs Kubernetes $requested (https://mamba.readthedocs.io); KUBERNETES=$built builds from source"
	fi
}

need_kubernetes() {
	local problem
	problem=$(kubernetes_problems)
	[[ -z $problem ]] || die "$problem"
	if ! kubernetes_from_source && ! install_kubernetes "$(packaged_release)"; then
		[[ -z ${KUBERNETES:-} && ! -f $STATE/kubernetes ]] || die "micromamba could not install Kubernetes $(packaged_release)"
		say "micromamba could not install Kubernetes; building it from source instead"
		KUBERNETES=$(minor_of "$KUBERNETES_VERSION")
	fi
	if kubernetes_from_source; then build_missing "$(kubernetes_target)"; fi
}

# `kube` is written last, and so marks a complete installation.
install_kubernetes() {
	local prefix=$CACHE/bin/kubernetes-$1
	[[ ! -x $prefix/bin/kube ]] || return 0
	mkdir -p "$CACHE/bin" "$CACHE/locks"
	(
		flock 8
		[[ ! -x $prefix/bin/kube ]] || exit 0
		say "installing Kubernetes $1 from conda-forge"
		rm -rf "$prefix"
		micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge \
			"kubernetes-"{server,node,client}"=$1" >&2 || exit 1
		install -m 755 "$BED/lib/kube" "$prefix/bin/kube"
	) 8>"$CACHE/locks/kubernetes-$1" 9>&-
}
