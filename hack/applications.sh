#!/usr/bin/env bash
# Other people's etcd clients, for the scenarios applications and sick-applications.
#
#   hack/applications.sh install [NAME...]    installs these, or all, into the cache, once
#   hack/applications.sh run NAME FOLDER      runs one, with its recipe from the manual in FOLDER/recipe
#
# What is added to a recipe here does not concern etcd: ports on loopback, folders, and no calls home.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

ALL=(vault traefik seaweedfs jetcd etcd3 etcd3gw)
CONDA=(vault=2.0.1 traefik=3.7.1 seaweedfs=4.18)
NPM=etcd3@1.1.2
PYPI=etcd3gw==2.8.0
POM=$ROOT/tests/e2e/applications/pom.xml
PREFIX=$CACHE/bin/applications-$(cat "$POM" - <<<"${CONDA[*]} $NPM $PYPI" | sha256sum | cut -c 1-12)

need_tools() {
	local tool
	for tool in "$@"; do
		command -v "$tool" >/dev/null || die "$tool is missing: install micromamba, and Debian's npm, maven, default-jdk-headless, python3-venv and curl"
	done
}

install_one() {
	local folder=$PREFIX/$1
	[[ " ${ALL[*]} " == *" $1 "* ]] || die "unknown application $1"
	[[ ! -e $folder/complete ]] || return 0
	say "installing $1"
	rm -rf "$folder"
	case $1 in
	jetcd)
		need_tools mvn javac
		mvn --quiet --batch-mode --file "$POM" dependency:copy-dependencies -DoutputDirectory="$folder"
		;;
	etcd3)
		need_tools npm
		npm install --silent --ignore-scripts --prefix "$folder" "$NPM"
		;;
	etcd3gw)
		need_tools python3
		python3 -m venv "$folder"
		"$folder/bin/pip" install --quiet --disable-pip-version-check "$PYPI"
		;;
	*)
		need_tools micromamba curl
		micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge "$(printf '%s\n' "${CONDA[@]}" | grep "^$1=")"
		;;
	esac
	touch "$folder/complete"
}

install_all() {
	local name
	(($#)) || set -- "${ALL[@]}"
	for name in "$@"; do install_one "$name"; done
}

run_one() {
	local folder=$PREFIX/$1
	[[ -e $folder/complete ]] || die "$1 is missing: run hack/applications.sh install $1"
	cd "$2"
	# The servers log to both streams. The examples for the libraries answer on standard output.
	case $1 in
	vault)
		cat recipe - >vault.hcl <<-HCL
			disable_mlock = true
			api_addr = "http://127.0.0.1:18200"
			listener "tcp" { address = "127.0.0.1:18200", tls_disable = true }
		HCL
		exec "$folder/bin/vault" server -config=vault.hcl >&2
		;;
	traefik)
		cat recipe - >traefik.yaml <<-YAML
			global: {checkNewVersion: false, sendAnonymousUsage: false}
			api: {insecure: true}
			entryPoints: {traefik: {address: "127.0.0.1:18080"}, web: {address: "127.0.0.1:18081"}}
		YAML
		exec "$folder/bin/traefik" --configfile=traefik.yaml >&2
		;;
	seaweedfs)
		cp recipe filer.toml
		exec "$folder/bin/weed" -logtostderr server -ip=127.0.0.1 -dir=. -volume.port=17080 -filer -filer.port=17888 -filer.saveToFilerLimit=1024 >&2
		;;
	jetcd) cp recipe Echo.java && exec java -XX:TieredStopAtLevel=1 -cp "$folder/*" Echo.java ;;
	etcd3) cp recipe echo.mjs && ln -sfn "$folder/node_modules" . && exec node echo.mjs ;;
	etcd3gw) exec "$folder/bin/python" -u recipe ;;
	*) die "unknown application $1" ;;
	esac
}

case ${1:-}:$# in
install:*) install_all "${@:2}" ;;
run:3) run_one "${@:2}" ;;
*) die "usage: applications.sh install [NAME...] | run NAME FOLDER" ;;
esac
