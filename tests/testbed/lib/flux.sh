# shellcheck shell=bash
# Flux's helm-controller, as a process beside the control plane. There is no source-controller: a test serves the chart, and writes
# the status of its HelmChart.

# source_definition KIND PLURAL: a CRD without a schema
source_definition() {
	cat <<-YAML
		---
		apiVersion: apiextensions.k8s.io/v1
		kind: CustomResourceDefinition
		metadata: {name: $2.source.toolkit.fluxcd.io}
		spec:
		  group: source.toolkit.fluxcd.io
		  names: {kind: $1, plural: $2}
		  scope: Namespaced
		  versions:
		    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
	YAML
}

flux_definitions() {
	cat "$(bin helm-controller)"/*.yaml
	source_definition HelmChart helmcharts
	source_definition OCIRepository ocirepositories
}

helm_controller() {
	case ${1:-} in
	up)
		[[ -d $(bin helm-controller) ]] || die "helm-controller is not built; run: $0 build helm-controller"
		flux_definitions | k apply --server-side -f - >/dev/null
		flux_definitions | k wait --for=condition=Established -f - >/dev/null
		ensure helm-controller launch_cp helm-controller env KUBECONFIG="$CONF/admin.kubeconfig" \
			"$(bin helm-controller)/helm-controller" --metrics-addr=0 --health-addr=0
		;;
	down) stop_daemon helm-controller ;;
	*) die "usage: helm-controller up | down" ;;
	esac
}
