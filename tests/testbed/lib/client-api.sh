# shellcheck shell=bash
# A second API server, which keeps its objects in an etcd cluster that runs on
# the bed: the client that such a cluster is made for.

CLIENT_API_PORT=7443

client_api() {
	case ${1:-} in
	up)
		(($# == 2 || $# == 5)) || die "usage: client-api up ETCD-URL [CA CERTIFICATE KEY]"
		stop_daemon client-api
		launch_client_api "${@:2}"
		wait_for 60 "the second API server to be ready" client_api_ready ||
			{ show_log client-api; die "the second API server does not come up"; }
		echo "https://$CONTROL_PLANE_IP:$CLIENT_API_PORT"
		;;
	down) stop_daemon client-api ;;
	*) die "usage: client-api up ETCD-URL [CA CERTIFICATE KEY] | down" ;;
	esac
}

# It finds the cluster's Service by its name, as certificates have it.
launch_client_api() {
	local tls=()
	(($# == 1)) || tls=(--etcd-cafile="$2" --etcd-certfile="$3" --etcd-keyfile="$4")
	cluster_resolv_conf >"$CONF/resolv.cluster"
	# shellcheck disable=SC2016 # expands in the inner shell
	launch_cp client-api unshare --mount --propagation private \
		bash -c 'mount --bind "$0" "$(realpath /etc/resolv.conf)" && exec "$@"' "$CONF/resolv.cluster" \
		"$(kubernetes_dir)/kube" apiserver --etcd-servers="$1" "${tls[@]}" --service-cluster-ip-range=10.97.0.0/16 \
		--advertise-address="$CONTROL_PLANE_IP" --bind-address=0.0.0.0 --secure-port="$CLIENT_API_PORT" \
		--tls-cert-file="$PKI/api.crt" --tls-private-key-file="$PKI/api.key" \
		--client-ca-file="$PKI/ca.crt" --token-auth-file="$PKI/tokens.csv" \
		--service-account-key-file="$PKI/service-accounts.pub" \
		--service-account-signing-key-file="$PKI/service-accounts.key" \
		--service-account-issuer=https://kubernetes.default.svc --authorization-mode=AlwaysAllow
}

client_api_ready() { k --server="https://$CONTROL_PLANE_IP:$CLIENT_API_PORT" get --raw /readyz; }
