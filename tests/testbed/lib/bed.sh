# shellcheck shell=bash
# The steps of `up` and `down`, in order.

# up [--nodes N] [--dns MODE]: each step creates only what is missing, so this also completes an interrupted run.
up() {
	local nodes='' dns='' start version
	while (($#)); do
		case $1 in
		--nodes) nodes=${2:?--nodes needs a number} && shift ;;
		--dns) dns=${2:?--dns needs modern or classic} && shift ;;
		--minimal) MINIMAL=yes ;;
		*) die "usage: up [--nodes N] [--dns modern|classic] [--minimal]" ;;
		esac
		shift
	done
	[[ -z $dns ]] || need_dns_mode "$dns"
	[[ -z $nodes || $nodes =~ ^[1-9]$ ]] || die "--nodes is 1 to $MAX_NODES"
	need_machine
	build_all
	start=$EPOCHREALTIME
	mkdir -p "$STATE" "$RUN" "$LOGS" "$CONF" "$FAULTS"
	[[ -f $STATE/kubernetes ]] || { version=$(kubernetes_minor) && echo "$version" >"$STATE/kubernetes"; }
	say "starting Kubernetes $(kubernetes_minor)"
	choose_size "$nodes"
	remember_sysctls
	make_network
	make_pki
	make_cni
	echo "nameserver 127.0.0.1" >"$CONF/resolv.node" # for pods with dnsPolicy Default: no outside resolver is reachable
	start_control_plane
	build_store
	wait_for_api 60
	start_nodes
	add_missing_images
	k apply -f "$MANIFESTS/storageclass.yaml" >/dev/null
	apply_dns "${dns:-$(cat "$STATE/dns" 2>/dev/null || echo modern)}"
	wait_for_nodes
	ensure cp-proxy launch_cp_proxy
	say "$(node_count) nodes Ready after $(seconds_since "$start") s"
	wait_for_dns
	need_proxies
	say "up after $(seconds_since "$start") s (DNS: $(cat "$STATE/dns")); now: eval \"\$($0 env)\""
}

# build_all [TARGET...]: builds the named targets, or all that the test cluster needs
build_all() {
	if (($#)); then
		build_missing "$@"
		return
	fi
	local targets
	need_kubernetes
	mapfile -t targets < <(bed_images | cut -d' ' -f2 | grep -vF +)
	build_missing provisioner "${targets[@]}"
	build_images
}

choose_size() {
	local now
	now=$(node_count)
	((${1:-3} >= now || now == 0)) || [[ -z $1 ]] || die "the test cluster has $now nodes, not $1: run '$0 down' first"
	if [[ -n $1 ]]; then echo "$1" >"$STATE/node-count"; elif ((now == 0)); then echo 3 >"$STATE/node-count"; fi
}

# The kubelets change these sysctls on the host, so `down` restores them.
KUBELET_SYSCTLS=(vm.overcommit_memory kernel.panic kernel.panic_on_oops kernel.keys.root_maxkeys kernel.keys.root_maxbytes)

remember_sysctls() {
	[[ -f $STATE/sysctls ]] && return
	sysctl "${KUBELET_SYSCTLS[@]}" >"$STATE/sysctls.new" 2>/dev/null || true
	mv "$STATE/sysctls.new" "$STATE/sysctls"
}

down() {
	local mount
	need_root
	# A process that waits for a frozen file system cannot be killed.
	thaw_disks
	cgroup_kill "" || true
	kill_recorded
	[[ -f $STATE/sysctls ]] && sysctl -q -p "$STATE/sysctls" >/dev/null
	# Normally there are none, because a node's mounts disappear with the node.
	while read -r _ mount _; do
		[[ $mount == "$STATE"/* ]] && umount -l "$mount"
	done </proc/mounts
	detach_volumes "$NODES"
	remove_network
	cgroup_remove
	rmdir /var/lib/cni 2>/dev/null || true
	rm -rf "$STATE"
}

# Kills daemons that have a PID file but are outside our cgroups, as can happen on a differently configured host.
kill_recorded() {
	local file
	for file in "$RUN"/*.pid; do
		[[ ! -f $file ]] || { file=${file##*/} && kill_daemon "${file%.pid}"; }
	done
}

need_bed() { [[ -f $CONF/admin.kubeconfig && -d $RUN ]] || die "the test cluster is not running: run '$0 up'"; }
