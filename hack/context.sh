# shellcheck shell=bash
# The Kubernetes cluster of the kubectl context CONTEXT. For scripts that have sourced lib.sh.

# The label of all that `make demo` and `make e2e` create there. Its value is the target's name.
# shellcheck disable=SC2034 # for those who source this
GUEST=muster.test/guest

kc() { kubectl --context "$CONTEXT" "$@"; }

need_kubectl() { command -v kubectl >/dev/null || die "kubectl is not in PATH: install it (https://kubernetes.io/docs/tasks/tools/)"; }

# Sets PLATFORMS to those of the nodes that Muster can be built for.
find_platforms() {
	local found
	found=$(kc get nodes -o 'jsonpath={range .items[*].status.nodeInfo}{.operatingSystem}/{.architecture}{"\n"}{end}' |
		grep -xE 'linux/(amd64|arm64)' | sort -u) || die "found no linux/amd64 or linux/arm64 node in context $CONTEXT"
	lines PLATFORMS <<<"$found"
}
