# shellcheck shell=bash
# The programs that the test cluster needs: Debian packages, and Go.

# command:package
NEEDED=(
	containerd:containerd runc:runc iptables:iptables conntrack:conntrack socat:socat jq:jq openssl:openssl
	ip:iproute2 nsenter:util-linux flock:util-linux mount:mount sysctl:procps modprobe:kmod tar:tar
)
# Only faults and scenarios use these.
NEEDED_BY_TESTS=(ipset:ipset strace:strace xxd:xxd mkfs.xfs:xfsprogs)

missing_packages() {
	local entry entries=("${NEEDED[@]}")
	[[ -n $MINIMAL ]] || entries+=("${NEEDED_BY_TESTS[@]}")
	for entry in "${entries[@]}"; do
		command -v "${entry%%:*}" >/dev/null || echo "${entry#*:}"
	done
	cni_plugins >/dev/null || echo containernetworking-plugins
}

# Without apt-get it does nothing, and the caller names what is missing.
install_missing_packages() {
	local missing
	mapfile -t missing < <(missing_packages)
	if ((${#missing[@]})) && command -v apt-get >/dev/null; then "$HACK/apt-install.sh" "${missing[@]}" 9>&- || true; fi
}

# The folder of the CNI plugins: Debian's, or upstream's usual one.
cni_plugins() {
	local folder
	for folder in /usr/lib/cni /opt/cni/bin; do
		[[ -x $folder/bridge && -x $folder/host-local && -x $folder/portmap ]] && echo "$folder" && return
	done
	return 1
}

# Asks Go itself whether its version can build the modules.
go_problems() {
	local answer module
	if ! command -v go >/dev/null; then
		echo "go in PATH: install Go 1.27 or newer (https://go.dev/dl); Debian 12's package is too old"
		return
	fi
	for module in "$BUILD_SOURCES"/kube "$BUILD_SOURCES"/etcd/v*/; do
		answer=$(cd "$module" && go list -m 2>&1) || { echo "Go 1.27 or newer (https://go.dev/dl): $answer" && return; }
	done
}

need_go() {
	local problem
	problem=$(go_problems)
	[[ -z $problem ]] || die "missing: $problem"
}
