// The time and memory of a restore to a revision, beside the snapshot alone.

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	revisions = 1_000_000
	// largeValues of 1 MB make the snapshot.
	largeValues = 2_000
	// batch is the number of revisions between two checks that the archiver keeps up. Far behind, it would take another base.
	batch = 10_000
	// bump is added to the revision, as Muster's restore adds one.
	bump = 1_000_000_000
)

// change is the nth revision after the snapshot. Every key is written twice, so the live keys grow with the revisions.
func change(n int) clientv3.Op {
	return clientv3.OpPut(fmt.Sprintf("%s%08x", prefix, uint32(n/2)*2654435761), noise(n, 256, 128))
}

func large(n int) clientv3.Op {
	return clientv3.OpPut(fmt.Sprintf("/large/%d", n), noise(n, 1_000_000, 500_000))
}

// A dataSet is a store with one snapshot and the revisions after it.
type dataSet struct {
	store []string
	// key is that of the snapshot.
	key string
	// base and end are the source at the snapshot, and after the revisions.
	base, end contents
}

// generate has the real archiver follow an etcd, and stops both.
func (plan *archivePlan) generate(values int) (set dataSet, err error) {
	defer os.RemoveAll(plan.path("source"))
	source, err := startEtcd(plan.path("source"), 1, noFsync)
	if err != nil {
		return set, err
	}
	defer source.stop()
	// A few at a time: 64 MB in flight would run into etcd's request timeout on a slow disk.
	for first := 0; first < values; first += 4 {
		if _, err := source.write(first, min(4, values-first), large); err != nil {
			return set, err
		}
	}
	if set.store, err = plan.folderStore(); err != nil {
		return set, err
	}
	if set.base, err = source.contents(); err != nil {
		return set, err
	}
	a, err := plan.startArchiver(source, time.Second, set.store...)
	if err != nil {
		return set, err
	}
	defer a.kill()
	all := plan.scaled(revisions)
	if set.end, err = a.follow(source, all); err != nil {
		return set, err
	}
	if bases := a.metric("bases_total"); bases != 1 {
		return set, a.explain(fmt.Errorf("took %d bases, so a restore would not replay all revisions", bases))
	}
	plan.print("data: a snapshot of %d MB, and %d revisions in %d segments", values, all, a.metric("segments_total"))
	set.key, err = onlyKey(set.store)
	return set, err
}

// onlyKey returns the key of the one snapshot in a store.
func onlyKey(store []string) (string, error) {
	listed, err := exec.Command("muster-backup", append([]string{"list", "--output=json", archived}, store...)...).Output()
	if err != nil {
		return "", err
	}
	var catalog struct{ Snapshots []struct{ Key string } }
	if err := json.Unmarshal(listed, &catalog); err != nil || len(catalog.Snapshots) != 1 {
		return "", fmt.Errorf("expected one snapshot in %s", listed)
	}
	return catalog.Snapshots[0].Key, nil
}

// follow writes the changes up to `end`, and waits until they are stored.
func (a *archiver) follow(source *bareCluster, end int) (contents, error) {
	for first := 0; first < end; first += batch {
		revision, err := source.write(first, min(batch, end-first), change)
		if err == nil {
			err = a.reaches(revision - 3*batch)
		}
		if err != nil {
			return contents{}, err
		}
	}
	now, err := source.contents()
	if err != nil {
		return now, err
	}
	return now, a.reaches(now.revision)
}

// A restoration is the cost of one restore, in seconds and in the MiB of `muster-backup fetch`.
type restoration struct{ fetch, etcdutl, start, mib float64 }

func (r restoration) total() float64 { return r.fetch + r.etcdutl + r.start }

func (r restoration) String() string {
	return fmt.Sprintf("%.1f s (fetch %.1f s and %.0f MiB, etcdutl %.1f s, start %.1f s)", r.total(), r.fetch, r.mib, r.etcdutl, r.start)
}

// restore leaves a member's data in the folder "restored". For the base, it takes the snapshot by its key.
func (plan *archivePlan) restore(set dataSet, want contents) (cost restoration, err error) {
	folder := plan.path("restored")
	if err := errors.Join(os.RemoveAll(folder), os.Mkdir(folder, 0o700)); err != nil {
		return cost, err
	}
	file := folder + "/snapshot.db"
	choice := []string{"--key", set.key}
	if want != set.base {
		choice = []string{"--latest-of", archived, "--until", strconv.FormatInt(want.revision, 10), "--scratch", folder}
	}
	fetch := slices.Concat([]string{"fetch", "--settings", plan.path("identity"), file}, choice, set.store)
	if cost.fetch, cost.mib, err = plan.timed("muster-backup", fetch...); err != nil {
		return cost, err
	}
	cost.etcdutl, _, err = plan.timed("etcdutl", "snapshot", "restore", file, "--data-dir", folder+"/0", "--name", "0",
		"--initial-cluster", "0=http://localhost:2380", "--bump-revision", strconv.Itoa(bump), "--mark-compacted")
	if err != nil {
		return cost, err
	}
	start := time.Now()
	restored, err := startEtcd(folder, 1)
	if err != nil {
		return cost, err
	}
	defer restored.stop()
	cost.start = time.Since(start).Seconds()
	got, err := restored.contents()
	if got.revision -= bump; err == nil && got != want {
		err = fmt.Errorf("restored %+v, but the source had %+v", got, want)
	}
	return cost, err
}

func (plan *archivePlan) timed(program string, arguments ...string) (seconds, mib float64, err error) {
	start := time.Now()
	p, err := launch(plan.path(program+".log"), program, arguments...)
	if err != nil {
		return 0, 0, err
	}
	err = p.wait()
	return time.Since(start).Seconds(), p.peakMiB, err
}

// restoreBoth restores in the order a, b, b, a, and returns the means.
func (plan *archivePlan) restoreBoth(set dataSet, a, b contents) (means [2]restoration, err error) {
	for _, side := range []int{0, 1, 1, 0} {
		cost, err := plan.restore(set, []contents{a, b}[side])
		if err != nil {
			return means, err
		}
		fmt.Fprintf(os.Stderr, "  %v\n", cost)
		sum := means[side]
		means[side] = restoration{sum.fetch + cost.fetch/2, sum.etcdutl + cost.etcdutl/2, sum.start + cost.start/2, sum.mib + cost.mib/2}
	}
	return means, nil
}

func (plan *archivePlan) restoreTimes() error {
	set, err := plan.generate(plan.scaled(largeValues))
	if err != nil {
		return err
	}
	costs, err := plan.restoreBoth(set, set.base, set.end)
	if err != nil {
		return err
	}
	alone, ours := costs[0], costs[1]
	plan.print("the snapshot alone: %v", alone)
	ratio := ours.total() / alone.total()
	plan.print("with all revisions: %v, %.2fx %s", ours, ratio, against("at most 2x", ratio <= 2))
	return nil
}
