# `make help` lists the everyday targets. `make help-all` lists all of them, and their settings from hack/settings.txt.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

SCENARIO ?=
AREA ?=
SUITE ?= $(if $(AREA)$(guest),all,main)
ETCD ?=
CASE ?=
TLS ?=
JOBS ?= 1
FAULT_JOBS := $(if $(filter-out file,$(origin JOBS)),$(JOBS),4)
DRILL_JOBS := $(if $(filter-out file,$(origin JOBS)),$(JOBS),3)
MINUTES ?= 5
SEED ?= 1
ROUNDS ?= 5
STEPS ?= 30
CLUSTERS ?= 1000
PODS ?=
PPROF ?=
PERCENT ?= 100
BASE ?=
CHECKS ?=
BED ?= as-found
export BED

# An empty CONTEXT on the command line is a mistake, and must not start or remove the local test cluster.
guest := $(CONTEXT)$(filter command,$(origin CONTEXT))
testbed := tests/testbed/testbed
e2e := target/debug/muster-e2e
# With a package instead of the workspace, cargo would choose other features, and compile most dependencies again.
program = cargo build --locked -q --workspace $(addprefix --bin ,$(1))
comma := ,
e2e_selection = --suite $(SUITE) $(if $(AREA),--area $(AREA)) $(if $(ETCD),--etcd $(ETCD)) \
	$(if $(filter 0,$(TLS)),--plain) $(subst $(comma), ,$(SCENARIO))
say = @printf '\n==> %s %s\n' "$$(date +%T)" "$(strip $(1))"
# These scenarios have their own defaults.
sick_settings = $(foreach name,CASE JOBS MINUTES ROUNDS,$(if $(filter-out file,$(origin $(name))),MUSTER_SICK_$(name)=$($(name))))
etcd_minors = $(or $(ETCD),newest-3.5 default newest-3.7)

##@ Start here

.PHONY: demo
demo: ## start a local Kubernetes, and scale a cluster from 3 to 5 members and back (Linux, root; or CONTEXT= on any system)
	@hack/$(if $(guest),guest/)demo.sh

.PHONY: test
test: ## run the unit tests and a short search of the model, and scale real etcd through 1→3→5→3→1 (STAGES=; Linux)
	@hack/test.sh $(or $(subst $(comma), ,$(STAGES)),quick)

.PHONY: test-all
test-all: ## run all that CI runs for a commit (STAGES=; Linux; some stages need root; removes the test cluster)
	@hack/test.sh $(subst $(comma), ,$(STAGES))

##@ Install and release

.PHONY: deploy
deploy: ## build, push and install the operator into the current kubectl context (REGISTRY= PULL_SECRET=)
	@hack/deploy.sh install

.PHONY: push
push: ## build and push the images for the current kubectl context, and write their values for the etcd chart to out/images.yaml (REGISTRY=)
	@hack/deploy.sh push

.PHONY: undeploy
undeploy: ## remove the operator from the current kubectl context; etcd clusters keep running
	@hack/deploy.sh remove

.PHONY: release
release: ## push and sign multi-arch images and the charts; write manifests, plugin archives, SBOMs and signed checksums to out/release (REGISTRY= URL= SIGNING_KEY=)
	@hack/release.sh

##@ While you work

