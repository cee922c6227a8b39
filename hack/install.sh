#!/usr/bin/env bash
# Starts the test cluster, and runs this work tree's operator in it. What already runs is kept; an older operator is replaced.
#
#   hack/install.sh [--minimal]
#
# --minimal builds only what the demo shows: one etcd version, and unoptimized images of the agent and the operator.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

NAMESPACE=muster-system
parts=(agent operator backup)
if [[ ${1:-} == --minimal ]]; then
	parts=(agent operator)
	export PROFILE=demo
fi
archives=("${parts[@]/#/out/images/}")
archives=("${archives[@]/%/.tar}")

# The tag is the same for every build, so an annotation with the archives' checksum triggers the rollout.
install_operator() {
	local build manifests
	build=$(cat "${archives[@]}" | sha256sum | cut -c1-16)
	mapfile -t manifests < <(operator_manifests deploy k)
	k apply --server-side --force-conflicts -f deploy/crd.yaml -f deploy/namespace.yaml "${manifests[@]}" >/dev/null
	[[ ${manifests[*]} == *policy.yaml* ]] || allow_owner_changes
	k -n "$NAMESPACE" patch deployment muster-operator --patch \
		"{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"muster.test/build\":\"$build\"}}}}}" >/dev/null
	k -n "$NAMESPACE" rollout status deployment muster-operator --timeout 120s >&2 || {
		k -n "$NAMESPACE" get pods -o wide >&2 || true
		k -n "$NAMESPACE" logs deployment/muster-operator --tail 20 >&2 || true
		die "the operator did not become ready"
	}
	# The scenarios' faults look at every operator pod, including one that is still terminating.
	await 60 "earlier operator pods to terminate" one_operator
	await 30 "the CRDs" k get etcdclusters.etcd.etcd.io,etcdbackups.etcd.etcd.io,etcdbackupschedules.etcd.etcd.io --all-namespaces
}

# The test cluster checks changes of owners as OpenShift does. Without admission policies, that takes the plain verb: see
# docs/integrations/openshift.md.
allow_owner_changes() {
	awk 'BEGIN { RS = "\n---\n" } /\nkind: ClusterRole/ { print "---\n" $0 }' deploy/policy.yaml | k apply --server-side -f - >/dev/null
}

one_operator() {
	[ "$(k -n "$NAMESPACE" get pods --no-headers | wc -l)" -eq 1 ]
}

# Both at once: each has phases that leave a core idle.
stage "building the images (${parts[*]}), and building and starting the test cluster"
mkdir -p out
images/build.sh "${parts[@]}" >out/images.log 2>&1 &
images=$!
"$TESTBED" up "$@" || {
	say "waiting for the image build to finish, so that the next attempt can use it"
	wait "$images" || true
	die "the test cluster did not start: see the messages above"
}
for ((waited = 0; ; waited++)); do
	kill -0 "$images" 2>/dev/null || break
	((waited % 30)) || say "images: $(grep -c Compiling out/images.log || true) crates compiled so far (out/images.log)"
	sleep 1
done
wait "$images" || {
	tail -n 40 out/images.log >&2
	die "building the images failed"
}
stage "loading the images into the nodes"
"$TESTBED" load "${archives[@]}"
stage "installing the operator"
install_operator
