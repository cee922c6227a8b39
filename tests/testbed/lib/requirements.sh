# shellcheck shell=bash
# The test cluster's requirements. They are all checked before anything is built, and reported together.

# Modules that nothing loads on demand, or that a program expects to find loaded.
KERNEL_MODULES=(bridge veth br_netfilter nf_conntrack nf_conntrack_netlink nf_nat overlay)

# "Kernel option: test". Each test runs in a network namespace of its own. The rules are of the kinds that kube-proxy writes.
KERNEL_FEATURES=(
	"bridge: ip link add probe type bridge"
	"veth: ip link add probe type veth"
	"br_netfilter: test -e /proc/sys/net/bridge/bridge-nf-call-iptables"
	"nf_conntrack: test -e /proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established"
	"xt_conntrack: iptables -w -A FORWARD -m conntrack --ctstate INVALID -j DROP"
	"xt_comment: iptables -w -A FORWARD -m comment --comment probe"
	"xt_mark: iptables -w -A FORWARD -m mark --mark 1"
	"xt_addrtype: iptables -w -A FORWARD -m addrtype --dst-type LOCAL"
	"xt_statistic: iptables -w -A FORWARD -m statistic --mode random --probability 0.5"
	"ipt_REJECT: iptables -w -A FORWARD -j REJECT"
	"xt_nat: iptables -w -t nat -A OUTPUT -j DNAT --to-destination 10.0.0.1"
	"xt_MASQUERADE: iptables -w -t nat -A POSTROUTING -j MASQUERADE"
)

need_root() {
	[[ $(uname -s) == Linux ]] || die "the test cluster needs Linux: it is made of network namespaces and cgroups"
	((EUID == 0)) || die "the test cluster needs root for namespaces, mounts and cgroups: put 'sudo -E env \"PATH=\$PATH\"' before the command." \
		"For a cluster of your own, add CONTEXT=NAME to 'make demo', 'make e2e' or 'make clean-up'"
}

# Installs and loads what it can, and exits with a list of the rest.
need_machine() {
	local problems
	need_root
	install_missing_packages
	problems=$(
		missing_packages | sed 's/^/the package /'
		go_problems
		kubernetes_problems
		cgroup_problems
		kernel_problems
		state_problems
	)
	[[ -n $problems ]] || return 0
	say "the test cluster cannot start. This machine lacks, or has wrong:"
	echo "  - ${problems//$'\n'/$'\n'  - }" >&2
	exit 1
}

kernel_problems() {
	local feature module
	for module in "${KERNEL_MODULES[@]}"; do
		# A module that is built in needs no loading, and the tests below find one that is absent.
		modprobe --quiet "$module" 2>/dev/null || true
	done
	if ! unshare --net --mount true 2>/dev/null; then
		echo "the permission to create network and mount namespaces: use a virtual machine or a privileged container"
		return
	fi
	grep -qw overlay /proc/filesystems || missing_module overlay
	for feature in "${KERNEL_FEATURES[@]}"; do
		module=${feature%%:*}
		read -ra feature <<<"${feature#*:}"
		# A missing program has been reported as a package.
		command -v "${feature[0]}" >/dev/null || continue
		unshare --net "${feature[@]}" >/dev/null 2>&1 || missing_module "$module"
	done
}

missing_module() { echo "the kernel module $1: install the modules of kernel $(uname -r), and run 'modprobe $1'"; }

state_problems() {
	local folder=$STATE
	case $STATE/ in /run/* | /var/run/* | /var/log/* | /proc/* | /sys/*)
		echo "MUSTER_TESTBED_STATE cannot be $STATE: each node mounts its own /run and /var/log"
		;;
	esac
	until [[ -d $folder ]]; do folder=$(dirname "$folder"); done
	[[ $(stat --file-system --format %T "$folder") != overlayfs ]] ||
		echo "$STATE is on overlayfs, where containers cannot run: set MUSTER_TESTBED_STATE to a folder on a disk"
}
