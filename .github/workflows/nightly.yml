# The tests that take too long for every commit, and the check for new advisories. The runner's requirements are in test.yml.
name: nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  target:
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: main scenarios
            command: make e2e SUITE=main JOBS=3
          - name: hard scenarios
            command: make e2e SUITE=hard JOBS=3
          - name: oldest supported Kubernetes
            command: make e2e SUITE=ci JOBS=3
            kubernetes: "1.29"
          - name: churn
            command: make churn MINUTES=30 SEED=1,2,3
          - name: plugin
            command: make plugin
          - name: users
            command: make users
          - name: continuous backup
            command: make archive SEED=2,3,4 ROUNDS=20
          - name: chart
            command: make bed-up chart bed-down
          - name: all faults
            command: make faults
          - name: yesterday's release beside this one
            command: make skew BASE="$(git rev-list --max-count=1 --before=yesterday HEAD)"
          - name: upgrade from the released commits
            command: make skew
          - name: deploy and release
            command: make release-test
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    env:
      CARGO_INCREMENTAL: "0"
      KUBERNETES: ${{ matrix.kubernetes }}
    steps:
      # The whole history, because `make skew` builds earlier commits.
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0

      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false

      - name: Install the Rust of rust-toolchain.toml
        run: rustup toolchain install

      # It installs the Kubernetes versions that are not built from source.
      - if: matrix.kubernetes
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none

      # The test workflow saves this cache.
      - uses: actions/cache/restore@v5
        with:
          path: ~/.cache/muster
          key: muster-${{ runner.arch }}-${{ hashFiles('tests/testbed/build/**', 'tests/testbed/lib/settings.sh') }}

      - name: ${{ matrix.command }}
        run: sudo --preserve-env env "HOME=$HOME" "PATH=$PATH" bash -c 'make prerequisites bed-build && ${{ matrix.command }}'

      - name: Make the logs readable
        if: failure()
        run: test ! -d out || sudo chown -R "$(id -u)" out

      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            out/faults
            out/e2e
          if-no-files-found: ignore
          retention-days: 14

  without-cluster:
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: model
            command: make model
          - name: pairs of operations
            command: make operations SEED=1,2,3
          - name: dependencies
            command: cargo install --locked cargo-deny && make deny
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6

      - name: Install the Rust of rust-toolchain.toml
        run: rustup toolchain install

      - run: ${{ matrix.command }}
