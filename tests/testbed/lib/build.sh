# shellcheck shell=bash
# Builds static binaries from the Go modules in build/. They are cached under a hash of their sources and flags, so nothing else
# causes a rebuild.

# Keep client-go's dependencies at the same versions in build/{kube,coredns,provisioner}: Go then compiles client-go once.
GO_FLAGS=(-trimpath -buildvcs=false)

# Prints "name module expected-duration" for each target. etcd comes first, because tests without Kubernetes need nothing else.
build_targets() {
	local version
	for version in $(etcd_versions); do
		echo "etcd-$version etcd/$version one-minute"
	done
	echo "kubernetes kube seven-minutes"
	echo "coredns coredns two-minutes"
	echo "provisioner provisioner half-a-minute"
	echo "pause pause a-few-seconds"
}

# Targets that are built only on request.
optional_targets() {
	echo "kubernetes-newest kube-newest seven-minutes"
	echo "cert-manager cert-manager five-minutes"
	echo "helm-controller helm-controller five-minutes"
	echo "kube-router kube-router two-minutes"
	echo "watchmaker watchmaker one-minute"
	echo "delay delay a-few-seconds"
	echo "versitygw versitygw two-minutes"
	echo "fake-gcs-server fake-gcs-server two-minutes"
	echo "azurite azurite one-minute"
}

# Prints "output-name package" for each binary of a target.
target_packages() {
	case $1 in
	etcd-*)
		echo "etcd go.etcd.io/etcd/server/v3"
		echo "etcdctl go.etcd.io/etcd/etcdctl/v3"
		echo "etcdutl go.etcd.io/etcd/etcdutl/v3"
		;;
	kubernetes*) echo "kube ." ;;
	helm-controller) echo "helm-controller github.com/fluxcd/helm-controller" ;;
	versitygw) echo "versitygw github.com/versity/versitygw/cmd/versitygw" ;;
	watchmaker) echo "watchmaker github.com/chaos-mesh/chaos-mesh/cmd/watchmaker" ;;
	*) echo "$1 ." ;;
	esac
}

# Without these flags, the programs report a wrong version.
target_ldflags() {
	local flags="-s -w" package minor version=$KUBERNETES_VERSION
	case $1 in
	kubernetes*)
		[[ $1 == kubernetes ]] || version=$NEWEST_KUBERNETES
		minor=${version#v1.}
		for package in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
			flags+=" -X $package.gitVersion=$version -X $package.gitMajor=1"
			flags+=" -X $package.gitMinor=${minor%%.*} -X $package.gitTreeState=clean"
		done
		;;
	etcd-*) flags+=" -X go.etcd.io/etcd/api/v3/version.GitSHA=${1#etcd-}" ;;
	coredns) flags+=" -X github.com/coredns/coredns/coremain.GitCommit=$COREDNS_VERSION" ;;
	esac
	echo "$flags"
}

# target_dir NAME MODULE: the cache folder for the current sources
target_dir() {
	local key
	key=$({
		echo "${GO_FLAGS[*]} $(target_ldflags "$1")" "$(target_packages "$1")"
		cd "$BUILD_SOURCES/$2" && find -L . -type f | LC_ALL=C sort | xargs sha256sum
	} | sha256sum)
	echo "$CACHE/bin/$1-${key:0:12}"
}

# bin TARGET: the folder with that target's binaries
bin() {
	local name module _
	while read -r name module _; do
		[[ $name == "$1" ]] && target_dir "$name" "$module" && return
	done < <(build_targets && optional_targets)
	die "nothing here builds '$1'"
}

