# shellcheck shell=bash
# Cuts and counts traffic in iptables' raw table. That table comes before kube-proxy's redirections and connection tracking, so open
# connections are cut too. Packets are dropped at the receiver, so the sender gets no error.
#
# The rules of a cut between pods are in the pods' network namespaces, so they also work within one node, and disappear with the
# pods. Each rule has the comment `muster:KEY`, where KEY is a digest of the two endpoints. FAULTS/cuts/KEY lists where the rules
# are.

fault_key() { printf '%s\n' "$@" | LC_ALL=C sort | sha256sum | cut -c1-12; }

# Prints an endpoint of a cut as "kind where addresses" lines. `where` is the network namespace that receives its packets:
#   net:NAME          a named namespace of the test cluster
#   pid:PID:START     the namespace of a pod's sandbox process, while that runs
resolve_end() {
	local part kind=
	for part in ${1//,/ }; do
		[[ $part != *:* && -n $kind ]] && part=$kind:$part # pod:a/b,c/d
		kind=${part%%:*}
		case $part in
		api) echo "api net:cp $CONTROL_PLANE_IP" ;;
		node:*) resolve_node "${part#node:}" ;;
		pod:*) resolve_pod "${part#pod:}" ;;
		*) die "'$part' is no end of a cut: write pod:NAMESPACE/NAME, node:NAME or api" ;;
		esac || return 1
	done
}

resolve_node() {
	local node
	node=$(node_name "$1") || return 1
	netns_works "$node" || die "there is no $node"
	echo "node net:$node $(node_ip "$node") $(pod_subnet "$node")"
}

resolve_pod() {
	local found node pid address
	found=$(find_sandbox "$1") || return 1
	read -r node _ pid <<<"$found"
	[[ $(readlink "/proc/$pid/ns/net") != "$(in_net "$node" readlink /proc/self/ns/net)" ]] ||
		die "pod $1 is in its node's network: cut node:$node instead"
	address=$(nsenter --net="/proc/$pid/ns/net" ip -4 -o address show dev eth0 | awk '{ sub("/.*", "", $4); print $4 }')
	echo "pod pid:$pid:$(start_time "$pid") $address"
}

# in_where WHERE COMMAND...
in_where() {
	local where=$1 pid
	shift
	case $where in
	net:*) in_net "${where#net:}" "$@" ;;
	pid:*)
		pid=${where#pid:}
		[[ $(start_time "${pid%:*}") == "${pid#*:}" ]] || return 0 # the pod is gone, and so are its rules
		nsenter --net="/proc/${pid%:*}/ns/net" "$@"
		;;
	esac
}

# raw_add WHERE KEY MATCH...: adds a DROP rule unless it exists
raw_add() {
	local where=$1 rule=()
	rule=("${@:3}" -m comment --comment "$PREFIX:$2")
	in_where "$where" iptables -w -t raw -C PREROUTING "${rule[@]}" -j DROP 2>/dev/null ||
		in_where "$where" iptables -w -t raw -I PREROUTING "${rule[@]}" -j DROP
}

# raw_rules WHERE TAG prints the tagged rules, and raw_packets WHERE TAG their packet counts.
raw_rules() { in_where "$1" iptables -w -t raw -S PREROUTING 2>/dev/null | grep -F "$PREFIX:$2" || true; }
raw_packets() {
	in_where "$1" iptables -w -t raw -nvxL PREROUTING 2>/dev/null |
		awk -v tag="$PREFIX:$2" 'index($0, tag) { print $1 }'
}

