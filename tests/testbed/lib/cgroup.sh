# shellcheck shell=bash
# The cgroup tree below /PREFIX holds the control plane (cp), and each node's daemons and pods. Every process in it belongs to the
# test cluster, and a whole node can be killed or frozen through one path.
#
# cgroup v1 has a hierarchy per controller, and the kubelet needs its root in each. Processes are placed in pids and freezer, and
# listed from pids. cgroup v2 has a single hierarchy.

CGROUPS=${MUSTER_CGROUPS:-/sys/fs/cgroup}

cgroup_v2() { [[ -f $CGROUPS/cgroup.controllers ]]; }

# The hierarchies that daemons are placed in. Processes are listed from the first.
placing_hierarchies() {
	if cgroup_v2; then
		echo "$CGROUPS"
	else
		echo "$CGROUPS/pids" "$CGROUPS/freezer"
	fi
}

cgroup_problems() {
	local controller
	if cgroup_v2; then
		[[ -w $CGROUPS/cgroup.subtree_control ]] || echo "write access to $CGROUPS: use a virtual machine or a privileged container"
		for controller in pids cpu cpuset memory; do
			grep -qw "$controller" "$CGROUPS/cgroup.controllers" ||
				echo "the cgroup controller $controller: it is not in $CGROUPS/cgroup.controllers"
		done
		return
	fi
	for controller in pids freezer cpu cpuset memory devices; do
		[[ -d $CGROUPS/$controller/ ]] || echo "the cgroup controller $controller: mount it at $CGROUPS/$controller, or use cgroup v2"
	done
}

# cgroup_make PATH: creates a cgroup for daemons
cgroup_make() {
	local top
	for top in $(placing_hierarchies); do mkdir -p "$top/$PREFIX/$1"; done
}

# cgroup_make_root PATH: creates a kubelet's root cgroup, which needs every controller
cgroup_make_root() {
	local top folder part
	if cgroup_v2; then
		folder=$CGROUPS
		for part in "$PREFIX" ${1//\// }; do
			tr ' ' '\n' <"$folder/cgroup.controllers" | sed 's/^/+/' | while read -r controller; do
				echo "$controller" >"$folder/cgroup.subtree_control" 2>/dev/null || true
			done
			folder+=/$part
			mkdir -p "$folder"
		done
		return
	fi
	for top in "$CGROUPS"/*/; do
		[[ -f $top/tasks ]] || continue # skips `unified`, which the kubelet does not use
		mkdir -p "$top/$PREFIX/$1"
	done
	# A new cpuset is empty, and nothing can run in it.
	for folder in "$PREFIX" "$PREFIX/$1"; do
		for part in cpuset.cpus cpuset.mems; do
			cat "$CGROUPS/cpuset/$part" >"$CGROUPS/cpuset/$folder/$part"
		done
	done
}

# cgroup_join PATH: moves the calling shell into the cgroup
cgroup_join() {
	local top
	for top in $(placing_hierarchies); do
		echo "$BASHPID" >"$top/$PREFIX/$1/cgroup.procs"
	done
}

# cgroup_pids [PATH]: every process at or below it
cgroup_pids() {
	local top
	read -r top _ <<<"$(placing_hierarchies)"
	find "$top/$PREFIX${1:+/$1}" -name cgroup.procs -exec cat {} + 2>/dev/null || true
}

# cgroup_kill PATH: kills in rounds until the cgroup is empty, because processes may fork meanwhile
cgroup_kill() {
	local pids round
	cgroup_thaw "$1"
	for ((round = 0; round < 100; round++)); do
		pids=$(cgroup_pids "$1")
		[[ -n $pids ]] || return 0
		# shellcheck disable=SC2086 # one argument per process
		kill -KILL $pids 2>/dev/null || true
		sleep 0.05
	done
	say "these processes under cgroup $PREFIX/$1 do not die: ${pids//$'\n'/ }"
	return 1
}

cgroup_freeze() {
	if cgroup_v2; then
		echo 1 >"$CGROUPS/$PREFIX/$1/cgroup.freeze"
	else
		echo FROZEN >"$CGROUPS/freezer/$PREFIX/$1/freezer.state"
	fi
}

# Thaws child cgroups too, because a single container may have been frozen.
cgroup_thaw() {
	local file
	if cgroup_v2; then
		find "$CGROUPS/$PREFIX/$1" -name cgroup.freeze 2>/dev/null | while read -r file; do echo 0 >"$file"; done
	else
		find "$CGROUPS/freezer/$PREFIX/$1" -name freezer.state 2>/dev/null | while read -r file; do echo THAWED >"$file"; done
	fi
}

cgroup_frozen() {
	if cgroup_v2; then
		grep -qx 1 "$CGROUPS/$PREFIX/$1/cgroup.freeze" 2>/dev/null
	else
		grep -qx FROZEN "$CGROUPS/freezer/$PREFIX/$1/freezer.state" 2>/dev/null
	fi
}

# cgroup_remove [PATH]: removes the empty tree from every hierarchy
cgroup_remove() {
	local top
	for top in "$CGROUPS" "$CGROUPS"/*/; do
		[[ -d ${top%/}/$PREFIX${1:+/$1} ]] || continue
		find "${top%/}/$PREFIX${1:+/$1}" -depth -type d -exec rmdir {} + 2>/dev/null || true
	done
}
