#!/usr/bin/env bash
# Installs or upgrades this work tree's operator in the current kubectl context, or removes it. `push` only pushes the images.
#
#   hack/deploy.sh install|push|remove
#
# CONTEXT      another context than the current one
# REGISTRY     where the images are pushed, and the nodes pull them from
# PULL_SECRET  a Secret in muster-system with which the nodes pull the operator's image
# TIMEOUT      how long to wait for the operator   default: 180s
set -euo pipefail
export CARGO_PROFILE_RELEASE_LTO=${CARGO_PROFILE_RELEASE_LTO:-fat}
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=hack/publish.sh
source hack/publish.sh
# shellcheck source=hack/context.sh
source hack/context.sh

NAMESPACE=muster-system

# The context is fixed at the start: the build takes minutes, in which another shell may switch it.
fix_context() {
	need_kubectl
	CONTEXT=${CONTEXT:-$(kubectl config current-context)} || die "select a cluster with 'kubectl config use-context NAME'"
}

need_cluster() {
	local release
	fix_context
	release=$(kc --request-timeout 20s -n "$NAMESPACE" get deployment muster-operator --ignore-not-found \
		-o 'jsonpath={.metadata.annotations.meta\.helm\.sh/release-name}') || die "cannot read from the cluster of context $CONTEXT"
	[[ -z $release ]] || die "the Helm release $release manages the operator in context $CONTEXT: use helm upgrade or helm uninstall"
	stage "kubectl context: $CONTEXT"
}

install_operator() {
	local manifests
	need_registry
	need_cluster
	[[ -z ${PULL_SECRET:-} ]] || kc -n "$NAMESPACE" get secret "$PULL_SECRET" >/dev/null ||
		die "PULL_SECRET=$PULL_SECRET must name a Secret in the namespace $NAMESPACE: see docs/getting-started/install.md"
	[[ -z $(kc get deployments --all-namespaces --selector "$GUEST" --output name) ]] ||
		die "the operator of 'make demo' or 'make e2e' is running, and two must not watch one namespace: run 'make clean-up CONTEXT=$CONTEXT' first"
	find_platforms
	push_images "$(work_tree_tag)" "${PLATFORMS[@]}"
	write_manifests out/deploy

	stage "installing the operator"
	lines manifests < <(operator_manifests out/deploy kc)
	kc apply --server-side -f out/deploy/crd.yaml -f out/deploy/namespace.yaml "${manifests[@]}"
	# CRDs that a demo left now belong to this installation.
	kc label -f out/deploy/crd.yaml "$GUEST-" >/dev/null
	# A patch, so that the next apply keeps it.
	[[ -z ${PULL_SECRET:-} ]] || kc -n "$NAMESPACE" patch deployment muster-operator \
		--patch "{\"spec\":{\"template\":{\"spec\":{\"imagePullSecrets\":[{\"name\":\"$PULL_SECRET\"}]}}}}"
	kc -n "$NAMESPACE" rollout status deployment muster-operator --timeout "${TIMEOUT:-180s}" || {
		kc -n "$NAMESPACE" get pods >&2 || true
		die "the operator is not ready. If the nodes cannot pull from $REGISTRY, set PULL_SECRET: see docs/getting-started/install.md"
	}
}

push_for_chart() {
	local tag
	need_registry
	fix_context
	tag=$(work_tree_tag)
	find_platforms
	push_images "$tag" "${PLATFORMS[@]}"
	printf 'agent:\n  image: {registry: "%s", tag: "%s"}\n' "$REGISTRY" "$tag" >out/images.yaml
	say "out/images.yaml has the etcd chart's values for these images"
}

remove_operator() {
	local manifests
	need_cluster
	lines manifests < <(operator_manifests deploy kc)
	kc delete --ignore-not-found "${manifests[@]}"
	say "the operator is removed. The etcd clusters keep running; their CRDs and the namespace $NAMESPACE remain"
}

case ${1:-} in
install) install_operator ;;
push) push_for_chart ;;
remove) remove_operator ;;
*) die "usage: deploy.sh install|push|remove" ;;
esac
