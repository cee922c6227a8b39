# `make release` for a tag vX.Y.Z: images and charts go to the repository's packages, and the files to a GitHub release. All are
# signed with this workflow's identity, and have its provenance.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  macos-plugin:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7

      - name: Build the plugin
        run: |
          brew install protobuf
          rustup toolchain install
          mkdir plugins
          for platform in arm64:aarch64 amd64:x86_64; do
            target=${platform#*:}-apple-darwin
            rustup target add "$target"
            cargo build --locked --release --target "$target" -p muster-plugin
            cp "target/$target/release/kubectl-muster" "plugins/darwin-${platform%:*}"
          done

      - uses: actions/upload-artifact@v6
        with:
          name: plugins
          path: plugins

  release:
    needs: [test, macos-plugin]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7

      - name: Check that the tag is the workspace's version
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml

      - name: Take the release notes from the changelog
        run: hack/release-notes.sh "${GITHUB_REF_NAME#v}" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME" >"$RUNNER_TEMP/notes.md"

      - uses: ./.github/actions/free-disk

      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false

      - uses: actions/download-artifact@v7
        with:
          name: plugins
          path: out/plugins

      - name: Install the tools
        run: |
          rustup toolchain install
          sudo --preserve-env env "HOME=$HOME" "PATH=$PATH" hack/prerequisites.sh release

      - name: Log in to the registry
        run: |
          buildah login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"
          docker login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"
          helm registry login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"

      - name: make release
        run: |
          make release "REGISTRY=ghcr.io/${GITHUB_REPOSITORY,,}" SIGNING_KEY=keyless \
            "URL=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME" \
            PLUGINS="darwin-arm64=out/plugins/darwin-arm64 darwin-amd64=out/plugins/darwin-amd64"

      - name: List the files, images and charts as checksums
        run: sed -E 's/^(.*):[^:]*@sha256:(.*)$/\2  \1/' out/release/digests.txt | cat out/release/SHA256SUMS - >"$RUNNER_TEMP/subjects"

      # A private repository has attestations only with Enterprise Cloud.
      - uses: actions/attest-build-provenance@v4
        if: ${{ !github.event.repository.private }}
        with:
          subject-checksums: ${{ runner.temp }}/subjects

      - name: Publish the files
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file "$RUNNER_TEMP/notes.md" out/release/*
