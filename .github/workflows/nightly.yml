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
          - name: hard scenarios of membership
            command: make e2e SUITE=hard JOBS=3 AREA=membership
          - name: hard scenarios of storage
            command: make e2e SUITE=hard JOBS=3 AREA=storage
          - name: hard scenarios of tls and auth
            command: make e2e SUITE=hard JOBS=3 AREA=tls,auth
          - name: hard scenarios of backup
            command: make e2e SUITE=hard JOBS=3 AREA=backup
          - name: hard scenarios of recovery
            command: make e2e SUITE=hard JOBS=3 AREA=recovery
          - name: hard scenarios of migration and upgrade
            command: make e2e SUITE=hard JOBS=3 AREA=migration,upgrade
          - name: hard scenarios of platform and bench
            command: make e2e SUITE=hard JOBS=3 AREA=platform,bench
          - name: oldest supported Kubernetes
            command: make e2e SUITE=ci JOBS=3
            kubernetes: "1.29"
          - name: newest Kubernetes
            command: make e2e SUITE=ci JOBS=3
            kubernetes: "1.38"
          - name: the chart's rollouts on the newest Kubernetes
            command: make e2e SCENARIO=chart-stuck-crash,chart-stuck-crash-ephemeral,chart-new-ca-ephemeral,chart-one-crashes
            kubernetes: "1.38"
          - name: etcd 3.5
            command: make e2e SUITE=main JOBS=3 ETCD=newest-3.5 && make faults ETCD=newest-3.5
          - name: etcd 3.7
            command: make e2e SUITE=main JOBS=3 ETCD=newest-3.7 && make faults ETCD=newest-3.7
          - name: an early etcd 3.5
            command: make e2e users replay archive faults-quick SUITE=ci JOBS=3 ETCD=pinned
          - name: images from the host and from a container
            command: make images-both-ways
          - name: demo and scenarios as a guest
            command: make guest-test
          - name: churn
            command: make churn MINUTES=30 SEED=1,2,3
          - name: etcd's robustness checker
            command: make robustness MINUTES=5 SEED=1,2,3,4,5,6,7,8,9,10
          - name: applications
            command: make applications
          - name: plugin
            command: make plugin
          - name: users
            command: make users
          - name: space
            command: make space
          - name: continuous backup
            command: make archive SEED=2,3,4 ROUNDS=20
          - name: chart
            command: make bed-up chart bed-down
          - name: all faults
            command: make faults
          - name: all faults with mixed versions
            command: make faults ETCD=mixed
          - name: soak
            command: make soak
          # Only the unoptimized operator has enough work to lose its Lease with too small a CPU request.
          - name: a busy node
            command: PROFILE=dev make e2e SCENARIO=busy-node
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
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0

      # Without caches: the repository has 10 GB for them, and these jobs would evict those of test.yml.
      - uses: ./.github/actions/setup

      - uses: ./.github/actions/as-root
        with:
          command: make prerequisites bed-build && ${{ matrix.command }}

  without-cluster:
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: model
            command: make model
          - name: pairs of operations
            command: make operations SEED=1,2,3
          - name: newest patch release of etcd
            command: make newest-etcd
          - name: dependencies
            command: cargo install --locked cargo-deny && make deny
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7

      - name: Install the Rust of rust-toolchain.toml
        run: rustup toolchain install

      - run: sudo apt-get update && sudo apt-get install --yes protobuf-compiler libprotobuf-dev

      - run: ${{ matrix.command }}
