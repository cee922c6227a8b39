# `make test` for every change: checks, unit tests, fault cases, and end to end on a real Kubernetes.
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

permissions:
  contents: read

# A newer commit of a branch ends the run of the one before.
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      CARGO_INCREMENTAL: "0"
    steps:
      - uses: actions/checkout@v6

      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false

      - name: Install the Rust of rust-toolchain.toml
        run: rustup toolchain install

      # Kubernetes and etcd are built from source, which is slow without the cache.
      - id: cached
        uses: actions/cache/restore@v5
        with:
          path: ~/.cache/muster
          key: muster-${{ runner.arch }}-${{ hashFiles('tests/testbed/build/**', 'tests/testbed/lib/settings.sh') }}

      # Root keeps this user's HOME and PATH, and with them Rust, Go and the cache.
      - name: Build the test bed
        run: |
          sudo --preserve-env env "HOME=$HOME" "PATH=$PATH" make prerequisites bed-build
          sudo chown -R "$(id -u)" ~/.cache/muster

      # Here and not at the end, so that a failed test does not cost the next run its cache.
      - if: steps.cached.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ~/.cache/muster
          key: ${{ steps.cached.outputs.cache-primary-key }}

      - name: make test
        run: sudo --preserve-env env "HOME=$HOME" "PATH=$PATH" make test

      - name: Make the logs readable
        if: failure()
        run: test ! -d out || sudo chown -R "$(id -u)" out

      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs
          path: |
            out/faults
            out/e2e
            out/churn
          if-no-files-found: ignore
          retention-days: 14
