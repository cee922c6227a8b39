# shellcheck shell=bash
# The operator and the CRDs of a guest. Those that the cluster already has are used as they are.

CRDS=(etcdbackupschedules.etcd.etcd.io etcdbackups.etcd.etcd.io etcdclusters.etcd.etcd.io)

# Prints "NAMESPACE/NAME READY-REPLICAS WATCHED-NAMESPACES" for each Muster operator. One that watches all namespaces has no list.
# A chart may rename and relabel the Deployment, but each operator is given the agent's image.
operators() {
	kc get deployments --all-namespaces --output json | jq -r '.items[] | . as $it | .spec.template.spec.containers[]
		| ((.command // []) + (.args // []) | join(" ")) as $flags
		| select(any(.env[]?; .name == "MUSTER_AGENT_IMAGE") or $it.metadata.labels["app.kubernetes.io/name"] == "muster-operator" and .name == "operator")
		| [(.env[]? | select(.name | test("^MUSTER_NAMESPACES?$")) | if .valueFrom.fieldRef then $it.metadata.namespace else .value // empty end),
			($flags | scan("--namespaces?[= ]([^ ]+)")[0])] as $watched
		| "\($it.metadata.namespace)/\($it.metadata.name) \($it.status.readyReplicas // 0) \($watched | join(","))"'
}

installed_crds() { kc get customresourcedefinitions "${CRDS[@]}" --ignore-not-found --output json | jq '.items[]'; }

# The fields of the CRDs in its input, one on each line.
crd_fields() {
	jq -r '.metadata.name as $crd | .spec.versions[].schema | paths | select(.[-2] == "properties")
		| $crd + " " + (.[1:] - ["properties", "items"] | map(tostring) | join("."))' | sort -u
}

# Sets HOST_OPERATOR if the cluster's own operator serves the guest's namespaces, and MISSING_CRDS.
survey_operator() {
	local found name ready watched installed lacking
	HOST_OPERATOR='' MISSING_CRDS=''
	found=$(operators) || die "cannot list the Deployments of context $CONTEXT, so an existing operator cannot be ruled out"
	while read -r name ready watched; do
		[[ -n $name && $name != "$NAMESPACE"/* ]] || continue
		[[ -z $watched || ,$watched == *",$NAMESPACE"* ]] || continue
		((ready > 0)) || die "the operator $name watches $NAMESPACE, but is not ready. Two must not watch one namespace, so start or remove it first"
		HOST_OPERATOR=$name
	done <<<"$found"
	[[ -z $HOST_OPERATOR ]] || return 0
	installed=$(installed_crds)
	for name in "${CRDS[@]}"; do
		[[ $(jq -r .metadata.name <<<"$installed") == *"$name"* ]] || MISSING_CRDS+=" $name"
	done
	lacking=$(comm -23 <(as_json deploy/crd.yaml | crd_fields) <({ echo "$installed" && missing_crds; } | crd_fields) | sed -n 1p)
	[[ -z $lacking ]] ||
		die "the installed CRDs are older than this operator (they lack $lacking), and a guest does not change them. Upgrade them first: see docs/guides/upgrade-muster.md"
}

missing_crds() { as_json deploy/crd.yaml | jq --arg names "$MISSING_CRDS" 'select(.metadata.name | IN($names | split(" ")[]))'; }

# start_operator NAMESPACE...: runs an operator in NAMESPACE that watches only these, and has no permissions elsewhere.
start_operator() {
	local objects name expected=$HOST_OPERATOR
	# The build has taken minutes.
	survey_operator
	[[ $HOST_OPERATOR == "$expected" ]] || die "an operator was installed or removed meanwhile: run this again"
	if [[ -n $HOST_OPERATOR ]]; then
		stage "using the cluster's own operator, $HOST_OPERATOR, with its agent and backup images"
		# An earlier run may have started ours.
		kc --namespace "$NAMESPACE" delete deployments --selector "$GUEST" >/dev/null
		return
	fi
	stage "starting an operator in $NAMESPACE"
	[[ -z $MISSING_CRDS ]] || missing_crds | labelled | kc create --field-manager kubectl --filename - >/dev/null
	for name in "${CRDS[@]}"; do await 60 "the CRD $name" kc --namespace "$NAMESPACE" get "$name"; done
	write_manifests "out/guest/$TARGET"
	objects=$(as_json "out/guest/$TARGET/one-namespace.yaml")
	for name in "$@"; do
		jq --arg home "$NAMESPACE" 'select(.metadata.name == "muster-operator" and (.kind | startswith("Role")))
			| if .subjects then .subjects[0].namespace = $home else . end' <<<"$objects" | apply_in "$name"
	done
	jq --arg watched "$*" --arg pull "$PULL" 'if .kind != "Deployment" then . else .spec.template.spec |= (
		.imagePullSecrets = [{name: $pull} | select(.name != "")]
		| (.containers[0].env[] | select(.name == "MUSTER_NAMESPACES")) |= {name, value: ($watched | split(" ") | join(","))}) end' <<<"$objects" |
		apply_in "$NAMESPACE"
	say "waiting for the operator (at most ${TIMEOUT:-180s})"
	check_pull operator
	kc --namespace "$NAMESPACE" rollout status deployment muster-operator --timeout "${TIMEOUT:-180s}" >&2 || did_not_start "the operator"
}

# check_pull PART: exits if a node's first attempt to pull this image shows that the registry wants a password. The kubelet would
# keep trying. Whatever takes longer than 30 s is left to the caller's own wait.
check_pull() {
	local state end=$((SECONDS + 30))
	while [[ -n ${REGISTRY:-} && -z $PULL ]] && ((SECONDS < end)); do
		state=$(kc --namespace "$NAMESPACE" get pods --output json | jq -r --arg image "$(image_of "$1")" '.items[]
			| select(.spec.containers[0].image == $image) | .status.containerStatuses[0] // empty
			| if .state.waiting then .state.waiting.message // empty else "pulled" end')
		[[ $state != pulled* ]] || return 0
		! grep -qiE 'unauthorized|forbidden|denied|credentials' <<<"$state" ||
			die "the nodes need a password for $REGISTRY: set PULL_SECRET=NAMESPACE/NAME. The kubelet reports: $state"
		sleep 0.5
	done
}

did_not_start() {
	kc --namespace "$NAMESPACE" get pods >&2 || true
	kc --namespace "$NAMESPACE" get events --field-selector type=Warning >&2 || true
	die "$1 did not start.${REGISTRY:+ If the nodes need a password for $REGISTRY, set PULL_SECRET=NAMESPACE/NAME}"
}

installed_kinds() { kc get customresourcedefinitions "${CRDS[@]}" --ignore-not-found --output name | sed 's|.*/||' | paste -s -d , -; }

# Deleting a CRD deletes every object of its kind. So the CRDs stay if anything uses them, and if that cannot be found out.
remove_crds() {
	local ours objects found
	ours=$(kc get customresourcedefinitions --selector "$GUEST" --output name)
	[[ -n $ours ]] || return 0
	found=$(operators) || die "cannot list the operators, so the CRDs stay"
	objects=$(kc get "$(installed_kinds)" --all-namespaces \
		--output 'jsonpath={range .items[*]}{.kind} {.metadata.namespace}/{.metadata.name}{"\n"}{end}') ||
		die "cannot list Muster's objects, so the CRDs stay"
	if [[ -n $objects ]]; then
		say "the CRDs stay, because objects of their kinds remain, such as $(sed -n 1p <<<"$objects")"
	elif [[ -n $found ]]; then
		say "the CRDs stay, because the operator ${found%% *} uses them"
	else
		kc delete customresourcedefinitions --selector "$GUEST" >&2
	fi
}
