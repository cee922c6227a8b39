# shellcheck shell=bash
# Adds and removes nodes in a running test cluster, as a cloud does. The nodes that `up` created cannot be removed: they run
# CoreDNS, and the control plane's kube-proxy uses node1's Node object.

# add-node N: an empty node, with the images that node1 has
add_node() {
	local node
	node=$(node_name "${1:-}") || exit 1
	[[ ! -d $NODES/$node ]] || die "there is a $node already"
	# This comes first, so that remove-node can clean up a partly created node.
	mkdir -p "$NODES/$node"
	touch "$NODES/$node/added"
	plug "$node" "$(node_ip "$node")" "$(node_ip6 "$node")"
	make_routes
	forget_neighbours
	make_node "$node"
	start_runtime "$node"
	copy_images node1 "$node"
	start_node "$node"
	wait_for_node "$node"
	need_proxy "$node"
}

# Flushes the neighbour caches, because an earlier node of the same name had a different MAC address.
forget_neighbours() {
	local name
	for name in cp $(node_names); do in_net "$name" ip neighbour flush dev eth0; done
}

# copy_images FROM TO: copies the images that node TO lacks
copy_images() {
	local present image missing=() archive=$NODES/$2/images.tar
	present=$(node_ctr "$2" images list --quiet)
	for image in $(node_ctr "$1" images list --quiet); do
		[[ $image == *sha256:* ]] || grep -qxF "$image" <<<"$present" || missing+=("$image")
	done
	((${#missing[@]})) || return 0
	node_ctr "$1" images export "$archive" "${missing[@]}"
	import_on "$2" "$archive"
	rm "$archive"
}

# remove-node N: the machine is destroyed with its volumes, and its Node is deleted.
# Its pods are left to Kubernetes' garbage collector.
remove_node() {
	local node
	node=$(node_name "${1:-}") || exit 1
	((${node#node} > $(node_count))) || die "$node is a node of 'up': only those of 'add-node' can be removed"
	[[ -d $NODES/$node ]] || return 0
	in_net fabric ip link del "$PREFIX-$node" 2>/dev/null || true
	thaw_disks "" "$node"
	cgroup_kill "$node"
	rm -f "$RUN/$node"-*.pid
	k delete node "$node" --ignore-not-found >/dev/null
	ip netns del "$PREFIX-$node" 2>/dev/null || rm -f "$(netns_file "$node")"
	cgroup_remove "$node"
	detach_volumes "$NODES/$node"
	rm -rf --one-file-system "${NODES:?}/$node"
}
