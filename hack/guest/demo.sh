#!/usr/bin/env bash
# The demo in the cluster of CONTEXT. The settings are described in lib.sh. A second run continues with what is there.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
TARGET=demo
# shellcheck source=hack/guest/lib.sh
source hack/guest/lib.sh
# shellcheck source=hack/show.sh
source hack/show.sh

PARTS=(agent operator)
export PROFILE=${PROFILE:-demo}
KUBECTL="kubectl --context ${CONTEXT:-} -n $NAMESPACE"

kd() { kc --namespace "$NAMESPACE" "$@"; }

apply_sample() {
	as_json "$SAMPLE" | jq --arg pull "$PULL" --arg class "${STORAGE_CLASS:-}" '
		if $pull == "" then . else .spec.imagePullSecrets = [{name: $pull}] end
		| if $class == "" then . else .spec.storage.storageClassName = $class end' | apply_in "$NAMESPACE"
}

survey
[[ -n $HOST_OPERATOR ]] || survey_images
announce "$MISSING_CRDS" "$NAMESPACE"
[[ -n $HOST_OPERATOR ]] || deliver_images
has_namespace "$NAMESPACE" || create_namespace "$NAMESPACE"
trap 'printf "\nTo remove the demo with its data:\n\n  make clean-up CONTEXT=%s\n" "$CONTEXT"' EXIT
copy_pull_secret "$NAMESPACE"
start_operator "$NAMESPACE"
if [[ -n $HOST_OPERATOR ]]; then OWN_OPERATOR=''; else OWN_OPERATOR=$NAMESPACE; fi
show_scaling
printf '\nThe cluster keeps running. To explore it:\n\n'
things_to_try
