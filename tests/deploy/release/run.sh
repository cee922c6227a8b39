#!/usr/bin/env bash
# Runs `make deploy`, `make undeploy` and `make release` as docs/getting-started/install.md describes them, against a registry with
# TLS and a password. The test cluster is new and is given no image of Muster, so its nodes must pull them.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../../hack/lib.sh"
# shellcheck source=tests/deploy/release/lib.sh
source tests/deploy/release/lib.sh

RELEASE=out/release

etcdctl() { kubectl -n "$1" exec etcd-0 -c etcd -- etcdctl "${@:2}"; }

has_members() {
	kubectl -n "$1" get etcdcluster.etcd.etcd.io etcd -o json |
		jq -e --argjson size "$2" '.status | .phase == "Ready" and .readyReplicas == $size and .replicas == $size' &&
		etcdctl "$1" member list -w json | jq -e --argjson size "$2" '.members | length == $size and all(.isLearner | not)'
}

# create_and_scale NAMESPACE: a cluster of 3, scaled to 5 and back, that keeps a key
create_and_scale() {
	local size
	pull_secret "$1"
	kubectl -n "$1" apply -f - <<<'{"apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster", "metadata": {"name": "etcd"},
		"spec": {"size": 3, "imagePullSecrets": [{"name": "registry"}]}}'
	await 180 "3 members in $1" has_members "$1" 3
	etcdctl "$1" put key "$1"
	for size in 5 3; do
		kubectl -n "$1" scale etcdcluster.etcd.etcd.io etcd --replicas="$size"
		await 180 "$size members in $1" has_members "$1" "$size"
	done
	same "the key" "$1" "$(etcdctl "$1" get key --print-value-only)"
}

# pulled NAMESPACE PART: a kubelet reports that it pulled this image from the registry
pulled() {
	kubectl -n "$1" get events --field-selector reason=Pulled -o json |
		jq -e --arg start "Successfully pulled image \"$REGISTRY/$2:" 'any(.items[]; .message | startswith($start))' >/dev/null ||
		die "no node pulled $REGISTRY/$2 for $1"
}

# has_released_agent NAMESPACE. A node pulls that image only once, so a later cluster has no Event for it.
has_released_agent() {
	local image
	image=$(kubectl -n "$1" get pod etcd-0 -o 'jsonpath={.spec.initContainers[?(@.name=="agent")].image}')
	same "the agent's image in $1" "$REGISTRY/agent:$VERSION" "${image%@*}"
}

pod_uids() { kubectl -n "$1" get pods -l etcd.etcd.io/cluster=etcd -o 'jsonpath={.items[*].metadata.uid}'; }

no_operator() { [[ -z $(kubectl -n muster-system get pods -o name) ]]; }

# from_registry PATH [CURL_FLAG...]
from_registry() {
	curl --silent --show-error --fail --location --noproxy localhost --user "$USER_NAME:$PASSWORD" --cacert "$ca" \
		--header 'Accept: application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json' "https://$host/v2/muster/$1" "${@:2}"
}

test_deploy() {
	local pods
	refused "set REGISTRY" make deploy REGISTRY=
	refused "without https://" make deploy "REGISTRY=https://$REGISTRY"
	refused "must name a Secret" make deploy "REGISTRY=$REGISTRY" PULL_SECRET=registry
	refused "unauthorized" make deploy "REGISTRY=$REGISTRY"
	refused "buildah login $host" make deploy "REGISTRY=$REGISTRY"
	buildah login --username "$USER_NAME" --password-stdin "$host" <<<"$PASSWORD"
	refused "set PULL_SECRET" make deploy "REGISTRY=$REGISTRY" TIMEOUT=15s
	kubectl -n muster-system create secret docker-registry registry \
		--docker-server="$host" --docker-username="$USER_NAME" --docker-password="$PASSWORD"
	make deploy "REGISTRY=$REGISTRY" PULL_SECRET=registry
	pulled muster-system operator
	create_and_scale deployed
	pulled deployed agent

	stage "a backup, whose Job pulls the third image"
	kubectl -n deployed apply -f deploy/samples/backup-volume.yaml
	kubectl -n deployed wait etcdbackup.etcd.etcd.io/once --for=jsonpath='{.status.phase}'=Completed --timeout=120s
	pulled deployed backup

	stage "make undeploy"
	pods=$(pod_uids deployed)
	make undeploy
	await 60 "the operator to terminate" no_operator
	same "the etcd pods after make undeploy" "$pods" "$(pod_uids deployed)"
	etcdctl deployed put key "without an operator"
}

# check_image PART: install.yaml has the digest of an index, whose images hold programs for their platforms. Their files go
# into $work/ARCHITECTURE.
check_image() {
	local index digest entry architecture layer
	index=$(from_registry "$1/manifests/$VERSION")
	digest=$(from_registry "$1/manifests/$VERSION" | sha256sum | cut -d' ' -f1)
	grep -qF "$REGISTRY/$1:$VERSION@sha256:$digest" "$RELEASE/install.yaml" || die "install.yaml lacks the digest of $1"
	for entry in amd64:X86-64 arm64:AArch64; do
		architecture=${entry%:*}
		digest=$(jq -er --arg wanted "$architecture" '.manifests[] | select(.platform.architecture == $wanted) | .digest' <<<"$index")
		layer=$(from_registry "$1/manifests/$digest" | jq -er '.layers[0].digest')
		mkdir -p "$work/$architecture"
		from_registry "$1/blobs/$layer" | tar -xz -C "$work/$architecture"
		[[ $(readelf --file-header "$work/$architecture/muster-$1") == *"${entry#*:}"* ]] || die "the $architecture image of $1 has another program"
	done
	jq -e 'any(.components[]; .name == "rustls")' "$RELEASE/$1.cdx.json" >/dev/null || die "the SBOM of $1 lacks rustls"
}

