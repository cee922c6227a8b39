#!/usr/bin/env bash
# Runs the scenarios that need only the Kubernetes API, from a pod in the cluster of CONTEXT. The settings are described in lib.sh.
#
#   hack/guest/e2e.sh JOBS SELECTION...     the selection is that of `muster-e2e run`
#
# The pod has no cluster-wide permission. A first pod prints the namespaces that the scenarios need, and this script creates them.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
TARGET=e2e
# shellcheck source=hack/guest/lib.sh
source hack/guest/lib.sh

jobs=$1
shift

kn() { kc --namespace "$NAMESPACE" "$@"; }

# in_phase POD PHASE...
in_phase() { [[ " ${*:2} " == *" $(kn get pod "$1" --output 'jsonpath={.status.phase}') "* ]]; }

# run_pod NAME ARGUMENT...: prints its log, and fails if the pod does
run_pod() {
	as_json hack/guest/pod.yaml | jq --arg name "$1" --arg image "$(image_of e2e)" --arg pull "$PULL" \
		--argjson arguments "$(printf '%s\n' "${@:2}" | jq --raw-input . | jq --slurp .)" '
		.metadata.name = $name | .spec.imagePullSecrets = [{name: $pull} | select(.name != "")]
		| .spec.containers[0] += {image: $image, args: $arguments}' | apply_in "$NAMESPACE" || return
	check_pull e2e
	(await 180 "the pod $1 to start" in_phase "$1" Running Succeeded Failed) || did_not_start "the pod $1"
	kn logs "$1" --container e2e --follow || true
	# A proxy may end a quiet connection, so the end of the log is not the end of the pod.
	while in_phase "$1" Running; do
		sleep 1
		kn logs "$1" --container e2e --follow --tail 0 || true
	done
	in_phase "$1" Succeeded
}

# The pod's files go with it, so it prints the evidence of a failure, each line as "evidence<TAB>SCENARIO/FILE<TAB>TEXT".
save_evidence() {
	local line file previous='' pattern=$'^evidence\t([a-z0-9-]+/[a-z0-9][a-z0-9.-]*)\t'
	while IFS= read -r line; do
		[[ $line =~ $pattern ]] || { printf '%s\n' "$line" && continue; }
		file=out/e2e/${BASH_REMATCH[1]}
		[[ ${file%/*} == "$previous" ]] || { previous=${file%/*} && rm -rf "$previous" && mkdir -p "$previous"; }
		printf '%s\n' "${line:${#BASH_REMATCH[0]}}" >>"$file"
	done
}

allow_scenarios() { as_json hack/guest/role.yaml | apply_in "$1"; }

# The program that knows the scenarios takes minutes to build. A unit test of it keeps the list in step.
for name in $(tr , ' ' <<<"${SCENARIO:-}"); do
	grep -qxF -- "${name%@*}" hack/guest/scenarios.txt ||
		die "SCENARIO=$name is not a portable scenario. With CONTEXT, choose among: $(xargs <hack/guest/scenarios.txt)"
done
survey
! has_namespace "$NAMESPACE" ||
	die "the namespace $NAMESPACE exists, so another run may be under way. If not, run 'make clean-up CONTEXT=$CONTEXT'"
if [[ -n $HOST_OPERATOR ]]; then PARTS=(e2e); else PARTS+=(e2e); fi
survey_images
announce "$MISSING_CRDS" "$NAMESPACE"
say "each scenario also gets a namespace; those are listed after the build"
deliver_images

create_namespace "$NAMESPACE"
trap 'remove_guest "$GUEST=$TARGET"' EXIT
trap 'exit 130' INT TERM
copy_pull_secret "$NAMESPACE"
apply_in "$NAMESPACE" <<<'{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "scenarios"}}'
plan=$(run_pod plan namespaces --guest "$@") || die "no scenario was run. $plan"
lines NAMESPACES <<<"$plan"
# shellcheck disable=SC2153 # set by `lines`
announce '' "${NAMESPACES[@]}"
for namespace in "${NAMESPACES[@]}"; do
	create_namespace "$namespace"
	copy_pull_secret "$namespace"
	allow_scenarios "$namespace"
done
start_operator "${NAMESPACES[@]}"

stage "running the scenarios"
run_pod scenarios run --guest --jobs "$jobs" ${PULL:+"--pull-secret=$PULL"} ${STORAGE_CLASS:+"--storage-class=$STORAGE_CLASS"} "$@" | save_evidence || {
	operator=${HOST_OPERATOR:-$NAMESPACE/muster-operator}
	mkdir -p out/e2e
	kc --namespace "${operator%/*}" logs "deployment/${operator#*/}" --tail 5000 >out/e2e/operator.log || true
	kn get pod scenarios >&2 || true
	die "the run failed: out/e2e/ has the operator's log, and the logs and objects of each failed scenario"
}
