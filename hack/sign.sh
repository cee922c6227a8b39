# shellcheck shell=bash
# Signing a release with cosign. For scripts that have sourced lib.sh.

# The program and its flags, after prepare_signing.
COSIGN=
SIGN_FLAGS=()

# prepare_signing FOLDER: checks that SIGNING_KEY can sign, and writes its public key into FOLDER.
prepare_signing() {
	local own=${XDG_CONFIG_HOME:-$HOME/.config}/muster/cosign key=${SIGNING_KEY:-}
	COSIGN=$(hack/cosign.sh)
	SIGN_FLAGS=(--yes)
	[[ $key != keyless ]] || return 0
	if [[ -z $key ]]; then
		key=$own.key
		export COSIGN_PASSWORD=${COSIGN_PASSWORD:-}
		if [[ ! -f $key ]]; then
			say "SIGNING_KEY is not set, so creating $key: keep it for the next release"
			mkdir -p "${own%/*}"
			"$COSIGN" generate-key-pair --output-key-prefix "$own" >&2
		fi
	fi
	"$COSIGN" public-key --key "$key" >"$1/cosign.pub" ||
		die "cannot use the signing key $key: set SIGNING_KEY to a key from 'cosign generate-key-pair', and COSIGN_PASSWORD to its password"
	# A private registry's names do not belong in the public transparency log.
	SIGN_FLAGS+=(--key "$key" --use-signing-config=false --tlog-upload=false)
}

# sign_pushed REFERENCE: signs an image or a chart. The reference has a digest, because a tag can move.
sign_pushed() {
	"$COSIGN" sign "${SIGN_FLAGS[@]}" "$1" >&2 ||
		die "cannot sign $1. If the registry needs a password, run '$COSIGN login ${1%%/*}' and try again"
}

# sign_file FILE: writes FILE.sigstore.json.
sign_file() {
	"$COSIGN" sign-blob "${SIGN_FLAGS[@]}" --bundle "$1.sigstore.json" "$1" >/dev/null
}
