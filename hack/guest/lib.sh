# shellcheck shell=bash
# Working as a guest in somebody's Kubernetes cluster. For scripts that have sourced hack/lib.sh, and set TARGET to demo or e2e.
#
# A guest creates namespaces, and the CRDs if they are missing. Everything else is inside those namespaces, its operator included.
# It labels what it creates, and deletes only what has that label.
#
# CONTEXT        the kubectl context; there is no default
# REGISTRY       where to push the images; kind, k3d and minikube need none
# PULL_SECRET    NAMESPACE/NAME of a Secret for pulling from there, which is copied; the namespace defaults to muster-system
# STORAGE_CLASS  the class of the volumes, if not the default one

# shellcheck source=hack/context.sh
source hack/context.sh
# shellcheck source=hack/publish.sh
source hack/publish.sh
# shellcheck source=hack/guest/images.sh
source hack/guest/images.sh
# shellcheck source=hack/guest/operator.sh
source hack/guest/operator.sh

# The namespace of the guest's own pods, and the name that the copy of PULL_SECRET has in each namespace.
NAMESPACE=muster-$TARGET
PULL=${PULL_SECRET:+registry}

need_context() {
	local contexts minor
	need_kubectl
	command -v jq >/dev/null || die "jq is not in PATH: install it (https://jqlang.org/download/)"
	contexts=$(kubectl config get-contexts --output name)
	if [[ -z ${CONTEXT:-} ]] || ! grep -qxF -- "$CONTEXT" <<<"$contexts"; then
		die "CONTEXT='${CONTEXT:-}' is not in your kubeconfig. Set it to one of: $(xargs <<<"${contexts:-(there is none; leave it out for a local Kubernetes)}")"
	fi
	minor=$(kc --request-timeout 20s get --raw /version | jq -r '.gitVersion | split(".")[1]') || die "cannot reach the cluster of context $CONTEXT"
	((minor >= 29)) || die "context $CONTEXT has Kubernetes 1.$minor, and Muster needs 1.29 or later"
}

# Checks all that it can before the build, which takes minutes. It changes nothing.
survey() {
	need_context
	stage "checking the cluster of context $CONTEXT"
	kc auth can-i --quiet create namespaces --all-namespaces || die "your user may not create namespaces in context $CONTEXT"
	need_storage_class
	[[ -z $PULL ]] || pull_secret >/dev/null ||
		die "PULL_SECRET=$PULL_SECRET must name a Secret of the type docker-registry, as NAMESPACE/NAME." \
			"Create it with 'kubectl create secret docker-registry'"
	survey_operator
}

need_storage_class() {
	local classes
	classes=$(kc get storageclasses --output json)
	jq -e --arg name "${STORAGE_CLASS:-}" 'any(.items[].metadata;
		if $name == "" then .annotations["storageclass.kubernetes.io/is-default-class"] == "true" else .name == $name end)' <<<"$classes" >/dev/null ||
		die "context $CONTEXT has no StorageClass ${STORAGE_CLASS:-that is the default}. Set STORAGE_CLASS to one of: $(jq -r '[.items[].metadata.name] | join(" ")' <<<"$classes")"
}

pull_secret() {
	local name=$PULL_SECRET
	[[ $name == */* ]] || name=muster-system/$name
	kc --namespace "${name%/*}" get secret "${name#*/}" --output json |
		jq -e --arg name "$PULL" 'select(.type | startswith("kubernetes.io/docker")) | {apiVersion, kind, type, data, metadata: {name: $name}}'
}

# as_json FILE: the objects of a manifest, one after the other. No request is sent.
as_json() { kc patch --local --filename "$1" --type merge --patch '{}' --output json; }

labelled() { jq --arg key "$GUEST" --arg value "$TARGET" '.metadata.labels[$key] = $value'; }

# apply_in NAMESPACE: applies the JSON objects of its input
apply_in() { labelled | kc --namespace "$1" apply --server-side --force-conflicts --filename - >/dev/null; }

# has_namespace NAME: succeeds if it exists, and exits if this target did not create it.
has_namespace() {
	local found
	found=$(kc get namespace "$1" --ignore-not-found --output json) || die "cannot read the namespace $1"
	[[ -n $found ]] || return 1
	[[ $(jq -r --arg key "$GUEST" '.metadata.labels[$key]' <<<"$found") == "$TARGET" ]] ||
		die "the namespace $1 exists, and 'make $TARGET' did not create it, so it is left alone. Use another cluster, or delete it yourself"
}

# announce CRDS NAMESPACE...
announce() {
	local name objects=''
	for name in $1; do objects+="    CustomResourceDefinition $name"$'\n'; done
	for name in "${@:2}"; do has_namespace "$name" || objects+="    Namespace $name"$'\n'; done
	[[ -n $objects ]] || return 0
	say "these cluster-wide objects will be created in context $CONTEXT, with the label $GUEST=$TARGET:"
	printf %s "$objects" >&2
}

# It fails if the namespace exists, so of two runs only one gets it.
create_namespace() {
	jq -n --arg name "$1" '{apiVersion: "v1", kind: "Namespace",
		metadata: {name: $name, labels: {"pod-security.kubernetes.io/enforce": "restricted"}}}' | labelled | kc create --filename - >/dev/null
}

copy_pull_secret() { [[ -z $PULL ]] || pull_secret | apply_in "$1"; }

# remove_guest SELECTOR: deletes the namespaces with these labels, and then the CRDs if they are ours and unused.
remove_guest() {
	local namespaces
	namespaces=$(kc get namespaces --selector "$1" --output 'jsonpath={.items[*].metadata.name}')
	if [[ -n $namespaces ]]; then
		stage "deleting the namespaces $namespaces"
		xargs kubectl --context "$CONTEXT" delete --ignore-not-found --timeout 10m namespace <<<"$namespaces" >/dev/null
		kc get persistentvolumes --output json | jq -r --arg names "$namespaces" '.items[]
			| select(.spec.persistentVolumeReclaimPolicy == "Retain" and (.spec.claimRef.namespace | IN($names | split(" ")[])))
			| "==> the PersistentVolume \(.metadata.name) stays, because its StorageClass retains volumes"' >&2
	fi
	remove_crds
}
