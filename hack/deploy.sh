#!/usr/bin/env bash
# Installs or upgrades this work tree's operator in the current kubectl context, or removes it.
#
#   hack/deploy.sh install|remove
#
# REGISTRY     where the images are pushed, and the nodes pull them from
# PULL_SECRET  a Secret in muster-system with which the nodes pull the operator's image
# TIMEOUT      how long to wait for the operator   default: 180s
set -euo pipefail
export CARGO_PROFILE_RELEASE_LTO=${CARGO_PROFILE_RELEASE_LTO:-fat}
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=hack/publish.sh
source hack/publish.sh

NAMESPACE=muster-system

# The context is fixed at the start: the build takes minutes, in which another shell may switch it.
kc() { kubectl --context "$context" "$@"; }

need_cluster() {
	local release
	command -v kubectl >/dev/null || die "kubectl is not in PATH: install it (https://kubernetes.io/docs/tasks/tools/)"
	context=$(kubectl config current-context) || die "select a cluster with 'kubectl config use-context NAME'"
	release=$(kc --request-timeout 20s -n "$NAMESPACE" get deployment muster-operator --ignore-not-found \
		-o 'jsonpath={.metadata.annotations.meta\.helm\.sh/release-name}') || die "cannot read from the cluster of context $context"
	[[ -z $release ]] || die "the Helm release $release manages the operator in context $context: use helm upgrade or helm uninstall"
	stage "kubectl context: $context"
}

# The platforms of the cluster's nodes that Muster can be built for.
node_platforms() {
	kc get nodes -o 'jsonpath={range .items[*].status.nodeInfo}{.operatingSystem}/{.architecture}{"\n"}{end}' |
		grep -xE 'linux/(amd64|arm64)' | sort -u
}

install_operator() {
	local platforms manifests
	need_registry
	need_cluster
	[[ -z ${PULL_SECRET:-} ]] || kc -n "$NAMESPACE" get secret "$PULL_SECRET" >/dev/null ||
		die "PULL_SECRET=$PULL_SECRET must name a Secret in the namespace $NAMESPACE: see docs/getting-started/install.md"
	mapfile -t platforms < <(node_platforms)
	((${#platforms[@]})) || die "found no linux/amd64 or linux/arm64 node in context $context"
	hack/prerequisites.sh images
	# Not the tag of a release, which this must not overwrite.
	push_images "$VERSION-$(git describe --always --match='' --dirty 2>/dev/null || echo dev)" "${platforms[@]}"
	write_manifests out/deploy

	stage "installing the operator"
	mapfile -t manifests < <(operator_manifests out/deploy kc)
	kc apply --server-side -f out/deploy/crd.yaml -f out/deploy/namespace.yaml "${manifests[@]}"
	# A patch, so that the next apply keeps it.
	[[ -z ${PULL_SECRET:-} ]] || kc -n "$NAMESPACE" patch deployment muster-operator \
		--patch "{\"spec\":{\"template\":{\"spec\":{\"imagePullSecrets\":[{\"name\":\"$PULL_SECRET\"}]}}}}"
	kc -n "$NAMESPACE" rollout status deployment muster-operator --timeout "${TIMEOUT:-180s}" || {
		kc -n "$NAMESPACE" get pods >&2 || true
		die "the operator is not ready. If the nodes cannot pull from $REGISTRY, set PULL_SECRET: see docs/getting-started/install.md"
	}
}

remove_operator() {
	local manifests
	need_cluster
	mapfile -t manifests < <(operator_manifests deploy kc)
	kc delete --ignore-not-found "${manifests[@]}"
	say "the operator is removed. The etcd clusters keep running; their CRDs and the namespace $NAMESPACE remain"
}

case ${1:-} in
install) install_operator ;;
remove) remove_operator ;;
*) die "usage: deploy.sh install|remove" ;;
esac
