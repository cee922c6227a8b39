# shellcheck shell=bash
# Clock skew: shifts the wall clock of a container's processes. Their timers are unaffected.

# shift_clock NAMESPACE/POD CONTAINER SECONDS: sets the clock ahead of the host's, or behind it if negative; 0 resets it. Processes
# that start later have the right time.
shift_clock() {
	local maker found id pid
	[[ ${3:-} =~ ^-?[0-9]+$ ]] || die "usage: fault clock NAMESPACE/POD CONTAINER SECONDS"
	maker=$(bin watchmaker)/watchmaker
	[[ -x $maker ]] || die "watchmaker is not built; run: $0 build watchmaker"
	found=$(find_container "$1" "$2") || exit 1
	read -r _ id _ <<<"$found"
	for pid in $(container_pids "$id"); do
		# watchmaker reports a failure only in its output.
		"$maker" --pid "$pid" --sec_delta "$3" >"$LOGS/watchmaker.log" 2>&1 || true
		if grep -q ERROR "$LOGS/watchmaker.log" && [[ -d /proc/$pid ]]; then
			cat "$LOGS/watchmaker.log" >&2
			die "the clock of process $pid was not changed"
		fi
	done
}
