# shellcheck shell=bash
# Getting the images of PARTS to the nodes: through REGISTRY, or by the loader of kind or minikube.

# Sets LOADER to the command that loads an archive, unless there is a registry. The nodes say what made them, whatever the
# context is called.
survey_images() {
	local node kind minikube
	find_platforms
	if [[ -n ${REGISTRY:-} ]]; then
		need_registry
		[[ -n $PULL ]] || say "PULL_SECRET is not set, so the nodes must be able to pull from $REGISTRY without one"
	else
		node=$(kc get nodes --output json | jq '.items[0]')
		kind=$(jq -r '.spec.providerID // "" | select(startswith("kind://")) | split("/")[3]' <<<"$node")
		minikube=$(jq -r '.metadata.labels["minikube.k8s.io/name"] // ""' <<<"$node")
		if [[ -n $kind ]]; then
			LOADER=(kind load image-archive --name "$kind")
		elif [[ -n $minikube ]]; then
			LOADER=(minikube --profile "$minikube" image load)
		else
			die "context $CONTEXT is neither kind nor minikube: set REGISTRY to one that its nodes can pull from, for example REGISTRY=registry.example.com/muster"
		fi
		command -v "${LOADER[0]}" >/dev/null || die "${LOADER[0]} is not in PATH, and it loads the images: install it, or set REGISTRY"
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
	done
}
