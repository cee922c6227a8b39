# shellcheck shell=bash
# What the demo shows: a cluster of 3 that is scaled to 5 under writes, and back to 3 without the operator.
#
# The caller defines `kd`, which is kubectl in the demo's namespace, KUBECTL, which is how a user types that, and `apply_sample`.
# OWN_OPERATOR is the namespace of the operator that the demo has started. It is empty if the operator is somebody else's.

NAME=etcd
SAMPLE=deploy/samples/three-members.yaml
# In seconds, for one step.
DEADLINE=${DEADLINE:-300}

command_line() {
	if [[ -t 1 && -z ${NO_COLOR:-} ]]; then printf '\n\033[1m$ %s\033[0m\n' "$*"; else printf '\n$ %s\n' "$*"; fi
}

# show ARGUMENT...: prints a kubectl command, and runs it
show() {
	command_line "$KUBECTL $*"
	kd "$@"
}

etcdctl() { kd exec "$NAME-0" -c etcd -- etcdctl "$@"; }

# Prints a line for each pod, with what its agent last wrote to the status.
agents() { jq -r '.items[0].status.seats[]? | "\(.name)  \(.why)"'; }

# settled SIZE: it reads only what the agents and Kubernetes write, because the operator may be stopped.
settled() {
	jq -e --argjson size "$1" '
		(.items[1].status | .replicas == $size and .readyReplicas == $size)
		and (.items[0].status.members // [] | length == $size and all(.role == "Voter" and .started))
		and (.items[0].status.seats // [] | map(select(.phase == "Voter")) | length >= $size)' >/dev/null
}

# watch_until SIZE: prints each change once
watch_until() {
	local start=$SECONDS objects now line
	while :; do
		if objects=$(kd get "etcdcluster.etcd.etcd.io/$NAME" "statefulset/$NAME" -o json 2>/dev/null); then
			now=$(agents <<<"$objects")
			while IFS= read -r line; do
				[[ -z $line ]] || grep -qxF -- "$line" <<<"$shown" || printf '%4d s  %s\n' $((SECONDS - start)) "$line"
			done <<<"$now"
			shown=$now
			if settled "$1" <<<"$objects"; then break; fi
		fi
		if ((SECONDS - start >= DEADLINE)); then
			kd get etcdcluster.etcd.etcd.io,statefulset,pods -o wide >&2 || true
			kd get events --sort-by .lastTimestamp 2>/dev/null | tail -n 15 >&2 || true
			die "after $DEADLINE s the cluster does not have $1 voters; it is left running for inspection"
		fi
		sleep 0.5
	done
	printf '%4d s  the cluster has %d voters\n' $((SECONDS - start)) "$1"
}

# Writes one new key after another, without retries, for as long as the file `writing` exists.
write_keys() {
	local count=0 key
	while [[ -f $work/writing ]]; do
		count=$((count + 1))
		key=$prefix$count
		if etcdctl put "$key" "$key" >/dev/null 2>&1; then echo "$key" >>"$work/acknowledged"; else echo "$key" >>"$work/failed"; fi
		sleep 0.1
	done
}

count_writes() {
	local acknowledged found
	etcdctl get "$prefix" --prefix --print-value-only >"$work/stored"
	acknowledged=$(($(wc -l <"$work/acknowledged")))
	found=$(grep -cxFf "$work/acknowledged" "$work/stored") || true
	printf '\nWrites: %d acknowledged, %d failed, %d read back.\n' "$acknowledged" $(($(wc -l <"$work/failed"))) "$found"
	((acknowledged > 0)) || die "no write succeeded"
	((found == acknowledged)) || die "acknowledged writes under $prefix are missing; the cluster is left running for inspection"
}

scale_operator() { [[ -z $OWN_OPERATOR ]] || kd -n "$OWN_OPERATOR" scale deployment muster-operator --replicas="$1" >/dev/null; }

operator_has_stopped() {
	local pods
	pods=$(kd -n "$OWN_OPERATOR" get pods --selector app.kubernetes.io/name=muster-operator --output name) && [[ -z $pods ]]
}

scale_statefulset() {
	echo
	if [[ -n $OWN_OPERATOR ]]; then
		scale_operator 0
		await 60 "the demo's operator to stop" operator_has_stopped
	else
		say "the operator is not the demo's own, so it keeps running"
	fi
	say "scaling needs no operator: each pod that is scaled away removes its own member, in its preStop hook"
	show scale statefulset "$NAME" --replicas=3
	watch_until 3
	show exec "$NAME-0" -c etcd -- etcdctl member list
	scale_operator 1
	say "waiting for the operator to adopt that size"
	kd wait "etcdcluster.etcd.etcd.io/$NAME" --for='jsonpath={.spec.size}=3' --timeout="${DEADLINE}s" >/dev/null
}

# It runs in a subshell, so that its trap does not replace the caller's.
show_scaling() (
	work=$(mktemp -d) prefix=demo/$(date +%s)/ shown=''
	trap 'rm -f "$work/writing"; scale_operator 1; wait; rm -rf "$work"' EXIT
	stage "creating an etcd cluster of 3. Each pod's agent adds its own member as a learner, which votes once it has the data"
	! kd get "etcdcluster.etcd.etcd.io/$NAME" >/dev/null 2>&1 ||
		say "an earlier run's cluster is reused. A pod that returns to its old volume sets that data aside, and joins as a new member"
	say "the lines below are from the agents; seat N is the place of the pod $NAME-N"
	command_line "$KUBECTL apply -f $SAMPLE"
	apply_sample
	watch_until 3
	echo
	say "from now on, a client keeps writing through $NAME-0"
	touch "$work"/{writing,acknowledged,failed}
	write_keys &
	show scale etcdcluster.etcd.etcd.io "$NAME" --replicas=5
	watch_until 5
	scale_statefulset
	rm "$work/writing"
	wait
	count_writes
	stage "done"
)

things_to_try() {
	cat <<TEXT
  $KUBECTL get etcdcluster.etcd.etcd.io,statefulset,pods,pvc
  $KUBECTL get etcdcluster.etcd.etcd.io $NAME -o yaml      # members, seats and conditions
  $KUBECTL exec $NAME-0 -c etcd -- etcdctl member list -w table
  $KUBECTL logs $NAME-1 -c agent              # the agent's decisions
  $KUBECTL scale etcdcluster.etcd.etcd.io $NAME --replicas=1
  $KUBECTL delete pod $NAME-0                 # it returns as the same member
TEXT
}
