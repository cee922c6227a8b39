# shellcheck shell=bash
# Slow disks: strace delays the return of each sync in a container. The program, its data and the disk are unchanged.
# Hung and failed disks: the file system of a volume of the StorageClass `sized` is frozen or shut down.

# slow_disk NAMESPACE/POD CONTAINER MILLISECONDS
slow_disk() {
	local found name id pid pids=()
	[[ ${3:-} =~ ^[1-9][0-9]*$ ]] || die "usage: fault slow-disk NAMESPACE/POD CONTAINER MILLISECONDS"
	found=$(find_container "$1" "$2") || exit 1
	name=$(slow_disk_name "$1" "$2")
	fast_disk "$1" "$2"
	read -r _ id _ <<<"$found"
	for pid in $(container_pids "$id"); do pids+=(-p "$pid"); done
	launch disks "$name" strace -f -qq -o /dev/null "${pids[@]}" \
		-e trace=fsync,fdatasync -e "inject=fsync,fdatasync:delay_exit=${3}ms"
	# shellcheck disable=SC2046 # one argument per process
	wait_for 10 "the tracer to hold every process" all_traced $(container_pids "$id") || exit 1
}

# fast_disk NAMESPACE/POD CONTAINER: removes the delay, if there is one
fast_disk() {
	split_pod "$(need "${1:-}")"
	stop_daemon "$(slow_disk_name "$1" "$(need "${2:-}")")"
}

slow_disk_name() { echo "slow-disk-${1/\//_}_$2"; }

all_traced() {
	local pid
	for pid in "$@"; do
		grep -q '^TracerPid:.*[1-9]' "/proc/$pid/status" || [[ ! -d /proc/$pid ]] || return 1
	done
}

slow_disks() {
	local file
	for file in "$RUN"/slow-disk-*.pid; do
		[[ ! -f $file ]] || basename "$file" .pid
	done
}

show_slow_disks() {
	local name where
	for name in $(slow_disks); do
		where=${name#slow-disk-}
		where=${where/_//}
		! runs "$name" || echo "slow-disk ${where/_/ }"
	done
}

heal_slow_disks() {
	local name
	for name in $(slow_disks); do stop_daemon "$name"; done
}

# is_volume DEVICE [NODE]
is_volume() { [[ $(losetup --noheadings --output BACK-FILE "$1" 2>/dev/null) == "$(realpath -m "$NODES/${2:-}")"/* ]]; }

# find_volume NAMESPACE/POD: prints the loop device of the pod's volume. The other classes share the machine's file system.
find_volume() {
	local found node pid uid device
	found=$(find_sandbox "$1") || exit 1
	read -r node _ pid <<<"$found"
	uid=$(sed -n 's|.*/pod\([0-9a-f-]*\)/.*|\1|p' "/proc/$pid/cgroup" | sort -u)
	device=$(awk -v folder="/pods/$uid/volumes/" '$1 ~ "^/dev/loop" && index($2, folder) { print $1; exit }' "/proc/$(pid_of "$node-init")/mounts")
	is_volume "$device" || die "pod $1 has no volume of the StorageClass sized"
	echo "$device"
}

# on_volume DEVICE COMMAND...: appends a private mount point of the device to the command. A frozen file system outlives its last
# mount and keeps its device, so this also works after the pod and the PVC are deleted.
on_volume() {
	mkdir -p "$FAULTS/mount"
	# shellcheck disable=SC2016 # expands in the inner shell
	unshare --mount --propagation private bash -c 'mount -t xfs "$1" "$0" && "${@:2}" "$0"' "$FAULTS/mount" "$@"
}

# hang_disk NAMESPACE/POD [SECONDS]. FAULTS/hung/DEVICE names the pod.
hang_disk() {
	local device
	[[ ${2:-1} =~ ^[1-9][0-9]*$ ]] || die "usage: fault hang-disk NAMESPACE/POD [SECONDS]"
	device=$(find_volume "${1:-}") || exit 1
	mkdir -p "$FAULTS/hung"
	echo "$1" >"$FAULTS/hung/${device##*/}"
	if [[ -z ${2:-} ]]; then
		on_volume "$device" fsfreeze --freeze
		return
	fi
	# On a busy machine, a second mount would lengthen the pause.
	# shellcheck disable=SC2016 # expands in the inner shell
	on_volume "$device" bash -c 'fsfreeze --freeze "$1" && sleep "$0" && { fsfreeze --unfreeze "$1" || true; }' "$2"
	thaw_disks "$1"
}

# thaw_disks [NAMESPACE/POD] [NODE]: by default, those of all pods on all nodes
thaw_disks() {
	local file device error
	for file in "$FAULTS"/hung/*; do
		[[ -f $file && (-z ${1:-} || $(cat "$file" 2>/dev/null) == "$1") ]] || continue
		device=/dev/${file##*/}
		[[ -z ${2:-} ]] || is_volume "$device" "$2" || continue
		if is_volume "$device" && ! error=$(LC_ALL=C on_volume "$device" fsfreeze --unfreeze 2>&1); then
			# EINVAL means that it is not frozen.
			[[ $error == *"unfreeze failed: Invalid argument"* ]] || die "cannot thaw $device: $error"
		fi
		rm -f "$file"
	done
}

# fail_disk NAMESPACE/POD
fail_disk() {
	local device
	device=$(find_volume "${1:-}") || exit 1
	# After the shutdown, nothing could open the file system to thaw it.
	thaw_disks "$1"
	on_volume "$device" xfs_io -x -c shutdown
}

show_hung_disks() {
	local file
	for file in "$FAULTS"/hung/*; do [[ ! -f $file ]] || echo "hang-disk $(cat "$file")"; done
}
