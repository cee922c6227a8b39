#!/usr/bin/env bash
# Builds a release of this commit. Pushes the multi-arch images and the Helm chart to REGISTRY, and writes the manifests, the
# plugin archives with their krew manifest, the SBOMs and the checksums to out/release.
#
# REGISTRY  where to push, for example registry.example.com/muster
# URL       where the files of out/release will be published; the krew manifest points there
# PLUGINS   plugin binaries that were built elsewhere, for example darwin-arm64=PATH
set -euo pipefail
export CARGO_PROFILE_RELEASE_LTO=${CARGO_PROFILE_RELEASE_LTO:-fat}
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=hack/publish.sh
source hack/publish.sh

RELEASE=$ROOT/out/release

# The chart's images default to REGISTRY. It names them by tag, because a default digest would override a user's image.tag.
package_chart() {
	local chart=$ROOT/out/chart
	rm -rf "$chart"
	cp -r deploy/chart "$chart"
	sed -i "s|registry\.invalid/muster|$REGISTRY|" "$chart"/{values.yaml,values.schema.json,README.md}
	"$helm" package "$chart" --version "$VERSION" --app-version "$VERSION" --destination "$RELEASE" >/dev/null
	rm -rf "$chart"
}

need_registry
hack/prerequisites.sh release
[[ -z $(git status --porcelain) ]] || say "warning: the work tree has uncommitted changes, and they are part of this release"
helm=$(command -v helm || hack/helm.sh)
rm -rf "$RELEASE"
mkdir -p "$RELEASE"

# Everything that can fail without the registry comes before the first push.
stage "building the kubectl plugin"
read -ra plugins <<<"${PLUGINS:-}"
OUT=$RELEASE hack/plugin.sh linux-amd64 linux-arm64 "${plugins[@]}" >/dev/null
stage "writing the SBOMs"
OUT=$RELEASE images/sbom.sh >/dev/null
package_chart

push_images "$VERSION" linux/amd64 linux/arm64
stage "pushing oci://$REGISTRY/charts/muster:$VERSION"
"$helm" push "$RELEASE/muster-$VERSION.tgz" "oci://$REGISTRY/charts" >&2 ||
	die "cannot push the chart. If the registry needs a password, run '$helm registry login ${REGISTRY%%/*}' and try again"
write_manifests "$RELEASE"
(cd "$RELEASE" && sums=$(sha256sum -- *) && echo "$sums" >SHA256SUMS)

stage "released $VERSION; publish the files in out/release"
printf '%s\n' "${PUSHED[@]}" "oci://$REGISTRY/charts/muster:$VERSION" out/release/*
