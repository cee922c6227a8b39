#!/usr/bin/env bash
# Patroni from PyPI with Debian's PostgreSQL, for the scenario patroni.
#
#   hack/patroni.sh install                  installs Patroni into the cache, once
#   hack/patroni.sh run FOLDER NUMBER HOST   runs member pgNUMBER (1 to 9) as nobody, with its REST API on port 1800NUMBER
#
# FOLDER/etcd has the files of the user's Secret, and HOST is etcd's gateway with its port. Needs root.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

SOURCES=$ROOT/tests/e2e/patroni
VENV=$CACHE/bin/patroni-$(sha256sum <"$SOURCES/requirements.txt" | cut -c 1-12)

# It is not installed here, because its package starts a server.
postgres=$(printf '%s\n' /usr/lib/postgresql/*/bin/postgres | sort -V | tail -n 1)
[[ -x $postgres ]] || die "PostgreSQL is missing: install the Debian package postgresql"

# Debian's Python, because one in root's home is closed to other users.
install_patroni() {
	[[ ! -e $VENV/complete ]] || return 0
	say "installing Patroni"
	/usr/bin/python3 -c 'import ensurepip' 2>/dev/null || hack/apt-install.sh python3-venv
	/usr/bin/python3 -m venv --clear "$VENV"
	"$VENV/bin/pip" install --quiet --disable-pip-version-check --no-deps --requirement "$SOURCES/requirements.txt"
	touch "$VENV/complete"
}

# variables_of SECRET: prints the `env` entries of the page on standard input as NAME=VALUE. SECRET is a folder with the Secret's files.
variables_of() {
	local line name
	while read -r line; do
		case $line in
		'- name: PATRONI_'*) name=${line##* } ;;
		'value: '*) echo "$name=${line#* }" ;;
		'valueFrom: '*) line=${line##* } && echo "$name=$(<"$1/${line%%\}*}")" ;;
		esac
	done
}

# PostgreSQL refuses to run as root. In its own PID namespace, it exits when this process is killed.
run_member() {
	local folder=$1 number=$2 host=$3
	local home=$folder/pg$number page variables
	[[ -e $VENV/complete ]] || die "Patroni is missing: run hack/patroni.sh install"
	mkdir -p "$home"
	# The cache is closed to other users, too.
	cp -a "$VENV" "$home/venv"
	page=$(sed -e "s|etcd.NAMESPACE.svc:2378|$host|" -e "s|/etc/etcd|$folder/etcd|" docs/integrations/patroni.md)
	sed -n '/^scope:/,/^```/p' <<<"$page" | sed '$d' | cat - "$SOURCES/patroni.yaml" >"$home/patroni.yaml"
	mapfile -t variables < <(variables_of "$folder/etcd" <<<"$page")
	chown -hR nobody "$home"
	cd "$home"
	exec env -i PATH="${postgres%/*}:/usr/bin:/bin" HOME="$home" LC_ALL=C.UTF-8 \
		PATRONI_NAME="pg$number" PATRONI_POSTGRESQL_DATA_DIR="$home/data" \
		PATRONI_RESTAPI_LISTEN="127.0.0.1:1800$number" PATRONI_RESTAPI_CONNECT_ADDRESS="127.0.0.1:1800$number" \
		PATRONI_POSTGRESQL_LISTEN="127.0.0.1:1543$number" PATRONI_POSTGRESQL_CONNECT_ADDRESS="127.0.0.1:1543$number" \
		"${variables[@]}" \
		unshare --pid --ipc --mount-proc --kill-child \
		setpriv --reuid=nobody --regid=nogroup --clear-groups --pdeathsig=keep \
		"$home/venv/bin/python" -m patroni patroni.yaml
}

case ${1:-}:$# in
install:1) install_patroni ;;
run:4) run_member "${@:2}" ;;
*) die "usage: patroni.sh install | run FOLDER NUMBER HOST" ;;
esac