raw_remove() {
	local rule
	raw_rules "$1" "$2" | while read -r rule; do
		rule=${rule//\"/} # iptables -S quotes the comment
		# shellcheck disable=SC2086 # one argument per word
		in_where "$1" iptables -w -t raw -D ${rule#-A }
	done
}

# drop_direction KEY FROM TO PORTS: FROM and TO are lines of resolve_end
drop_direction() {
	local key=$1 ports=$4 source target from_kind to_kind where sources targets match
	read -r from_kind _ sources <<<"$2"
	read -r to_kind where targets <<<"$3"
	for source in $sources; do
		for target in $targets; do
			match=(-s "$source" -d "$target")
			if [[ -n $ports ]]; then
				match+=(-p tcp -m multiport --dports "$ports")
			elif [[ $to_kind == api ]]; then
				match+=(-p tcp --dport "$API_PORT")
			elif [[ $from_kind == api ]]; then
				match+=(-p tcp --sport "$API_PORT")
			fi
			raw_add "$where" "$key" "${match[@]}"
		done
	done
	# A pod sees the API server's replies as coming from its Service address.
	if [[ $from_kind == api && -z $ports ]]; then
		raw_add "$where" "$key" -s "$API_SERVICE_IP" -p tcp --sport 443
	fi
	echo "$where" >>"$FAULTS/cuts/$key"
}

# cut A B [--ports LIST] [--one-way]
cut_traffic() {
	local ends=() ports='' one_way='' key a b end_a end_b
	while (($#)); do
		case $1 in
		--ports) ports=${2:?--ports needs a list} && shift ;;
		--one-way) one_way=yes ;;
		-*) die "unknown option $1" ;;
		*) ends+=("$1") ;;
		esac
		shift
	done
	((${#ends[@]} == 2)) || die "usage: fault cut A B [--ports LIST] [--one-way]"
	a=$(resolve_end "${ends[0]}") || exit 1
	b=$(resolve_end "${ends[1]}") || exit 1
	key=$(fault_key "${ends[@]}")
	mkdir -p "$FAULTS/cuts"
	[[ -f $FAULTS/cuts/$key ]] || echo "${ends[0]} ${ends[1]}" >"$FAULTS/cuts/$key"
	while read -r end_a; do
		while read -r end_b; do
			drop_direction "$key" "$end_a" "$end_b" "$ports"
			[[ -n $one_way ]] || drop_direction "$key" "$end_b" "$end_a" "$ports"
		done <<<"$b"
	done <<<"$a"
}

cut_places() { tail -n +2 "$FAULTS/cuts/$1" 2>/dev/null | sort -u; }

heal_key() {
	local where
	for where in $(cut_places "$1"); do raw_remove "$where" "$1"; done
	rm -f "$FAULTS/cuts/$1"
}

heal_traffic() {
	case $# in
	1) remove_counter "$(fault_key "$1")" ;;
	2) heal_key "$(fault_key "$@")" ;;
	*) die "usage: fault heal A B (a cut) or fault heal A (a counter)" ;;
	esac
}

heal_all() {
	local file
	for file in "$RUN"/delay-*.pid; do [[ ! -f $file ]] || stop_daemon "$(basename "$file" .pid)"; done
	for file in "$FAULTS"/cuts/*; do [[ ! -f $file ]] || heal_key "${file##*/}"; done
	for file in "$FAULTS"/counters/*; do [[ ! -d $file ]] || remove_counter "${file##*/}"; done
}

count_packets() {
	local key where
	key=$(fault_key "$@")
	if [[ -d $FAULTS/counters/$key ]]; then
		{
			cat "$FAULTS/counters/$key/tally"
			for where in $(node_names); do raw_packets "net:$where" "$key"; done
		} | sum
	elif [[ -f $FAULTS/cuts/$key ]]; then
		for where in $(cut_places "$key"); do raw_packets "$where" "$key"; done | sum
	else
		die "nothing cuts or counts: $*"
	fi
}

sum() { awk '{ s += $1 } END { print s + 0 }'; }

