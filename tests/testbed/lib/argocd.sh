# shellcheck shell=bash
# Argo CD's controller, repo server and API server, with Redis, as processes beside the control plane. The controller's metrics listen
# on all addresses, and the API server has no login, so they run only in the test cluster's network.

ARGOCD_REDIS=127.0.0.1:18379
ARGOCD_API=127.0.0.1:18380
ARGOCD_REPO_SERVER=127.0.0.1:18381
ARGOCD_CONTROLLER=127.0.0.1:18382

argocd_definitions() {
	open_definition argoproj.io/v1alpha1 Application applications
	open_definition argoproj.io/v1alpha1 AppProject appprojects
}

argocd_settings() {
	cat <<-YAML
		{apiVersion: v1, kind: Namespace, metadata: {name: argocd}}
		---
		{apiVersion: v1, kind: ConfigMap, metadata: {name: argocd-cm, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}}
		---
		{apiVersion: v1, kind: ConfigMap, metadata: {name: argocd-rbac-cm, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}}
		---
		{apiVersion: v1, kind: Secret, metadata: {name: argocd-secret, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}}
		---
		apiVersion: argoproj.io/v1alpha1
		kind: AppProject
		metadata: {name: default, namespace: argocd}
		spec:
		  sourceRepos: ["*"]
		  destinations: [{server: "*", namespace: "*"}]
		  clusterResourceWhitelist: [{group: "*", kind: "*"}]
	YAML
}

# launch_argocd PART ARGUMENTS...: the program takes its role from ARGOCD_BINARY_NAME
launch_argocd() {
	local name=argocd-$1 home=$STATE/argocd program helm
	shift
	program=$("$HACK/argocd.sh")
	helm=$("$HACK/helm.sh" 3)
	mkdir -p "$home"
	launch_cp "$name" env ARGOCD_BINARY_NAME="$name" ARGOCD_FAKE_IN_CLUSTER=true ARGOCD_GPG_ENABLED=false \
		ARGOCD_PLUGINSOCKFILEPATH="$home" ARGOCD_ASK_PASS_SOCK="$home/ask-pass.sock" HOME="$home" TMPDIR="$home" \
		KUBECONFIG="$CONF/admin.kubeconfig" PATH="${helm%/*}:$PATH" "$program" --redis="$ARGOCD_REDIS" "$@"
}

launch_argocd_redis() {
	local program
	program=$("$HACK/argocd.sh" redis)
	launch_cp argocd-redis "$program" --bind 127.0.0.1 --port "${ARGOCD_REDIS#*:}" --save ''
}

argocd_cli() (
	program=$("$HACK/argocd.sh")
	run_inside "$program" --server="$ARGOCD_API" --plaintext --config="$STATE/argocd/config" "$@"
)

argocd_controller_is_ready() (run_inside curl --silent --fail "http://$ARGOCD_CONTROLLER/healthz")

argocd_runs() { runs argocd-redis && runs argocd-repo-server && runs argocd-application-controller && runs argocd-server; }

start_argocd() {
	local client=(--namespace=argocd --repo-server="$ARGOCD_REPO_SERVER")
	argocd_definitions | k apply --server-side -f - >/dev/null
	argocd_definitions | k wait --for=condition=Established -f - >/dev/null
	argocd_settings | k apply --server-side -f - >/dev/null
	ensure argocd-redis launch_argocd_redis
	ensure argocd-repo-server launch_argocd repo-server --address=127.0.0.1 --port="${ARGOCD_REPO_SERVER#*:}" \
		--metrics-address=127.0.0.1 --metrics-port=18384
	ensure argocd-server launch_argocd server "${client[@]}" --address=127.0.0.1 --port="${ARGOCD_API#*:}" \
		--metrics-address=127.0.0.1 --metrics-port=18383 --insecure --disable-auth
	# The API server creates the key in argocd-secret, without which the controller does not start.
	wait_for 60 "Argo CD's API server" argocd_cli app list || { show_log argocd-server && return 1; }
	ensure argocd-application-controller launch_argocd application-controller "${client[@]}" --metrics-port="${ARGOCD_CONTROLLER#*:}"
	# The controller misses a change of argocd-cm between reading and watching it, and then ignores updates of our objects' health.
	wait_for 60 "Argo CD's controller" argocd_controller_is_ready || { show_log argocd-application-controller && return 1; }
}

argocd() {
	local name
	case ${1:-} in
	up)
		# Several scenarios start it at once.
		exec 8>"$RUN/argocd.lock"
		flock 8
		argocd_runs || start_argocd
		;;
	down) for name in application-controller server repo-server redis; do stop_daemon "argocd-$name"; done ;;
	cli) argocd_cli "${@:2}" ;;
	*) die "usage: argocd up | down | cli ARGUMENTS..." ;;
	esac
}
