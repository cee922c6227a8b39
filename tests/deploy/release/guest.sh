#!/usr/bin/env bash
# Runs `make demo`, `make e2e` and `make clean-up` with CONTEXT, as docs/getting-started/own-cluster.md describes them, and checks that
# they leave the cluster as they found it. The test cluster plays the foreign one, and enforces NetworkPolicies.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../../hack/lib.sh"
# shellcheck source=tests/deploy/release/lib.sh
source tests/deploy/release/lib.sh

guest() { make "$1" "CONTEXT=$context" "REGISTRY=$REGISTRY" PULL_SECRET=theirs/registry "${@:2}"; }

# What a guest must not change.
inventory() {
	{
		kubectl get namespaces,customresourcedefinitions,clusterroles,clusterrolebindings,storageclasses,nodes --output json
		kubectl get deployments --all-namespaces --output json
	} | jq -c '.items[] | [.kind, (.metadata | .name, .uid, .generation, .labels, .annotations), .spec.taints]'
}

unchanged() { diff "$work/inventory" <(inventory) || die "$1 has changed the cluster"; }

test_refusals() {
	kubectl create namespace muster-demo
	inventory >"$work/inventory"
	refused "Set it to one of: $context" make demo CONTEXT=
	refused "Set it to one of: $context" make e2e CONTEXT=other
	refused "choose among: backup-claim" guest e2e SCENARIO=rollout,rolout REGISTRY=
	refused "set REGISTRY" guest demo REGISTRY=
	refused "Set STORAGE_CLASS to one of: local" guest e2e STORAGE_CLASS=fast
	refused "must name a Secret" guest demo PULL_SECRET=missing
	refused "did not create it" guest demo
	guest clean-up
	unchanged "a refused run"
	kubectl delete namespace muster-demo
}

test_empty_cluster() {
	inventory >"$work/inventory"
	guest e2e STORAGE_CLASS=sized JOBS=3 | tee "$work/e2e.log"
	grep -q '^Not run.*node-lost' "$work/e2e.log" || die "the other scenarios are not listed"
	unchanged "make e2e"

	refused "set PULL_SECRET" guest demo PULL_SECRET= TIMEOUT=1h
	guest demo | tee "$work/demo.log"
	grep -qE '^Writes: ([1-9][0-9]*) acknowledged, [0-9]+ failed, \1 read back' "$work/demo.log" || die "the demo did not count its writes"
	! grep -q $'\033' "$work/demo.log" || die "the demo wrote escape codes to a log"
	refused "make clean-up CONTEXT=$context" guest deploy PULL_SECRET=
	kubectl -n theirs apply -f deploy/samples/minimal.yaml
	guest clean-up
	same "what is in another namespace" EtcdCluster "$(kubectl -n theirs get etcdclusters.etcd.etcd.io,statefulsets -o 'jsonpath={.items[*].kind}')"
	kubectl -n theirs delete etcdclusters.etcd.etcd.io --all
	guest clean-up
	unchanged "make demo"
}

test_existing_installation() {
	kubectl apply --server-side -f deploy/crd.yaml
	kubectl patch crd etcdclusters.etcd.etcd.io --type json \
		--patch '[{"op": "remove", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/earlyCompaction"}]'
	refused "spec.earlyCompaction" guest demo
	kubectl delete -f deploy/crd.yaml

	pull_secret muster-system
	guest deploy PULL_SECRET=registry
	inventory >"$work/inventory"
	guest e2e SCENARIO=tls-clients
	guest demo REGISTRY=
	same "the demo's operators" "" "$(kubectl -n muster-demo get deployments -o name)"
	guest clean-up
	unchanged "a guest of an operator"
}

export PROFILE=${PROFILE:-demo}
start_with_registry --nodes 3
"$TESTBED" build kube-router
"$TESTBED" policies up
context=$(kubectl config current-context)
buildah login --username "$USER_NAME" --password-stdin "$host" <<<"$PASSWORD"
pull_secret theirs

stage "mistakes"
test_refusals
stage "a cluster without Muster"
test_empty_cluster
stage "a cluster with CRDs, and then with an operator"
test_existing_installation
stage "passed"
