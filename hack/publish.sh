# shellcheck shell=bash
# Building and pushing the images, and writing manifests that name them. For scripts that have sourced lib.sh.

# shellcheck source=images/builder.sh
source images/builder.sh

PARTS=(agent operator backup)

# image_of PART: its reference, with the digest after push_images.
image_of() {
	local variable=IMAGE_$1
	echo "${!variable}"
}

set_image() { printf -v "IMAGE_$1" %s "$2"; }

# Not the tag of a release, which a build from the work tree must not overwrite. Each edit gives another tag, or the nodes would keep
# the image that they have.
work_tree_tag() {
	local commit edits
	commit=$(git describe --always --match='' 2>/dev/null) || { echo "$VERSION-dev-$(date +%s)" && return; }
	edits=$(git diff --binary HEAD && git ls-files --others --exclude-standard | git hash-object --stdin-paths)
	echo "$VERSION-$commit${edits:+-dirty-$(git hash-object --stdin <<<"$edits" | cut -c1-8)}"
}

need_registry() {
	local example="for example REGISTRY=registry.example.com/muster"
	local whole='^[a-z0-9.-]+(:[0-9]+)?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$' qualified='[.:]|^localhost$'
	[[ -n ${REGISTRY:-} ]] || die "set REGISTRY to where the images are pushed, $example"
	REGISTRY=${REGISTRY%/}
	[[ $REGISTRY =~ $whole && ${REGISTRY%%/*} =~ $qualified ]] ||
		die "REGISTRY=$REGISTRY must be a host and an optional path, in lower case and without https://, $example"
	export REGISTRY
}

# push_images TAG PLATFORM...: builds each image for these platforms, and pushes it as one multi-arch index.
push_images() {
	local tag=$1 work=$ROOT/out/push platform part image
	shift
	need_builder
	rm -rf "$work"
	for platform in "$@"; do
		stage "building the images for $platform"
		PLATFORM=$platform TAG=$tag OUT=$work/${platform#*/} images/build.sh "${PARTS[@]}" >&2
		[[ $BUILDER == buildah ]] || for part in "${PARTS[@]}"; do "$BUILDER" tag "$REGISTRY/$part:$tag"{,"-${platform#*/}"}; done
	done
	for part in "${PARTS[@]}"; do
		image=$REGISTRY/$part:$tag
		stage "pushing $image"
		rm -f "$work/digest"
		# Some releases of buildah exit with 0 and no message when the push fails, so the digest is the proof.
		"push_with_$BUILDER" "$image" "$part" "$work" "${@#linux/}" >&2 || true
		grep -qsxE 'sha256:[0-9a-f]{64}' "$work/digest" ||
			die "cannot push to $REGISTRY. If it needs a password, run '$BUILDER login ${REGISTRY%%/*}' and try again." \
				"For a private CA, see docs/getting-started/install.md#trust-a-private-ca"
		set_image "$part" "$image@$(<"$work/digest")"
	done
	rm -rf "$work"
}

# push_with_BUILDER IMAGE PART FOLDER ARCHITECTURE...: each writes the digest of the index to FOLDER/digest.
push_with_buildah() {
	local architecture buildah=(buildah --storage-driver vfs --root "$3/storage" --runroot "$3/run")
	"${buildah[@]}" manifest create "$2" >/dev/null || return
	for architecture in "${@:4}"; do
		"${buildah[@]}" manifest add "$2" "docker-archive:$3/$architecture/$2.tar" >/dev/null || return
	done
	"${buildah[@]}" manifest push --quiet --all --format oci --digestfile "$3/digest" "$2" "docker://$1"
	# This prints the registry's error.
	[[ -s $3/digest ]] || "${buildah[@]}" manifest inspect "$1" >/dev/null
}

push_with_podman() {
	local architecture index=localhost/muster-$2:index
	podman manifest rm "$index" >/dev/null 2>&1
	podman manifest create "$index" >/dev/null || return
	for architecture in "${@:4}"; do podman manifest add "$index" "containers-storage:$1-$architecture" >/dev/null || return; done
	podman manifest push --quiet --all --rm --digestfile "$3/digest" "$index" "docker://$1"
}

# Docker makes an index only of images that the registry has.
push_with_docker() {
	local architecture images=()
	for architecture in "${@:4}"; do
		docker push --quiet "$1-$architecture" || return
		images+=("$1-$architecture")
	done
	docker buildx imagetools create --tag "$1" "${images[@]}" || return
	docker buildx imagetools inspect "$1" | awk '$1 == "Digest:" { print $2 }' >"$3/digest"
}

# write_manifests FOLDER: the manifests of deploy/, with the pushed images.
write_manifests() {
	local part file edits=()
	for part in "${PARTS[@]}"; do edits+=(-e "s|registry\.invalid/muster/$part:$VERSION|$(image_of "$part")|"); done
	mkdir -p "$1"
	for file in deploy/*.yaml; do sed "${edits[@]}" "$file" >"$1/${file##*/}"; done
}
