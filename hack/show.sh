# shellcheck shell=bash
# What the demo shows: a cluster of 3 that is scaled to 5 and back, with its members as they change. The caller defines `kd`, which is
# kubectl in the demo's namespace, KUBECTL, which is how a user types that, and `apply_sample`.

NAME=etcd
SAMPLE=deploy/samples/three-members.yaml
# For one step. The floor is the time that Kubernetes needs to start pods.
DEADLINE=${DEADLINE:-300}

command_line() { printf '\n\033[1m$ %s\033[0m\n' "$*"; }

# Two lines of what Kubernetes counts, then a line for every pod or member.
table() {
	jq -r '
		(.status // {}) as $s
		| ($s.members // []) as $members
		| ($s.seats // []) as $seats
		| (.metadata.name + "-") as $stem
		| ([$members[] | .peerURL | sub("^[a-z]+://"; "") | split(".")[0]]
			+ [$seats[].name] | unique | sort_by(ltrimstr($stem) | tonumber? // 0)) as $pods
		| "size \(.spec.size)   pods \($s.replicas // 0)   ready \($s.readyReplicas // 0)   \($s.phase // "no status yet")",
		($pods[] as $pod
			| ($members | map(select(.peerURL | test("//" + $pod + "\\."))) | first) as $m
			| ($seats | map(select(.name == $pod)) | first) as $seat
			| "  \($pod)  "
				+ (if $m == null then "no member" + (" " * 18)
				   else "\($m.id)  \(if $m.role == "Voter" then "voter  " else "learner" end)"
					+ (if $m.started then "  " else " *" end) end)
				+ (if $s.leader == $pod then "  leader" else "        " end)
				+ "  " + ($seat.why // ""))'
}

# What has to be true at the end: only voters, that have started, one each pod.
settled() {
	jq -e --argjson size "$1" '
		.spec.size == $size and .status.observedGeneration == .metadata.generation
		and .status.replicas == $size and .status.readyReplicas == $size
		and (.status.members | length) == $size
		and all(.status.members[]; .role == "Voter" and .started)' >/dev/null
}

# watch_until SIZE: prints the table whenever it changes
watch_until() {
	local size=$1 start=$SECONDS cluster now shown=''
	echo "waiting for $size started voters and $size ready pods, at most $DEADLINE s"
	while :; do
		if cluster=$(kd get etcdcluster "$NAME" -o json 2>/dev/null); then
			now=$(table <<<"$cluster")
			if [[ $now != "$shown" ]]; then
				printf '\n%4d s  %s\n' $((SECONDS - start)) "$now"
				shown=$now
			fi
			if settled "$size" <<<"$cluster"; then break; fi
		fi
		if ((SECONDS - start >= DEADLINE)); then
			kd get etcdcluster,statefulset,pods -o wide >&2 || true
			kd get events --sort-by .lastTimestamp 2>/dev/null | tail -n 15 >&2 || true
			die "after $DEADLINE s the cluster does not have $size voters; it is left running for inspection"
		fi
		sleep 0.5
	done
}

# etcd's own word for it, beside that of Kubernetes.
evidence() {
	command_line "$KUBECTL get etcdcluster,pods"
	kd get etcdcluster,pods
	command_line "$KUBECTL exec $NAME-0 -c etcd -- etcdctl member list -w table"
	kd exec "$NAME-0" -c etcd -- etcdctl member list -w table
}

# scale SIZE
scale() {
	command_line "$KUBECTL scale etcdcluster $NAME --replicas=$1"
	kd scale etcdcluster "$NAME" --replicas="$1"
	watch_until "$1"
	evidence
}

show_scaling() {
	stage "creating an etcd cluster of 3, and scaling it to 5 and back"
	command_line "$KUBECTL apply -f $SAMPLE"
	apply_sample
	watch_until 3
	evidence
	scale 5
	scale 3
	stage "done"
}

things_to_try() {
	cat <<TEXT
  $KUBECTL get etcdcluster,statefulset,pods,pvc
  $KUBECTL get etcdcluster $NAME -o yaml      # members, seats and conditions
  $KUBECTL exec $NAME-0 -c etcd -- etcdctl member list -w table
  $KUBECTL logs $NAME-1 -c agent              # the agent's decisions
  $KUBECTL scale etcdcluster $NAME --replicas=1
  $KUBECTL delete pod $NAME-0                 # it returns as the same member
TEXT
}
