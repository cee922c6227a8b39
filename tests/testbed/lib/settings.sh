# shellcheck shell=bash
# Names, addresses and folders. Everything that the test cluster creates is named with PREFIX or stored below STATE or CACHE, so
# `down` can find it without keeping a list.

PREFIX=muster
# The versions that build/kube and build/kube-newest compile, and conda-forge's releases, oldest first.
KUBERNETES_VERSION=v1.35.4
NEWEST_KUBERNETES=v1.38.0
PACKAGED_KUBERNETES=(1.29.4 1.30.3 1.31.4 1.32.3 1.33.4 1.34.3)
COREDNS_VERSION=v1.14.7

BUILD_SOURCES=$BED/build
MANIFESTS=$BED/manifests
HACK=$BED/../../hack

# Set by --minimal: only what the demo needs is installed and built.
MINIMAL=

# Binaries and images, named by content hash, and shared by all clones on this machine.
CACHE=${MUSTER_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/muster}
# The state of this machine's only test cluster.
STATE=${MUSTER_TESTBED_STATE:-/var/lib/muster-testbed}
PKI=$STATE/pki
CONF=$STATE/conf
LOGS=$STATE/log
RUN=$STATE/run
NODES=$STATE/nodes
FAULTS=$STATE/faults
AUDIT_LOG=$STATE/audit.log

# Outside STATE, because `down` removes that while it holds the lock.
LOCK=/run/muster-testbed.lock

# These addresses exist only inside the test cluster's network namespaces.
CONTROL_PLANE_IP=10.200.0.10
API_PORT=6443
API_SERVICE_IP=10.96.0.1
DNS_SERVICE_IP=10.96.0.10
SERVICE_CIDR=10.96.0.0/16
POD_CIDR=10.244.0.0/16
# IPv6, if the kernel supports it.
CONTROL_PLANE_IP6=fd00:200::10
SERVICE_CIDR6=fd00:96::/112
POD_CIDR6=fd00:244::/32
MAX_NODES=9

# The host's port for the API server. If it is taken, the next free one is used.
LOOPBACK_PORT=${MUSTER_TESTBED_PORT:-16443}

PAUSE_IMAGE=muster.testbed/pause:1
COREDNS_IMAGE=muster.testbed/coredns:$COREDNS_VERSION
ETCD_IMAGE=gcr.io/etcd-development/etcd

node_ip() { echo "10.200.0.$((20 + ${1#node}))"; }
pod_subnet() { echo "10.244.${1#node}.0/24"; }
node_ip6() { echo "fd00:200::$((20 + ${1#node}))"; }
pod_subnet6() { echo "fd00:244:${1#node}::/64"; }

has_ipv6() { [[ -e /proc/net/if_inet6 ]] && ip6tables -w -t nat -nL >/dev/null 2>&1; }

# both IPV4 IPV6: prints both with a comma, or only IPV4 if the host has no IPv6
both() { if has_ipv6; then echo "$1,$2"; else echo "$1"; fi; }

# node_name N: accepts both `2` and `node2`
node_name() {
	local number=${1#node}
	[[ $number =~ ^[1-9]$ ]] || die "'$1' is not a node: nodes are node1 to node$MAX_NODES"
	echo "node$number"
}

# The nodes that `up` and `add-node` have configured, whether or not they are running.
node_names() {
	local n count
	count=$(node_count)
	for ((n = 1; n <= MAX_NODES; n++)); do
		if ((n <= count)) || [[ -e $NODES/node$n/added ]]; then echo "node$n"; fi
	done
}

node_count() { cat "$STATE/node-count" 2>/dev/null || echo 0; }