test_release() {
	local part
	"$helm" registry login --username "$USER_NAME" --password-stdin "$host" <<<"$PASSWORD"
	"$cosign" login --username "$USER_NAME" --password-stdin "$host" <<<"$PASSWORD"
	refused "cannot use the signing key" make release "REGISTRY=$REGISTRY" "SIGNING_KEY=$work/missing.key"
	make release "REGISTRY=$REGISTRY" URL=https://example.com/muster
	(cd "$RELEASE" && sha256sum --check --quiet SHA256SUMS)
	same "the number of checksums" "$(($(find "$RELEASE" -type f | wc -l) - 2))" "$(wc -l <"$RELEASE/SHA256SUMS")"
	if grep -l registry.invalid "$RELEASE"/*.yaml; then die "these manifests name a placeholder image"; fi
	for part in agent operator backup; do check_image "$part"; done
	grep -qF pkg:cargo/age@ "$RELEASE/backup.cdx.json" || die "the SBOM of backup lacks age"
	grep -qF https://example.com/muster/kubectl-muster-linux-arm64.tar.gz "$RELEASE/muster.yaml" || die "the krew manifest lacks arm64"

	stage "install.yaml takes over the cluster that was left without an operator"
	kubectl apply --server-side -f "$RELEASE/install.yaml"
	kubectl -n muster-system patch deployment muster-operator --patch '{"spec":{"template":{"spec":{"imagePullSecrets":[{"name":"registry"}]}}}}'
	kubectl -n deployed scale etcdcluster.etcd.etcd.io etcd --replicas=1
	await 180 "1 member in deployed" has_members deployed 1
	tar -xzf "$RELEASE/kubectl-muster-linux-$(go env GOARCH).tar.gz" -C "$work"
	"$work/kubectl-muster" -n deployed status etcd
	make undeploy
}

verify_pushed() { "$cosign" verify --key "${2:-$RELEASE/cosign.pub}" --insecure-ignore-tlog "$1" >/dev/null; }

verify_sums() { "$cosign" verify-blob --key "$RELEASE/cosign.pub" --insecure-ignore-tlog --bundle "$RELEASE/SHA256SUMS.sigstore.json" "$1"; }

test_signatures() {
	local name
	for name in agent operator backup charts/muster charts/muster-etcd; do
		verify_pushed "$REGISTRY/$name:$VERSION"
		grep -qxF "$REGISTRY/$name:$VERSION@sha256:$(from_registry "$name/manifests/$VERSION" | sha256sum | cut -d' ' -f1)" \
			"$RELEASE/digests.txt" || die "digests.txt lacks $name"
	done
	verify_sums "$RELEASE/SHA256SUMS"

	stage "another key, a changed file, a changed chart and a changed image"
	COSIGN_PASSWORD='' "$cosign" generate-key-pair --output-key-prefix "$work/other"
	refused "no matching" verify_pushed "$REGISTRY/agent:$VERSION" "$work/other.pub"
	cp -r "$RELEASE" "$work/changed"
	echo "# changed" >>"$work/changed/install.yaml"
	refused "install.yaml: FAILED" env --chdir "$work/changed" sha256sum --check SHA256SUMS
	(cd "$work/changed" && sha256sum install.yaml >SHA256SUMS)
	refused "invalid signature" verify_sums "$work/changed/SHA256SUMS"
	"$helm" package deploy/etcd-chart --destination "$work/changed"
	"$helm" push "$work/changed/muster-etcd-$VERSION.tgz" "oci://$REGISTRY/charts"
	refused "no signatures found" verify_pushed "$REGISTRY/charts/muster-etcd:$VERSION"
	from_registry "agent/manifests/$VERSION" | jq '.manifests |= .[:1]' |
		from_registry "agent/manifests/$VERSION" --request PUT --data-binary @- --header 'Content-Type: application/vnd.oci.image.index.v1+json'
	refused "no signatures found" verify_pushed "$REGISTRY/agent:$VERSION"
}

# It runs while neither the operator nor the CRDs are installed.
test_etcd_chart() {
	pull_secret chart
	"$helm" install etcd "oci://$REGISTRY/charts/muster-etcd" --version "$VERSION" --namespace chart \
		--set 'global.imagePullSecrets={registry},auth.rbac.create=false' --wait --timeout 3m
	"$helm" test etcd --namespace chart
	has_released_agent chart
	same "the chart's members" 3 "$(etcdctl chart member list | wc -l)"
	kubectl delete namespace chart
}

test_helm() {
	kubectl delete etcdclusters.etcd.etcd.io --all --all-namespaces
	kubectl delete -f "$RELEASE/crd.yaml"
	test_etcd_chart
	"$helm" install muster "oci://$REGISTRY/charts/muster" --version "$VERSION" --namespace muster-system \
		--set 'imagePullSecrets[0].name=registry' --wait --timeout 3m
	create_and_scale helm
	has_released_agent helm
	refused "helm uninstall" make undeploy
}

start_with_registry --minimal
helm=$(command -v helm || hack/helm.sh)
cosign=$(hack/cosign.sh)
export HELM_REGISTRY_CONFIG=$work/helm.json
export DOCKER_CONFIG=$work/docker SIGNING_KEY=$work/release.key COSIGN_PASSWORD=key-secret
"$cosign" generate-key-pair --output-key-prefix "$work/release"

stage "make deploy"
test_deploy
stage "make release"
test_release
stage "the arm64 programs"
tests/deploy/release/arm64.sh "$work/arm64"
stage "Helm, from oci://"
test_helm
stage "signatures"
test_signatures
stage "passed"