# count-traffic POD --ports LIST [--drop]: POD's name may be a pattern. The rules are on the nodes, and match the pods' addresses.
# lib/cni-bridge adds them for pods that start later, and keeps the counts of deleted pods.
count_traffic() {
	local end='' ports='' target=RETURN key namespace pattern pod
	while (($#)); do
		case $1 in
		--ports) ports=${2:?--ports needs a list} && shift ;;
		--drop) target=DROP ;;
		-*) die "unknown option $1" ;;
		*) end=$1 ;;
		esac
		shift
	done
	[[ $end == pod:*/* && -n $ports ]] || die "usage: fault count-traffic pod:NAMESPACE/PATTERN --ports LIST [--drop]"
	IFS=/ read -r namespace pattern <<<"${end#pod:}"
	key=$(fault_key "$end")
	remove_counter "$key"
	mkdir -p "$FAULTS/counters"
	mkdir "$FAULTS/counters/$key"
	: >"$FAULTS/counters/$key/tally"
	echo "$end $ports $target" >"$FAULTS/counters/$key/about"
	echo "$namespace $pattern $ports $target" >"$FAULTS/counters/$key/spec.new"
	mv "$FAULTS/counters/$key/spec.new" "$FAULTS/counters/$key/spec"
	for pod in $(k -n "$namespace" get pods --field-selector=status.phase!=Succeeded,status.phase!=Failed -o 'jsonpath={.items[*].metadata.name}'); do
		# shellcheck disable=SC2053 # a pattern
		[[ $pod == $pattern ]] || continue
		count_running_pod "$namespace/$pod" "$key" "$ports" "$target"
	done
}

count_running_pod() {
	local found node id end address rule
	found=$(find_task "$1" sandbox) || return 0 # the pod is still starting, so the CNI plugin adds the rule
	read -r node id _ <<<"$found"
	end=$(resolve_pod "$1") || exit 1
	read -r _ _ address <<<"$end"
	rule=(-s "$address" -p tcp -m multiport --dports "$3" -m comment --comment "$PREFIX:$2:${id:0:12}" -j "$4")
	in_net "$node" iptables -w -t raw -C PREROUTING "${rule[@]}" 2>/dev/null ||
		in_net "$node" iptables -w -t raw -A PREROUTING "${rule[@]}"
}

remove_counter() {
	local node
	rm -rf "${FAULTS:?}/counters/$1"
	for node in $(node_names); do raw_remove "net:$node" "$1"; done
}

# delay_traffic NAMESPACE/POD MILLISECONDS. The rule stays, but does nothing without the program.
delay_traffic() {
	local name folder found pid rule=(PREROUTING -i eth0 -j NFQUEUE --queue-bypass)
	[[ ${2:-} =~ ^(0|[1-9][0-9]*)$ ]] || die "usage: fault delay NAMESPACE/POD MILLISECONDS"
	split_pod "$1"
	name=delay-${1/\//_}
	stop_daemon "$name"
	(($2)) || return 0
	folder=$(bin delay)
	[[ -d $folder ]] || die "the program is missing: run testbed build delay"
	found=$(find_sandbox "$1") || exit 1
	read -r _ _ pid <<<"$found"
	local in_pod=(nsenter "--net=/proc/$pid/ns/net")
	launch delays "$name" "${in_pod[@]}" "$folder/delay" "$2ms"
	wait_for 10 "the queue of packets" grep -q . "/proc/$pid/net/netfilter/nfnetlink_queue" || exit 1
	# A queued packet skips the rest of its table, so the rule is not in that of the cuts.
	"${in_pod[@]}" iptables -w -t mangle -C "${rule[@]}" 2>/dev/null || "${in_pod[@]}" iptables -w -t mangle -A "${rule[@]}"
}

# steer_traffic -I|-D SERVICE-IP POD-IP: adds or deletes a redirection ahead of kube-proxy's, for the clients of `testbed exec`
steer_traffic() {
	(($# == 3)) || die "usage: fault steer|unsteer SERVICE-IP POD-IP"
	in_net cp iptables -w -t nat "$1" OUTPUT -d "$2" -p tcp -j DNAT --to-destination "$3"
	# The next packet of an open connection then reaches that pod, which resets it. conntrack fails if there is no connection.
	[[ $1 == -D ]] || in_net cp conntrack -D --orig-dst "$2" &>/dev/null || true
}

show_faults() {
	local file
	for file in "$RUN"/delay-*.pid; do [[ ! -f $file ]] || basename "$file" .pid | sed 's|-| |; s|_|/|'; done
	for file in "$FAULTS"/cuts/*; do [[ ! -f $file ]] || echo "cut $(head -n 1 "$file")"; done
	for file in "$FAULTS"/counters/*/about; do [[ ! -f $file ]] || echo "count-traffic $(cat "$file")"; done
}