.PHONY: check
check: verify-format verify-clippy verify-tidy ## check format, clippy and style, and run the core's tests: the quick loop
	$(call say,check: the core's tests and golden scenarios)
	cargo test --locked -q -p muster-reasons -p muster-membership

.PHONY: fix
fix: generate ## format the code and write the generated files
	cargo fmt --all

.PHONY: generate
generate: ## write deploy/ (the CRDs, the manifests, the chart's data files) and the list of reasons in docs/reference/
	@$(call program,muster-generate)
	target/debug/muster-generate

.PHONY: golden
golden: ## regenerate all golden files, by running the product's unit tests; review the diff before you commit it
	UPDATE_GOLDEN=1 cargo test --locked -q
	git diff --stat

##@ Checks that change no file

.PHONY: verify
verify: lint verify-clippy verify-tidy verify-docs verify-generated ## check format, clippy, style, links, generated files, scripts, workflows and the book

# The checks that compile nothing. `make test-all` gets verify-tidy and verify-generated from the Rust tests, which include both.
.PHONY: lint
lint: verify-format verify-shell verify-workflows book

.PHONY: verify-format
verify-format:
	$(call say,verify: format)
	cargo fmt --all -- --check

.PHONY: verify-clippy
verify-clippy:
	$(call say,verify: clippy)
	cargo clippy --locked --workspace --all-targets -- -D warnings

.PHONY: verify-tidy
verify-tidy:
	$(call say,verify: style)
	cargo test --locked -q --workspace --test tidy

# The pages are for contributors, so they include private items and may link to them.
.PHONY: verify-docs
verify-docs:
	$(call say,verify: links of rustdoc)
	RUSTDOCFLAGS="-D warnings -A rustdoc::private_intra_doc_links" \
		cargo doc --locked -q --workspace --no-deps --document-private-items --keep-going

.PHONY: verify-generated
verify-generated:
	$(call say,verify: generated files)
	@$(call program,muster-generate)
	target/debug/muster-generate --check

.PHONY: verify-shell
verify-shell:
	$(call say,verify: shell scripts)
	cd tests/testbed && shellcheck -x testbed lib/cni-bridge lib/kube
	shellcheck -x hack/*.sh hack/guest/*.sh images/*.sh tests/deploy/monitoring/*.sh tests/deploy/release/*.sh .ci/run
	@twice=$$(sed -n 's/^\([a-z_]*\)() {.*/\1/p' tests/testbed/testbed tests/testbed/lib/*.sh | sort | uniq -d); \
		[ -z "$$twice" ] || { echo "tests/testbed: these functions are defined twice:" $$twice >&2; exit 1; }

.PHONY: verify-workflows
verify-workflows:
	$(call say,verify: workflows)
	"$$(hack/actionlint.sh)" .github/workflows/*.yml
	diff <(hack/test.sh --list | sort) <(sed -n 's/^ *stages: //p' .github/workflows/test.yml | tr , '\n' | sort)
	diff <(cd tests/e2e/src/scenarios && printf '%s\n' */ | tr -d / | grep -vx shared) \
		<(sed -n 's/.*SUITE=hard.* AREA=//p' .github/workflows/nightly.yml | tr , '\n' | sort)

.PHONY: deny
deny: ## check the dependencies' licences, versions and advisories against deny.toml (CHECKS=; needs cargo-deny)
	@command -v cargo-deny >/dev/null || { echo "cargo-deny is missing: cargo install --locked cargo-deny" >&2; exit 1; }
	cargo deny --workspace --locked check $(CHECKS)

.PHONY: newest-etcd
newest-etcd: ## check that the default etcd is the newest patch release (needs the network)
	@hack/newest-etcd.sh

##@ Tests

.PHONY: unit
unit: rust-tests go-tests monitoring-tests ## run all unit tests, the golden scenarios and the short searches of the model

.PHONY: rust-tests
rust-tests:
	$(call say,unit: the workspace)
	cargo test --locked
	hack/rust-tests.sh model
	hack/rust-tests.sh repository
	hack/rust-tests.sh long

.PHONY: long-tests
long-tests: ## run the searches and simulations that are too slow for `cargo test`, and the tests that need age
	@hack/rust-tests.sh long

