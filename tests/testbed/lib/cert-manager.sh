# shellcheck shell=bash
# Installs cert-manager's CRDs, and runs its controllers as a process beside the control plane. The test cluster itself does not
# need cert-manager, so it starts only on request.

cert_manager() {
	case ${1:-} in
	up)
		[[ -d $(bin cert-manager) ]] || die "cert-manager is not built; run: $0 build cert-manager"
		k apply --server-side -f "$(bin cert-manager)/crds" >/dev/null
		k wait --for=condition=Established -f "$(bin cert-manager)/crds" >/dev/null
		k create namespace cert-manager --dry-run=client -o yaml | k apply -f - >/dev/null
		ensure cert-manager launch_cp cert-manager "$(bin cert-manager)/cert-manager" --kubeconfig="$CONF/admin.kubeconfig"
		;;
	down) stop_daemon cert-manager ;;
	*) die "usage: cert-manager up | down" ;;
	esac
}
