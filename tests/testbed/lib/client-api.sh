# shellcheck shell=bash
# A second API server, which stores its objects in the etcd under test. It is etcd's most typical client.

# With --tenant NUMBER, several share a cluster: each has its own port and key prefix, and leaves compaction to etcd.
client_api() {
	local name=client-api port=7443 sharing=()
	if [[ ${1:-} == --tenant ]]; then
		[[ ${2:-} == [1-9] ]] || die "--tenant takes a number from 1 to 9"
		name=client-api-tenant-$2 port=$((port + $2))
		mapfile -t sharing < <(sharing_flags "$2")
		shift 2
	fi
	case ${1:-} in
	up)
		(($# == 2 || $# == 5)) || die "usage: client-api [--tenant NUMBER] up ETCD-URL [CA CERTIFICATE KEY]"
		stop_daemon "$name"
		rm -f "$LOGS/$name.log"
		launch_client_api "${@:2}"
		wait_for 60 "the second API server to be ready" client_api_ready ||
			{ show_log "$name"; die "the second API server does not come up"; }
		echo "https://$CONTROL_PLANE_IP:$port"
		;;
	down) stop_daemon "$name" ;;
	*) die "usage: client-api [--tenant NUMBER] up ETCD-URL [CA CERTIFICATE KEY] | down" ;;
	esac
}

# sharing_flags NUMBER: the manual's flags for a tenant, except for the address and the files, which the caller passes
sharing_flags() {
	sed -nE "/^--etcd-(servers|[a-z]+file)=/d; s/tenant-1/tenant-$1/; /^--etcd-/p" "$BED/../../docs/integrations/shared-apiservers.md"
}

# The API server gets the cluster's DNS, because etcd's certificates have the Service's name. The caller sets name, port and
# sharing.
launch_client_api() {
	local tls=()
	(($# == 1)) || tls=(--etcd-cafile="$2" --etcd-certfile="$3" --etcd-keyfile="$4")
	cluster_resolv_conf >"$CONF/resolv.cluster"
	# shellcheck disable=SC2016 # expands in the inner shell
	launch_cp "$name" unshare --mount --propagation private \
		bash -c 'mount --bind "$0" "$(realpath /etc/resolv.conf)" && exec "$@"' "$CONF/resolv.cluster" \
		"$(kubernetes_dir)/kube" apiserver --etcd-servers="$1" "${tls[@]}" "${sharing[@]}" --service-cluster-ip-range=10.97.0.0/16 \
		--advertise-address="$CONTROL_PLANE_IP" --bind-address=0.0.0.0 --secure-port="$port" \
		--tls-cert-file="$PKI/api.crt" --tls-private-key-file="$PKI/api.key" \
		--client-ca-file="$PKI/ca.crt" --token-auth-file="$PKI/tokens.csv" \
		--service-account-key-file="$PKI/service-accounts.pub" \
		--service-account-signing-key-file="$PKI/service-accounts.key" \
		--service-account-issuer=https://kubernetes.default.svc --authorization-mode=AlwaysAllow
}

client_api_ready() { k --server="https://$CONTROL_PLANE_IP:$port" get --raw /readyz; }
