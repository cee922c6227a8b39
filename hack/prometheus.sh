#!/usr/bin/env bash
# Prints the path of promtool, which tests the alerts, or of prometheus.
#
#   hack/prometheus.sh promtool|prometheus
set -euo pipefail

program=${1:?usage: prometheus.sh promtool|prometheus}
# Newer releases of Debian and Ubuntu have promtool in a package of its own.
exec "$(dirname "${BASH_SOURCE[0]}")/debian-program.sh" "$program" "$program" prometheus
