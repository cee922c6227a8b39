#!/usr/bin/env bash
# Builds a release of this commit. Pushes the multi-arch images and the Helm charts to REGISTRY, and writes the manifests, the
# plugin archives with their krew manifest, the SBOMs and the checksums to out/release. Signs the images, the charts and the checksums.
#
# REGISTRY     where to push, for example registry.example.com/muster
# URL          where the files of out/release will be published; the krew manifest points there
# SIGNING_KEY  a cosign key (a file or a KMS URI), or "keyless" in CI. The default is a key that the first release creates
# PLUGINS      plugin binaries that were built elsewhere, for example darwin-arm64=PATH
set -euo pipefail
export CARGO_PROFILE_RELEASE_LTO=${CARGO_PROFILE_RELEASE_LTO:-fat}
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=hack/publish.sh
source hack/publish.sh
# shellcheck source=hack/sign.sh
source hack/sign.sh

RELEASE=$ROOT/out/release

# package_chart FOLDER: the chart's images default to REGISTRY. It names them by tag, because a default digest would override a
# user's image.tag.
package_chart() {
	local chart=$ROOT/out/chart
	rm -rf "$chart"
	cp -r "$1" "$chart"
	sed -i "s|registry\.invalid/muster|$REGISTRY|" "$chart"/{values.yaml,values.schema.json,README.md}
	[[ ! -f $chart/files/null.yaml ]] || sed -i "s|registry\.invalid/muster|$REGISTRY|" "$chart/files/null.yaml"
	"$helm" package "$chart" --version "$VERSION" --app-version "$VERSION" --destination "$RELEASE" >/dev/null
	rm -rf "$chart"
}

# push_chart NAME: prints the reference with its digest.
push_chart() {
	local output
	output=$("$helm" push "$RELEASE/$1-$VERSION.tgz" "oci://$REGISTRY/charts" 2>&1) ||
		die "cannot push the chart: $output. If the registry needs a password, run '$helm registry login ${REGISTRY%%/*}' and try again"
	[[ $output =~ Digest:\ (sha256:[0-9a-f]{64}) ]] || die "helm push printed no digest: $output"
	echo "$REGISTRY/charts/$1:$VERSION@${BASH_REMATCH[1]}"
}

need_registry
hack/prerequisites.sh release
[[ -z $(git status --porcelain) ]] || say "warning: the work tree has uncommitted changes, and they are part of this release"
helm=$(command -v helm || hack/helm.sh)
rm -rf "$RELEASE"
mkdir -p "$RELEASE"

# Everything that can fail without the registry comes before the first push.
prepare_signing "$RELEASE"
stage "building the kubectl plugin"
read -ra plugins <<<"${PLUGINS:-}"
OUT=$RELEASE hack/plugin.sh linux-amd64 linux-arm64 "${plugins[@]}" >/dev/null
stage "writing the SBOMs"
OUT=$RELEASE images/sbom.sh >/dev/null
package_chart deploy/chart
package_chart deploy/etcd-chart

push_images "$VERSION" linux/amd64 linux/arm64
references=()
for part in "${PARTS[@]}"; do references+=("$(image_of "$part")"); done
for name in muster muster-etcd; do
	stage "pushing oci://$REGISTRY/charts/$name:$VERSION"
	references+=("$(push_chart "$name")")
done
write_manifests "$RELEASE"
printf '%s\n' "${references[@]}" >"$RELEASE/digests.txt"
(cd "$RELEASE" && sums=$(sha256sum -- *) && echo "$sums" >SHA256SUMS)

stage "signing"
for reference in "${references[@]}"; do sign_pushed "$reference"; done
sign_file "$RELEASE/SHA256SUMS"

stage "released $VERSION; publish the files in out/release"
printf '%s\n' "${references[@]}" out/release/*
