# shellcheck shell=bash
# Enforces NetworkPolicies on request, with kube-router on each node. Otherwise they have no effect, as on many clusters.

policies() {
	local node
	case ${1:-} in
	up)
		[[ -d $(bin kube-router) ]] || die "kube-router is not built; run: $0 build kube-router"
		for node in $(node_names); do
			ensure "$node-policies" launch_on "$node" policies "$(bin kube-router)/kube-router" \
				--kubeconfig="$CONF/admin.kubeconfig" --hostname-override="$node" \
				--service-cluster-ip-range="$SERVICE_CIDR" --metrics-port=0
		done
		;;
	down)
		for node in $(node_names); do
			stop_daemon "$node-policies"
			launch_on "$node" policies "$(bin kube-router)/kube-router" --cleanup-config
			wait_for 10 "$node to forget its NetworkPolicies" not_running "$node-policies"
		done
		;;
	*) die "usage: policies up | down" ;;
	esac
}