.PHONY: go-tests
go-tests:
	$(call say,unit: the programs of the test cluster)
	cd tests/testbed/build/provisioner && go vet ./...
	cd tests/testbed/build/delay && GOOS=linux go vet ./...
	$(call say,unit: the checker of churn histories)
	cd tests/tools/churn-check && go test ./...
	$(call say,unit: the driver of the robustness checker)
	cd tests/tools/robustness && go vet ./... && go test ./...
	$(call say,unit: the load of bench-clients)
	cd tests/tools/client-load && go vet ./... && go test ./...
	$(call say,unit: the Helm charts)
	helm=$$(hack/helm.sh); cd tests/deploy/chart && go vet ./... && MUSTER_HELM=$$helm go test -count=1 -timeout 30m ./...
	$(call say,unit: the health checks for Argo CD and Flux)
	cd tests/deploy/gitops && go vet ./... && go test -count=1 ./...

.PHONY: monitoring-tests
monitoring-tests: ## test the alerts of deploy/monitoring with promtool
	$(call say,monitoring: the alerts)
	"$$(hack/prometheus.sh promtool)" test rules tests/deploy/monitoring/alerts/*.yaml

# An API server validates the objects only if the test cluster is running.
.PHONY: chart
chart: ## lint and render the operator's chart with Helm; a running test cluster also validates the objects
	$(call say,chart: Helm itself)
	@helm=$$(hack/helm.sh); \
		if $(testbed) status >/dev/null 2>&1; then bed=$(abspath $(testbed)); fi; \
		cd tests/deploy/chart; MUSTER_HELM=$$helm MUSTER_TESTBED=$${bed:-} go test -count=1 -v -run Helm ./...

plugin_test = MUSTER_KUBELET=$(CURDIR)/out/kubelet MUSTER_KUBERNETES=$$($(testbed) kubernetes-dir) \
	MUSTER_ETCD=$$($(testbed) etcd-dir $(or $(ETCD),default)) \
	cargo test --locked -p muster-plugin --test commands -- --ignored --nocapture

.PHONY: plugin
plugin: ## test each command of the kubectl plugin against a real API server and etcd, without nodes, and its installation with krew (ETCD=; Linux)
	$(call say,plugin: etcd $(or $(ETCD),default))
	@mkdir -p out
	@cd tests/tools/kubelet && go build -o $(CURDIR)/out/kubelet .
	$(plugin_test) --skip bench::
	@$(call program,kubectl-muster)
	@hack/krew.sh target/debug/kubectl-muster

.PHONY: users
users: ## test declared users and login tokens against etcd 3.5, 3.6 and 3.7, and 500 users against 3.7 (ETCD=; Linux)
	$(call say,users: real etcd)
	@for name in $(etcd_minors); do \
		skip=--skip=five_hundred; [ "$$name" != newest-3.7 ] || skip=; \
		echo "etcd $$name"; \
		MUSTER_ETCD=$$($(testbed) etcd-dir "$$name") \
			cargo test --locked -q --workspace --lib maintenance::users -- --ignored $$skip || exit 1; \
	done

.PHONY: space
space: ## check the model of etcd's space against etcd 3.5, 3.6 and 3.7, and simulate 2,000 workloads with it (ETCD=; Linux)
	$(call say,space: real etcd)
	@for name in $(etcd_minors); do \
		echo "etcd $$name"; \
		MUSTER_ETCD=$$($(testbed) etcd-dir "$$name") cargo test --locked -q --workspace --lib space::simulation -- --ignored || exit 1; \
	done
	MUSTER_SEEDS=2000 cargo test --locked -q --workspace --lib space::simulation

.PHONY: replay
replay: ## test snapshots built from a base and later revisions with bbolt and etcd 3.5, 3.6 and 3.7, Lua watches after a restore, and the comparison of members (ETCD=; Linux)
	$(call say,replay: real etcd)
	@bbolt=$$(hack/bbolt.sh); for name in $(etcd_minors); do \
		echo "etcd $$name"; \
		MUSTER_BBOLT=$$bbolt MUSTER_ETCD=$$($(testbed) etcd-dir "$$name") \
			cargo test --locked -q --workspace --test etcd -- --ignored || exit 1; \
	done

.PHONY: archive
archive: ## test continuous backups of random workloads by restoring them on etcd 3.5, 3.6 and 3.7 (SEED= ROUNDS= ETCD=; Linux)
	$(call say,archive: real etcd)
	@hack/archive.sh "$(etcd_minors)" $(ROUNDS) $(subst $(comma), ,$(SEED))

.PHONY: model
model: ## run the long searches of the membership model, and find its deliberate bugs (55 minutes)
	$(call say,model: the long searches)
	cargo test --locked -q --profile model -p muster-membership-model -- --ignored
	cargo run --locked -q --profile model -p muster-membership-model -- table
	$(call say,model: recoveries from a lost quorum)
	cargo run --locked -q --profile model -p muster-membership-model -- recovery --faults 3 --orders 1
	cargo run --locked -q --profile model -p muster-membership-model -- recovery --faults 2 --orders 2
	cargo run --locked -q --profile model -p muster-membership-model -- recovery --faults 3 --orders 0 --mixes
	cargo run --locked -q --profile model -p muster-membership-model -- recovery --faults 1 --orders 1 --mixes
	$(call say,model: rollbacks)
	cargo run --locked -q --profile model -p muster-membership-model -- rollback --faults 2 --orders 1
	cargo run --locked -q --profile model -p muster-membership-model -- rollback --faults 1 --orders 2
	cargo run --locked -q --profile model -p muster-membership-model -- rollback --members 1 --faults 2 --orders 1
	$(call say,model: each deliberate bug$(comma) with its counterexample)
	cargo run --locked -q --profile model -p muster-membership-model -- bugs

.PHONY: operations
operations: ## simulate every pair of operations with a lost member, and each with an alarm, on the operator's pure stages (SEED=; 6 minutes, and 5 more for each further seed)
	$(call say,operations: seed $(SEED))
	MUSTER_SEEDS=$(SEED) cargo test --locked -q --workspace --lib reconcile::tests::operations -- --ignored --skip a_sample_ --skip can_be_taken_back

.PHONY: faults
faults: ## inject every fault at every step, with real agents and etcd but no Kubernetes (CASE= ETCD= JOBS=; Linux, root)
	$(call say,faults: $(or $(CASE),every step with every fault)$(if $(ETCD),$(comma) etcd $(ETCD)))
	@$(call program,muster-agent muster-launcher muster-faults)
	@target/debug/muster-faults run --jobs $(FAULT_JOBS) $(if $(ETCD),--etcd $(ETCD)) $(subst $(comma), ,$(CASE))
	$(if $(CASE),,@target/debug/muster-faults defragmentation --interrupted)

.PHONY: faults-quick
faults-quick: ## run a sample of the fault cases
	$(call say,faults: a sample)
	@$(call program,muster-agent muster-launcher muster-faults)
	@target/debug/muster-faults run --jobs $(FAULT_JOBS) --quick $(if $(ETCD),--etcd $(ETCD))

.PHONY: coverage
coverage: ## report the lines of the core and the agent that neither their own tests nor the fault tests reach (CASE= JOBS=; Linux, root)
	@hack/coverage.sh --jobs $(FAULT_JOBS) $(or $(subst $(comma), ,$(CASE)),--quick)

.PHONY: e2e
e2e: ## run scenarios on the test cluster (SCENARIO= AREA= SUITE= ETCD= TLS= JOBS=; Linux, root), or the portable ones in CONTEXT=
ifneq ($(guest),)
	@hack/guest/e2e.sh $(JOBS) $(e2e_selection)
else
	$(call say,e2e: $(or $(SCENARIO),the $(SUITE) suite$(if $(AREA), of $(AREA)))$(if $(ETCD), with etcd $(ETCD))$(if $(filter 0,$(TLS)), and plain text))
	@hack/prerequisites.sh tests
	@$(call program,muster-e2e kubectl-muster)
	@hack/e2e-programs.sh $(e2e_selection)
	@hack/on-bed.sh $(e2e) run --jobs $(JOBS) $(e2e_selection)
endif

.PHONY: e2e-list
e2e-list: ## list the scenarios with their areas and tiers
	@$(call program,muster-e2e)
	@$(e2e) list

.PHONY: churn
churn: ## scale and inject faults at random, then check the clients' history (MINUTES= SEED= ETCD=)
	$(call say,churn: $(MINUTES) minutes$(comma) seed $(SEED))
	@hack/on-bed.sh $(e2e) churn --minutes $(MINUTES) --seed $(SEED) $(if $(ETCD),--etcd $(ETCD))

.PHONY: robustness
robustness: ## have etcd's robustness checker judge the churn; each seed picks an etcd version and a kind of leader change (MINUTES= SEED=)
	$(call say,robustness: $(MINUTES) minutes$(comma) seed $(SEED))
	@go build -C tests/tools/robustness -o $(CURDIR)/out/robustness .
	@hack/on-bed.sh $(e2e) churn --robustness --minutes $(MINUTES) --seed $(SEED)

.PHONY: soak
soak: ## check that 20 minutes of overload and outages restart no member (MINUTES= PERCENT= CASE= ETCD=; 36 GB of disk)
	@$(sick_settings) MUSTER_BENCH_PERCENT=$(PERCENT) $(MAKE) e2e SCENARIO=soak

.PHONY: applications
applications: ## run Vault, Traefik, SeaweedFS, jetcd, etcd3, etcd3gw, Patroni and a kube-apiserver through each operation (ETCD=; Linux, root)
	@$(MAKE) e2e SCENARIO=applications

.PHONY: drill
drill: ## run random disasters and mistakes on the operator and the etcd chart, and check the data (SEED= STEPS= JOBS= ETCD= SCENARIO=chart-drill)
	@MUSTER_DRILL_SEEDS=$(SEED) MUSTER_DRILL_STEPS=$(STEPS) MUSTER_DRILL_JOBS=$(DRILL_JOBS) \
		$(MAKE) e2e SCENARIO=$(or $(SCENARIO),drill$(comma)chart-drill) JOBS=$(DRILL_JOBS)

.PHONY: release-test
release-test: ## test deploy, undeploy and release, with a password-protected registry and a new test cluster (Linux, root)
	@tests/deploy/release/run.sh

.PHONY: guest-test
guest-test: ## test demo, e2e and clean-up with CONTEXT, on a new test cluster with its registry (Linux, root)
	@tests/deploy/release/guest.sh

.PHONY: skew
skew: ## test the upgrade from format 1 and from the last release, and mix that release's operator and agents with this work tree's (BASE=commit SCENARIO=)
	$(call say,skew: $(or $(BASE),format 1 and the last release))
	@hack/skew.sh $(if $(filter 0,$(TLS)),--plain) $(BASE)

##@ Benchmarks

# It also measures memory, so it builds the images as a release does.
.PHONY: bench
bench: export CARGO_PROFILE_RELEASE_LTO = fat
bench: ## measure each step of scaling, compared with the same pods without Muster (PASSWORD=1 for TLS without client certificates)
	$(call say,bench)
	@hack/helm.sh >/dev/null
	@hack/on-bed.sh $(e2e) bench $(if $(ETCD),--etcd $(ETCD)) $(if $(PASSWORD),--password-only)

.PHONY: bench-docs
bench-docs: ## draw the times of the last `make bench`, for docs/reference/performance.md
	@$(call program,muster-e2e)
	@$(e2e) bench-readme

recovery_benchmarks := recovery-times,node-silent,node-healed,recovery-times-large,rollback-times
.PHONY: bench-recovery
bench-recovery: ## measure how long writes stop and a cluster is degraded, after faults and in a rollback (ETCD= PERCENT= SCENARIO=; 45 GB of disk)
	@MUSTER_BENCH_PERCENT=$(PERCENT) $(MAKE) e2e SCENARIO=$(or $(SCENARIO),$(recovery_benchmarks))
	$(if $(SCENARIO),,@$(MAKE) bench-failover)

# The harness runs the agents in its own folder. Compiling the programs of all three images reuses the images' build.
.PHONY: bench-failover
bench-failover: export CARGO_PROFILE_RELEASE_LTO ?= fat
bench-failover: ## measure the pause after a leader is killed, and elections under CPU starvation, with each kind of leader change (ETCD=; 35 minutes; Linux, root)
	@$(call program,muster-faults)
	@images/compile.sh rust out/failover agent operator backup
	@cp target/debug/muster-faults out/failover/
	@out/failover/muster-faults leader-change $(if $(ETCD),--etcd $(ETCD))

backup_benchmarks := backup-times,archive-loss,archive-restore,archive-memory
.PHONY: bench-backup
bench-backup: ## measure a backup and a restore of 1 GB, and the continuous backup's lost writes, restores and memory (ETCD= PERCENT= SCENARIO=)
	@MUSTER_BENCH_PERCENT=$(PERCENT) $(MAKE) e2e SCENARIO=$(or $(SCENARIO),$(backup_benchmarks))

.PHONY: bench-month
bench-month: ## measure the archiver and restores with a month of continuous backup in a slow store (SCENARIO=archiver, segments or disk; Linux)
	$(call say,bench-month)
	@cargo build --locked -q --release -p muster-backup
	@MUSTER_BACKUP_PROGRAM=$$(realpath "$${CARGO_TARGET_DIR:-target}/release/muster-backup") \
		MUSTER_ETCD=$$($(testbed) etcd-dir default) \
		cargo test --locked -q --workspace --test program month::$(SCENARIO) -- --ignored --nocapture --test-threads=1

.PHONY: bench-history
bench-history: ## measure early compaction under overwrites, against an etcd with room to spare (ETCD= PERCENT= SCENARIO=; 25 GB of disk)
	@MUSTER_BENCH_PERCENT=$(PERCENT) $(MAKE) e2e SCENARIO=$(or $(SCENARIO),history-small$(comma)history-large)

client_benchmarks := client-throughput,client-operations,client-drain,client-restart,client-leaders,client-together,client-stall
.PHONY: bench-clients
bench-clients: ## measure etcd's Go client: throughput against a tuned StatefulSet, failed writes per operation, stalls when a node dies (ETCD= PPROF=1 SCENARIO=)
	@MUSTER_PPROF=$(PPROF) MUSTER_BENCH_PERCENT=$(PERCENT) $(MAKE) e2e SCENARIO=$(or $(SCENARIO),$(client_benchmarks))

.PHONY: bench-day
bench-day: ## measure what clients notice of a day's operations on 1.4 GB, with the default Raft log and a longer one (CASE= SCENARIO=day-4gb or day-apiserver; 15 to 45 GB of disk)
	@$(sick_settings) $(MAKE) e2e SCENARIO=$(or $(SCENARIO),day$(comma)day-long-log)

.PHONY: bench-sick
bench-sick: ## measure when the clients of a sick member work again, with each sickMemberPolicy (ROUNDS= CASE= JOBS= SCENARIO= ETCD=; 30 minutes)
	@rm -rf out/bench-sick
	@$(sick_settings) $(MAKE) e2e JOBS=1 SCENARIO=$(or $(SCENARIO),sick-clients$(if $(CASE),,$(comma)sick-applications))
	@cat out/bench-sick/*.md

.PHONY: bench-slow-disk
bench-slow-disk: ## measure leadership transfers and write latency with slow disks, without Kubernetes (ETCD= CASE=; 40 minutes; Linux, root)
	$(call say,bench-slow-disk)
	@$(call program,muster-agent muster-launcher muster-faults)
	@target/debug/muster-faults slow-disk $(if $(ETCD),--etcd $(ETCD)) $(subst $(comma), ,$(CASE))

.PHONY: bench-operator
bench-operator: ## measure the operator with many clusters, during a restart, when idle and beside failing ones (CLUSTERS= FAILING= PODS=1 LARGE= CHANGES= SNAPSHOT=)
	$(call say,bench-operator: $(CLUSTERS) clusters$(if $(PODS), with pods))
	@cargo build --locked -q --release -p muster-operator
	@cargo run --locked -q -p muster-operator-bench -- --clusters $(CLUSTERS) --failing $(or $(FAILING),1000) $(if $(PODS),--pods) $(if $(LARGE),--large $(LARGE)) $(if $(CHANGES),--changes $(CHANGES)) $(if $(SNAPSHOT),--snapshot $(SNAPSHOT)) \
		--kubernetes "$$($(testbed) kubernetes-dir)" --etcd "$$($(testbed) etcd-dir default)"

.PHONY: bench-usage
bench-usage: ## measure the time and memory of `kubectl muster usage` against a snapshot (ETCD= PERCENT=; Linux, 10 GB of disk)
	$(call say,bench-usage: etcd $(or $(ETCD),default))
	@mkdir -p out
	@cd tests/tools/kubelet && go build -o $(CURDIR)/out/kubelet .
	@cargo build --locked -q --release -p muster-plugin
	@MUSTER_PLUGIN=$(CURDIR)/target/release/kubectl-muster MUSTER_BENCH_PERCENT=$(PERCENT) $(plugin_test) bench::

##@ Images and the test cluster

.PHONY: images
images: ## build out/images/: agent.tar, operator.tar and backup.tar (PLATFORM= BUILDER= COMPILE=)
	images/build.sh

.PHONY: images-compare
images-compare: ## check that the images are reproducible, by building this commit in two folders
	images/compare.sh

.PHONY: images-both-ways
images-both-ways: ## check that compiling on the host and in a container gives images with the same contents (Linux)
	images/compare-ways.sh

.PHONY: plugin-archive
plugin-archive: ## build out/plugin/: the kubectl plugin as an archive, and its manifest for krew (URL= PLATFORMS="linux-amd64 linux-arm64")
	hack/plugin.sh $(PLATFORMS)

.PHONY: book
book: ## build out/book/ from docs/; the style check verifies the links
	$(call say,book: out/book/)
	@hack/book.sh

.PHONY: sbom
sbom: ## write the SBOMs of the images and the plugin: out/images/*.cdx.json (CycloneDX)
	images/sbom.sh

.PHONY: bed-build
bed-build: ## install or build the test cluster's Kubernetes and etcd, once for this machine (KUBERNETES=)
	$(call say,the test cluster's programs)
	@$(testbed) build

.PHONY: bed-up
bed-up: ## start the test cluster, a local Kubernetes, with the images and the operator (KUBERNETES=)
	@hack/prerequisites.sh demo
	@hack/install.sh

.PHONY: bed-down
bed-down: ## remove the test cluster
	@$(testbed) down

.PHONY: clean-up
clean-up: ## remove the test cluster and out/ (compiled programs stay), or what demo and e2e created in CONTEXT=
ifneq ($(guest),)
	@hack/guest/clean-up.sh
else
	@$(testbed) down
	@rm -rf out
	@echo "The test cluster and out/ are removed. Compiled programs stay in target/ and ~/.cache/muster (MUSTER_CACHE)."
endif

.PHONY: prerequisites
prerequisites: ## install the missing packages (as root), or list them
	@hack/prerequisites.sh

everyday := demo test test-all deploy check fix e2e e2e-list images bed-up clean-up help-all

.PHONY: help
help: ## list the everyday targets
	@awk -F ':.*## ' 'NF == 2 && index(" $(everyday) ", " " $$1 " ") { printf "  %-10s %s\n", $$1, $$2 }' Makefile

.PHONY: help-all
help-all: ## list all targets and their settings
	@awk 'BEGIN { FS = ":.*## " } \
		/^##@ / { printf "\n%s\n", substr($$0, 5) } \
		/^[a-z0-9-]+:.*## / { printf "  %-16s %s\n", $$1, $$2 }' Makefile
	@printf '\nSettings\n' && sed 's/^/  /' hack/settings.txt
