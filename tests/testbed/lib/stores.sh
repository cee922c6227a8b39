# shellcheck shell=bash
# Object stores that pods can reach. Each is a process beside the control plane that serves a folder over the real protocol. The
# test cluster itself needs none, so they start only on request.

S3_PORT=7070
# The only user. Its credentials are fixed, because scenarios and developers need them.
S3_USER=muster
S3_SECRET=muster-secret

GCS_PORT=7071

AZURE_PORT=7072
# Azurite's well-known default account and key.
AZURE_ACCOUNT=devstoreaccount1
AZURE_KEY='Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=='

# store KIND up|down: up prints the URL. The bucket, or container, is `backups`.
store() {
	local kind=$1 folder=$STATE/$1
	case ${2:-} in
	up)
		mkdir -p "$folder/backups"
		# Scenarios ask for a store in parallel. Its daemon must not inherit the lock.
		(
			flock 8
			("${kind}_up" "$folder") 8>&-
		) 8>"$folder.lock"
		;;
	down)
		stop_daemon "$kind"
		rm -rf "$folder"
		;;
	*) die "usage: $kind up | down" ;;
	esac
}

# built TARGET: the folder with the store's program
built() {
	[[ -d $(bin "$1") ]] || die "the store is not built; run: $0 build $1"
	bin "$1"
}

# Each subfolder is a bucket. The gateway's certificate is from the test cluster's CA, which every namespace has in the ConfigMap
# kube-root-ca.crt.
s3_up() {
	local programs
	programs=$(built versitygw)
	certificate s3 s3 "IP:$CONTROL_PLANE_IP,IP:127.0.0.1"
	ensure s3 launch_cp s3 env ROOT_ACCESS_KEY=$S3_USER ROOT_SECRET_KEY=$S3_SECRET \
		"$programs/versitygw" --port "$CONTROL_PLANE_IP:$S3_PORT" --cert "$PKI/s3.crt" --key "$PKI/s3.key" \
		posix "$1"
	echo "https://$CONTROL_PLANE_IP:$S3_PORT"
}

gcs_up() {
	local programs address=$CONTROL_PLANE_IP:$GCS_PORT
	programs=$(built fake-gcs-server)
	ensure gcs launch_cp gcs "$programs/fake-gcs-server" "$address" "$1"
	echo "http://$address"
}

azure_up() {
	local programs url=http://$CONTROL_PLANE_IP:$AZURE_PORT/$AZURE_ACCOUNT
	programs=$(built azurite)
	ensure azure launch_cp azure node "$programs/node_modules/azurite/dist/src/blob/main.js" --silent --disableTelemetry \
		--blobHost "$CONTROL_PLANE_IP" --blobPort "$AZURE_PORT" --location "$1" --skipApiVersionCheck
	wait_for 30 "Azurite to have a container" azure_container "$url" || { show_log azure; die "Azurite does not serve"; }
	echo "$url"
}

# Azurite does not treat folders as containers, so this creates one with a signed request.
azure_container() {
	local date version=2021-12-02 text signature code
	date=$(LC_ALL=C date -u '+%a, %d %b %Y %H:%M:%S GMT')
	text=$'PUT\n\n\n\n\n\n\n\n\n\n\n\n'"x-ms-date:$date"$'\n'"x-ms-version:$version"$'\n'
	text+="/$AZURE_ACCOUNT/$AZURE_ACCOUNT/backups"$'\n'restype:container
	signature=$(printf %s "$text" | openssl dgst -sha256 -mac HMAC -binary \
		-macopt "hexkey:$(base64 -d <<<"$AZURE_KEY" | od -An -v -tx1 | tr -d ' \n')" | base64)
	code=$(run_inside curl --silent --output /dev/null --write-out '%{http_code}' --request PUT --header 'content-length: 0' \
		--header "x-ms-date: $date" --header "x-ms-version: $version" \
		--header "authorization: SharedKey $AZURE_ACCOUNT:$signature" "$1/backups?restype=container")
	[[ $code == 201 || $code == 409 ]]
}
