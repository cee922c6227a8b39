# shellcheck shell=bash
# Assertions, and a new test cluster whose nodes must pull Muster's images from a registry with TLS and a password.

USER_NAME=muster
PASSWORD=muster-secret

# refused MESSAGE COMMAND...: the command must fail, and say this
refused() {
	local output
	if output=$("${@:2}" 2>&1); then die "'${*:2}' succeeded"; fi
	[[ $output == *"$1"* ]] || die "'${*:2}' did not say '$1': $output"
}

# same WHAT EXPECTED FOUND
same() { [[ $2 == "$3" ]] || die "$1: expected '$2', found '$3'"; }

pull_secret() {
	kubectl create namespace "$1"
	kubectl -n "$1" create secret docker-registry registry --docker-server="$host" --docker-username="$USER_NAME" --docker-password="$PASSWORD"
}

# start_with_registry [OPTION...]: the options are those of `testbed up`. Sets work, host, ca and REGISTRY.
start_with_registry() {
	if "$TESTBED" status >/dev/null 2>&1; then die "this test needs a new test cluster: run 'make bed-down' first"; fi
	hack/prerequisites.sh demo
	work=$(mktemp -d)
	trap 'rm -rf "$work"; [[ ${BED:-} == keep ]] || "$TESTBED" down' EXIT
	"$TESTBED" up "$@"
	eval "$("$TESTBED" env)"
	registry=$("$TESTBED" registry up)
	read -r host ca <<<"$registry"
	# shellcheck disable=SC2034 # for those who source this
	REGISTRY=$host/muster
	# Credentials and trust for this run only. Downloads still need the machine's own CAs.
	cat "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" "$ca" >"$work/ca.crt"
	echo "{}" >"$work/buildah.json"
	export SSL_CERT_FILE=$work/ca.crt REGISTRY_AUTH_FILE=$work/buildah.json
}
