# shellcheck shell=bash
# Building and pushing the images, and writing manifests that name them. For scripts that have sourced lib.sh.

PARTS=(agent operator backup)
# The image reference of each part, with its digest, after push_images.
declare -A PUSHED=()

need_registry() {
	local example="for example REGISTRY=registry.example.com/muster" host='[a-z0-9.-]+(:[0-9]+)?'
	[[ -n ${REGISTRY:-} ]] || die "set REGISTRY to where the images are pushed, $example"
	REGISTRY=${REGISTRY%/}
	[[ $REGISTRY =~ ^$host(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$ && ${REGISTRY%%/*} =~ [.:]|^localhost$ ]] ||
		die "REGISTRY=$REGISTRY must be a host and an optional path, in lower case and without https://, $example"
	export REGISTRY
}

# push_images TAG PLATFORM...: builds each image for these platforms, and pushes it as one multi-arch index.
push_images() {
	local tag=$1 work=$ROOT/out/push platform part
	local buildah=(buildah --storage-driver vfs --root "$work/storage" --runroot "$work/run")
	shift
	rm -rf "$work"
	for platform in "$@"; do
		stage "building the images for $platform"
		PLATFORM=$platform TAG=$tag OUT=$work/${platform#*/} images/build.sh >&2
	done
	for part in "${PARTS[@]}"; do
		stage "pushing $REGISTRY/$part:$tag"
		"${buildah[@]}" manifest create "$part" >/dev/null
		for platform in "$@"; do
			"${buildah[@]}" manifest add "$part" "docker-archive:$work/${platform#*/}/$part.tar" >/dev/null
		done
		rm -f "$work/digest"
		"${buildah[@]}" manifest push --quiet --all --format oci --digestfile "$work/digest" "$part" "docker://$REGISTRY/$part:$tag" || true
		# Some releases of buildah exit with 0 and no message when this push fails, so the digest is the proof.
		grep -qsxE 'sha256:[0-9a-f]{64}' "$work/digest" || {
			"${buildah[@]}" manifest inspect "docker://$REGISTRY/$part:$tag" >/dev/null || true
			die "cannot push to $REGISTRY. If it needs a password, run 'buildah login ${REGISTRY%%/*}' and try again"
		}
		PUSHED[$part]=$REGISTRY/$part:$tag@$(<"$work/digest")
	done
	rm -rf "$work"
}

# write_manifests FOLDER: the manifests of deploy/, with the pushed images.
write_manifests() {
	local part file edits=()
	for part in "${PARTS[@]}"; do edits+=(-e "s|registry\.invalid/muster/$part:$VERSION|${PUSHED[$part]}|"); done
	mkdir -p "$1"
	for file in deploy/*.yaml; do sed "${edits[@]}" "$file" >"$1/${file##*/}"; done
}
