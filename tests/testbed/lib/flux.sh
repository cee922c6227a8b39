# shellcheck shell=bash
# Flux's helm-controller, as a process beside the control plane. There is no source-controller: a test serves the chart, and writes
# the status of its HelmChart.

flux_definitions() {
	cat "$(bin helm-controller)"/*.yaml
	open_definition source.toolkit.fluxcd.io/v1 HelmChart helmcharts "status: {}"
	open_definition source.toolkit.fluxcd.io/v1 OCIRepository ocirepositories
}

helm_controller() {
	case ${1:-} in
	up)
		[[ -d $(bin helm-controller) ]] || die "helm-controller is not built; run: $0 build helm-controller"
		# Several scenarios start it at once.
		exec 8>"$RUN/helm-controller.lock"
		flock 8
		flux_definitions | k apply --server-side -f - >/dev/null
		flux_definitions | k wait --for=condition=Established -f - >/dev/null
		ensure helm-controller launch_cp helm-controller env KUBECONFIG="$CONF/admin.kubeconfig" \
			"$(bin helm-controller)/helm-controller" --metrics-addr=0 --health-addr=0
		;;
	down) stop_daemon helm-controller ;;
	*) die "usage: helm-controller up | down" ;;
	esac
}
