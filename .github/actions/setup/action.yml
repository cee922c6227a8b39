name: setup
description: Installs Rust, Go and micromamba, and restores what earlier runs have built.
inputs:
  cache:
    description: >-
      The name of this job's caches. A cache cannot be updated, so no two jobs share a name. Without one, nothing is cached.
    default: ""
runs:
  using: composite
  steps:
    - uses: ./.github/actions/free-disk

    - uses: actions/setup-go@v6
      with:
        go-version: "1.27"
        cache: false

    - name: Install the Rust of rust-toolchain.toml
      run: rustup toolchain install
      shell: bash

    # With it, Kubernetes, Helm, mdBook and actionlint are downloaded instead of compiled.
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none

    - uses: Swatinem/rust-cache@v2
      if: inputs.cache != ''
      with:
        shared-key: ${{ inputs.cache }}
        cache-on-failure: true

    # It is saved at the end of the job, when it has every tool that the job needed.
    - uses: actions/cache@v5
      if: inputs.cache != ''
      with:
        path: ~/.cache/muster/bin
        key: tools-${{ inputs.cache }}-${{ runner.arch }}-${{ hashFiles('tests/testbed/build/**', 'tests/testbed/lib/*.sh', 'tests/**/go.sum', 'hack/*.sh') }}
        restore-keys: tools-${{ inputs.cache }}-${{ runner.arch }}-
