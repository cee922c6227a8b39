# `make test-all` for every change, with its stages in parallel jobs, and the demo and the portable scenarios on kind.
#
# It assumes
# - a virtual machine: the test bed makes network namespaces, mounts and cgroups, which a container may not do;
# - sudo without a password, rustup, and a way to the packages of Ubuntu, Rust and Go;
# - cgroup v2, as on Ubuntu. The test bed is written for it, but has been run with v1 only (tests/testbed/README.md).
name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

# A newer commit of a branch ends the run of the one before.
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

env:
  CARGO_INCREMENTAL: "0"
  CARGO_PROFILE_DEV_DEBUG: "0"

jobs:
  test:
    strategy:
      fail-fast: false
      # `make lint` checks that each stage of hack/test.sh is here.
      matrix:
        include:
          - name: checks
            stages: lint,clippy,rustdoc,go-tests
          - name: unit
            stages: product,model,repository,long-tests
          - name: real-etcd
            stages: users,replay,archive
          - name: faults
            stages: scaling,faults
          - name: cluster
            stages: scenarios,churn,healing
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          cache: ${{ matrix.name }}
      - uses: ./.github/actions/as-root
        with:
          command: make test STAGES=${{ matrix.stages }}

  # As on a laptop: Docker compiles, nothing runs as root, and the nodes have cgroup v2.
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      BUILDER: docker
      COMPILE: container
      PROFILE: demo
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/free-disk
      - uses: helm/kind-action@v1
        with:
          cluster_name: muster
      - run: make demo CONTEXT=kind-muster
      - run: make clean-up CONTEXT=kind-muster
      - run: make e2e CONTEXT=kind-muster JOBS=2
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-kind
          path: out/e2e
          if-no-files-found: ignore
          retention-days: 14
