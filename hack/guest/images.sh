# shellcheck shell=bash
# Getting the images of PARTS to the nodes: through REGISTRY, or by the loader of kind, k3d or minikube.

# Sets LOADER to the command that loads an archive. The nodes say what made them, whatever the context is called.
find_loader() {
	local nodes ids minikube kind='kind://([^/]+)/([^/]+)/([^ ]+)' k3d='k3s://k3d-([^ ]+)-server-0'
	local cure="set REGISTRY to one that its nodes can pull from, for example REGISTRY=registry.example.com/muster"
	nodes=$(kc get nodes --output json)
	ids=$(jq -r '[.items[].spec.providerID // empty] | join(" ")' <<<"$nodes")
	minikube=$(jq -r '.items[0].metadata.labels["minikube.k8s.io/name"] // ""' <<<"$nodes")
	if [[ $ids =~ $kind ]]; then
		# Otherwise kind uses Docker whenever its client is installed.
		export KIND_EXPERIMENTAL_PROVIDER=${BASH_REMATCH[1]}
		LOADER=(kind load image-archive --name "${BASH_REMATCH[2]}")
	elif [[ $ids =~ $k3d ]]; then
		LOADER=(k3d image import --cluster "${BASH_REMATCH[1]}")
	elif [[ -n $minikube ]]; then
		LOADER=(minikube --profile "$minikube" image load)
	else
		die "context $CONTEXT is not kind, k3d or minikube: $cure"
	fi
	command -v "${LOADER[0]}" >/dev/null || die "${LOADER[0]} is not in PATH, and it loads the images: install it, or set REGISTRY"
	# Docker Desktop's own cluster looks like kind's, but hides its nodes.
	[[ ${LOADER[0]} != kind || $(kind get nodes --name "${BASH_REMATCH[2]}") == *"${BASH_REMATCH[3]}"* ]] ||
		die "kind does not find the nodes of context $CONTEXT in $KIND_EXPERIMENTAL_PROVIDER: $cure"
}

survey_images() {
	find_platforms
	if [[ -n ${REGISTRY:-} ]]; then
		need_registry
		[[ -n $PULL ]] || say "PULL_SECRET is not set, so the nodes must be able to pull from $REGISTRY without one"
	else
		find_loader
	fi
	need_builder
}

deliver_images() {
	local tag part out=$ROOT/out/guest/$TARGET
	tag=$(work_tree_tag)-$TARGET
	if [[ -n ${REGISTRY:-} ]]; then
		push_images "$tag" "${PLATFORMS[@]}"
		return
	fi
	stage "building the images for ${PLATFORMS[0]}"
	PLATFORM=${PLATFORMS[0]} TAG=$tag OUT=$out images/build.sh "${PARTS[@]}" >&2
	for part in "${PARTS[@]}"; do
		stage "loading $part.tar with ${LOADER[0]}"
		"${LOADER[@]}" "$out/$part.tar"
		set_image "$part" "registry.invalid/muster/$part:$tag"
		# minikube exits with 0 even if the load fails.
		[[ ${LOADER[0]} != minikube || $("${LOADER[@]:0:4}" ls) == *"$(image_of "$part")"* ]] ||
			die "minikube did not load $out/$part.tar: see 'minikube logs', or set REGISTRY"
	done
}
