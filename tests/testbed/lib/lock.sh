# shellcheck shell=bash
# Only one command at a time may change the test cluster. The kernel releases the lock when its holder exits, so a killed run leaves
# no stale lock.

# Daemons must close descriptor 9, or they would keep holding the lock.
lock_bed() {
	exec 9>"$LOCK"
	flock --nonblock 9 && return
	say "another run is changing the test cluster; waiting for it"
	flock --timeout 1800 9 || die "the other run has held $LOCK for half an hour"
}