# build_missing TARGET...: builds those that are not in the cache
build_missing() {
	local name module expected dir entry index=0 missing=()
	while read -r name module expected; do
		[[ " $* " == *" $name "* ]] || continue
		[[ -d $(target_dir "$name" "$module") ]] || missing+=("$name $module $expected")
	done < <(build_targets && optional_targets)
	((${#missing[@]})) || return 0
	need_go
	mkdir -p "$CACHE/bin" "$CACHE/locks"
	for entry in "${missing[@]}"; do
		read -r name module expected <<<"$entry"
		index=$((index + 1))
		dir=$(target_dir "$name" "$module")
		build_one "$name" "$module" "$dir" "$index of ${#missing[@]}" "${expected//-/ }"
	done
}

# Two clones may build at once: the second waits, then finds the result.
build_one() {
	local name=$1 module=$2 dir=$3 which=$4 expected=$5 start=$EPOCHREALTIME
	(
		exec 8>"$CACHE/locks/$name"
		flock --nonblock 8 || { say "$name: another run is building it; waiting for that" && flock 8; }
		[[ -d $dir ]] && exit 0
		say "building $name ($which); on 2 cores a first build takes $expected or more"
		rm -rf "$CACHE/bin/.$name".*
		compile "$name" "$module" "$CACHE/bin/.$name.$$" || exit 1
		mv "$CACHE/bin/.$name.$$" "$dir"
		say "built $name ($which) in $(seconds_since "$start") s"
	) 9>&- || die "building $name failed"
}

compile() {
	local name=$1 module=$2 out=$3 log output package all running
	mkdir -p "$out"
	cd "$BUILD_SOURCES/$module" || return 1
	if [[ -f package.json ]]; then
		install_node_modules "$out"
		return
	fi
	# The linker drops debug information anyway, and the compiler spends much of its time collecting garbage.
	export CGO_ENABLED=0 GOFLAGS="-mod=readonly -gcflags=all=-dwarf=false" GOGC=400 GOMEMLIMIT=2GiB
	log=$out/build.log
	say "$name: fetching modules"
	go mod download >"$log" 2>&1 || { cat "$log" >&2; return 1; }
	[[ $name != watchmaker ]] || add_objects "$out" || return 1
	# This count is only for the progress line. With a warm Go cache, most packages are skipped.
	all=$(target_packages "$name" | cut -d' ' -f2 | xargs go list -deps 2>/dev/null | wc -l)
	while read -r output package; do
		nice go build "${GO_FLAGS[@]}" -v -ldflags "$(target_ldflags "$name")" -o "$out/$output" "$package" || exit 1
	done < <(target_packages "$name") >"$log" 2>&1 &
	running=$!
	report_progress "$name" "$log" "$all" "$running"
	wait "$running" || { tail -n 20 "$log" >&2; return 1; }
	rm -f "$log"
	case $name in
	watchmaker) rm -rf "$out/source" "$out"/go.{mod,sum} ;;
	kubernetes*) ln -s kube "$out/kubectl" ;;
	helm-controller) cp "$(go list -m -f '{{.Dir}}' github.com/fluxcd/helm-controller)"/config/crd/bases/*.yaml "$out" ;;
	cert-manager) cp -r "$(go list -m -f '{{.Dir}}' github.com/cert-manager/cert-manager)/deploy/crds" "$out" ;;
	esac
}

# Node.js programs are installed instead of compiled.
install_node_modules() {
	command -v npm >/dev/null || die "npm is missing: install Node.js (Debian: apt-get install npm)"
	cp package.json "$1" && npm install --prefix "$1" --ignore-scripts --omit=optional --no-audit --no-fund >&2
}

# Chaos Mesh embeds two object files that its module lacks, so compile them into a copy of the module and build that.
add_objects() {
	local out=$1 module=github.com/chaos-mesh/chaos-mesh name
	cp -r --no-preserve=mode "$(go list -m -f '{{.Dir}}' "$module")" "$out/source" || return 1
	for name in fake_clock_gettime fake_gettimeofday; do
		gcc -c -O2 -fPIE "$out/source/pkg/time/fakeclock/$name.c" -o "$out/source/pkg/time/fakeclock/$name.o" || return 1
	done
	cp go.mod go.sum "$out" && go mod edit -replace "$module=$out/source" "$out/go.mod" || return 1
	# watchmaker calls ptrace through cgo.
	export CGO_ENABLED=1 GOFLAGS="$GOFLAGS -modfile=$out/go.mod"
}

# Prints a line every 20 s while process $4 runs.
report_progress() {
	local name=$1 log=$2 all=$3 pid=$4 ticks=0
	while kill -0 "$pid" 2>/dev/null; do
		sleep 0.5
		ticks=$((ticks + 1))
		((ticks % 40)) || say "$name: $(wc -l <"$log") of $all packages compiled, $((ticks / 2)) s"
	done
}

etcd_versions() { cut -d' ' -f2 "$BUILD_SOURCES/etcd/versions"; }

# Lines of a name and a version. `default` is the version that users get, so it is read from the product.
etcd_names() {
	sed -n 's/^pub const DEFAULT: &str = "\(.*\)";$/default v\1/p' "$BED/../../crates/api/src/values/version.rs"
	cat "$BUILD_SOURCES/etcd/versions"
}

# etcd_version NAME|VERSION
etcd_version() { etcd_names | awk -v name="$1" -v found="v${1#v}" '$1 == name { found = $2 } END { print found }'; }

# The versions that the nodes have. Few tests need `pinned`, so it is included only once something has built it.
etcd_versions_on_nodes() {
	local name version
	[[ -z $MINIMAL ]] || { etcd_version default && return; }
	while read -r name version; do
		if [[ $name != pinned || -d $(bin "etcd-$version") ]]; then echo "$version"; fi
	done <"$BUILD_SOURCES/etcd/versions"
}

# etcd_dir NAME|VERSION
etcd_dir() {
	local version
	version=$(etcd_version "$1")
	etcd_versions | grep -qx "$version" ||
		die "no etcd $1 here; there are: $(etcd_names | xargs)"
	build_missing "etcd-$version"
	bin "etcd-$version"
}
