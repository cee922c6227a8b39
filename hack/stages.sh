# shellcheck shell=bash
# Running the stages of hack/test.sh, some of them side by side, and reporting their times.

RESULTS=out/test

# record NAME RESULT [START DURATION]
record() { printf '%s\t%s\t%s\t%s\n' "${3:--}" "${4:--}" "$1" "$2" >>"$RESULTS/stages.tsv"; }

# run NAME COMMAND...: its output is printed when it ends, so that stages do not mix theirs.
run() {
	local name=$1 start=$SECONDS log=$RESULTS/$1.log result=passed
	stage "$name: started ($log)"
	"${@:2}" >"$log" 2>&1 </dev/null || result=FAILED
	record "$name" "$result" "$start" $((SECONDS - start))
	flock "$RESULTS" cat "$log"
	stage "$name: $result"
	[[ $result == passed ]]
}

# when_idle COMMAND...: it gets the processors only while nothing else wants them. Linux shares time between sessions before it
# looks at a process's priority, so the command gets a session of its own, where it has to be told of an interrupt.
when_idle() (
	setsid bash -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec chrt --idle 0 "$@"' - "$@" &
	trap 'kill -- -$!' INT TERM HUP
	wait $!
)

# beside COMMAND...: starts it in a process group of its own, which `stop_stages` can end. `wait` waits for all of them.
beside() {
	set -m
	"$@" &
	set +m
}

stop_stages() {
	local group
	for group in $(jobs -p); do kill -- "-$group" 2>/dev/null; done
	wait
}

# The lines that name what failed, which a long log would otherwise hide.
print_failures() {
	local name
	awk -F '\t' '$4 == "FAILED" { print $3 }' "$RESULTS/stages.tsv" | while read -r name; do
		grep -E '\bFAIL|^error|^✗' "$RESULTS/$name.log" | tail -n 5 | cut -c1-300 | sed "s/^/$name: /"
	done
}

all_passed() { ! grep -q 'FAILED$' "$RESULTS/stages.tsv"; }

print_stages() {
	sort --numeric-sort --stable "$RESULTS/stages.tsv" | awk -F '\t' -v total="$SECONDS" '
		function clock(seconds) { return seconds == "-" ? "" : sprintf("%d:%02d", seconds / 60, seconds % 60) }
		function row(name, start, time, result) { return sprintf("%-14s %6s %6s  %s\n", name, start, time, result) }
		{ rows[$1 == "-"] = rows[$1 == "-"] row($3, clock($1), clock($2), $4) }
		END { printf "\n%s%s%s%s", row("STAGE", "START", "TIME", "RESULT"), rows[0], row("total", "", clock(total), ""), rows[1] }'
}
