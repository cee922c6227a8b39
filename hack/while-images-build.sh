#!/usr/bin/env bash
# Runs a command, and compiles the images' programs with the CPU time that it leaves. Tests against real etcd mostly wait.
#
#   hack/while-images-build.sh COMMAND [ARGUMENTS...]
#
# The exit status is the command's. hack/install.sh builds the images again, from what is compiled, and reports any error.
set -euo pipefail
# shellcheck source=hack/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

mkdir -p out
chrt --idle 0 images/build.sh >out/images.log 2>&1 &
status=0
"$@" || status=$?
say "waiting for the images (out/images.log)"
wait
exit "$status"
