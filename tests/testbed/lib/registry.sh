# shellcheck shell=bash
# An OCI registry with TLS and a password, in the test cluster's network. The shell reaches it through a loopback port, and the
# nodes know it by that same name, so that one image reference works for pushing and for pulling.

REGISTRY_PORT=5000
REGISTRY_NAME=localhost:${MUSTER_TESTBED_REGISTRY_PORT:-15000}
# The user muster with the password muster-secret.
# shellcheck disable=SC2016 # a bcrypt hash
REGISTRY_USER='muster:$2b$04$rXirPQodYuWrwTabJOGVkOLpo7PlPb48ExzsrKtsXzwAT1CYLn5TO'

# registry up|down: up prints the registry's name and the file of its CA certificate.
registry() {
	case ${1:-} in
	up) registry_up ;;
	down)
		stop_daemon registry-outside
		stop_daemon registry-inside
		stop_daemon registry
		rm -rf "$STATE/registry" "$CONF/registries/$REGISTRY_NAME"
		;;
	*) die "usage: registry up | down" ;;
	esac
}

registry_up() {
	local program folder=$STATE/registry address=$CONTROL_PLANE_IP:$REGISTRY_PORT port=${REGISTRY_NAME#*:}
	runs registry-outside || ! loopback_listens "$port" || die "port $port is in use: set MUSTER_TESTBED_REGISTRY_PORT"
	program=$("$HACK/debian-program.sh" docker-registry docker-registry)
	certificate registry registry "DNS:localhost,IP:$CONTROL_PLANE_IP"
	mkdir -p "$folder" "$CONF/registries/$REGISTRY_NAME"
	echo "$REGISTRY_USER" >"$folder/users"
	cat >"$folder/config.yaml" <<-YAML
		version: 0.1
		storage: {filesystem: {rootdirectory: $folder/data}}
		auth: {htpasswd: {realm: $PREFIX, path: $folder/users}}
		http: {addr: "$address", tls: {certificate: $PKI/registry.crt, key: $PKI/registry.key}}
	YAML
	cat >"$CONF/registries/$REGISTRY_NAME/hosts.toml" <<-TOML
		server = "https://$address"
		[host."https://$address"]
		  ca = "$PKI/ca.crt"
	TOML
	ensure registry launch_cp registry "$program" serve "$folder/config.yaml"
	ensure registry-inside launch_cp registry-inside socat "UNIX-LISTEN:$RUN/registry.sock,fork,unlink-early,mode=600" "TCP:$address"
	ensure registry-outside launch cp registry-outside \
		socat "TCP-LISTEN:$port,bind=127.0.0.1,fork,reuseaddr" "UNIX-CONNECT:$RUN/registry.sock"
	wait_for 20 "the registry" without_proxy curl --silent --cacert "$PKI/ca.crt" "https://$REGISTRY_NAME/v2/" ||
		{ show_log registry; die "the registry does not serve"; }
	echo "$REGISTRY_NAME $PKI/ca.crt"
}
