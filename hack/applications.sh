#!/usr/bin/env bash
# Other people's etcd clients, for the scenario applications.
#
#   hack/applications.sh install              installs them into the cache, once
#   hack/applications.sh run NAME FOLDER      runs one, with its recipe from the manual in FOLDER/recipe
#
# What is added to a recipe here does not concern etcd: ports on loopback, folders, and no calls home.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

CONDA=(vault=2.0.1 traefik=3.7.1 seaweedfs=4.18)
NPM=etcd3@1.1.2
PYPI=etcd3gw==2.8.0
POM=$ROOT/tests/e2e/applications/pom.xml
PREFIX=$CACHE/bin/applications-$(cat "$POM" - <<<"${CONDA[*]} $NPM $PYPI" | sha256sum | cut -c 1-12)

install_all() {
	local tool
	for tool in micromamba npm mvn javac python3 curl; do
		command -v "$tool" >/dev/null || die "$tool is missing: install micromamba, and Debian's npm, maven, default-jdk-headless, python3-venv and curl"
	done
	[[ ! -e $PREFIX/complete ]] || return 0
	say "installing Vault, Traefik, SeaweedFS, jetcd, etcd3 and etcd3gw"
	rm -rf "$PREFIX"
	micromamba create --quiet --yes --prefix "$PREFIX" --override-channels --channel conda-forge "${CONDA[@]}"
	npm install --silent --ignore-scripts --prefix "$PREFIX/node" "$NPM"
	mvn --quiet --batch-mode --file "$POM" dependency:copy-dependencies -DoutputDirectory="$PREFIX/jars"
	python3 -m venv "$PREFIX/venv"
	"$PREFIX/venv/bin/pip" install --quiet --disable-pip-version-check "$PYPI"
	touch "$PREFIX/complete"
}

run_one() {
	[[ -e $PREFIX/complete ]] || die "the applications are missing: run hack/applications.sh install"
	cd "$2"
	# The servers log to both streams. The examples for the libraries answer on standard output.
	case $1 in
	vault)
		cat recipe - >vault.hcl <<-HCL
			disable_mlock = true
			api_addr = "http://127.0.0.1:18200"
			listener "tcp" { address = "127.0.0.1:18200", tls_disable = true }
		HCL
		exec "$PREFIX/bin/vault" server -config=vault.hcl >&2
		;;
	traefik)
		cat recipe - >traefik.yaml <<-YAML
			global: {checkNewVersion: false, sendAnonymousUsage: false}
			api: {insecure: true}
			entryPoints: {traefik: {address: "127.0.0.1:18080"}, web: {address: "127.0.0.1:18081"}}
		YAML
		exec "$PREFIX/bin/traefik" --configfile=traefik.yaml >&2
		;;
	seaweedfs)
		cp recipe filer.toml
		exec "$PREFIX/bin/weed" -logtostderr server -ip=127.0.0.1 -dir=. -volume.port=17080 -filer -filer.port=17888 -filer.saveToFilerLimit=1024 >&2
		;;
	jetcd) cp recipe Echo.java && exec java -XX:TieredStopAtLevel=1 -cp "$PREFIX/jars/*" Echo.java ;;
	etcd3) cp recipe echo.mjs && ln -sfn "$PREFIX/node/node_modules" . && exec node echo.mjs ;;
	etcd3gw) exec "$PREFIX/venv/bin/python" -u recipe ;;
	*) die "unknown application $1" ;;
	esac
}

case ${1:-}:$# in
install:1) install_all ;;
run:3) run_one "${@:2}" ;;
*) die "usage: applications.sh install | run NAME FOLDER" ;;
esac
