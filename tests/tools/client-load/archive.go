// What the benchmarks of continuous backup share: their plan, the archiver, the data, and the verdicts.

package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// archived is the cluster's name in the store.
const archived = "bench/etcd"

type archivePlan struct {
	// Measure is a key of archiveMeasures.
	Measure string
	// Path has the folders with etcd, etcdutl, muster-backup, age, age-keygen and, for "memory", versitygw.
	Path []string
	// Folder must not exist. It gets up to 12 GB, and is removed at the end.
	Folder string
	// Percent scales the amounts of data.
	Percent int

	recipient string
	out       io.Writer
}

var archiveMeasures = map[string]func(*archivePlan) error{
	"restore": (*archivePlan).restoreTimes,
	"memory":  (*archivePlan).archiverMemory,
}

func (plan *archivePlan) run(out io.Writer) error {
	measure := archiveMeasures[plan.Measure]
	if measure == nil || plan.Percent < 1 {
		return errors.New("the plan needs a measure (restore or memory), and a percent of at least 1")
	}
	plan.out = out
	if err := os.Setenv("PATH", strings.Join(plan.Path, string(os.PathListSeparator))); err != nil {
		return err
	}
	if err := os.Mkdir(plan.Folder, 0o700); err != nil {
		return err
	}
	defer os.RemoveAll(plan.Folder)
	if err := plan.makeKeys(); err != nil {
		return fmt.Errorf("age-keygen: %w", err)
	}
	return measure(plan)
}

// makeKeys leaves the identity where a restore finds it, and the archiver does not.
func (plan *archivePlan) makeKeys() error {
	identity := plan.path("identity", "age-identity")
	if err := os.Mkdir(filepath.Dir(identity), 0o700); err != nil {
		return err
	}
	if err := exec.Command("age-keygen", "-o", identity).Run(); err != nil {
		return err
	}
	public, err := exec.Command("age-keygen", "-y", identity).Output()
	plan.recipient = strings.TrimSpace(string(public))
	return err
}

func (plan *archivePlan) path(names ...string) string {
	return filepath.Join(append([]string{plan.Folder}, names...)...)
}

func (plan *archivePlan) scaled(full int) int {
	return max(1, full*plan.Percent/100)
}

func (plan *archivePlan) print(format string, values ...any) {
	fmt.Fprintf(plan.out, format+"\n", values...)
}

// against gives the verdict on a figure.
func against(aim string, met bool) string {
	if met {
		return "(aim: " + aim + "; met)"
	}
	return "(aim: " + aim + "; MISSED)"
}

// An archiver is a running `muster-backup archive`.
type archiver struct {
	*process
	url string
}

// startArchiver returns once the first base is in the store, which the flags name.
func (plan *archivePlan) startArchiver(c *bareCluster, interval time.Duration, store ...string) (*archiver, error) {
	listen, err := freeAddresses(1)
	if err != nil {
		return nil, err
	}
	now, err := c.contents()
	if err != nil {
		return nil, err
	}
	p, err := launch(plan.path("archiver.log"), "muster-backup", append([]string{
		"archive", "--cluster", archived, "--endpoints", strings.Join(c.endpoints, ","), "--schedule", "bench",
		"--recipient", plan.recipient, "--interval", interval.String(), "--listen", listen[0],
	}, store...)...)
	if err != nil {
		return nil, err
	}
	a := &archiver{p, "http://" + listen[0]}
	if err := a.reaches(now.revision); err != nil {
		a.kill()
		return nil, err
	}
	return a, nil
}

// folderStore makes an empty store, and returns the flags that name it.
func (plan *archivePlan) folderStore() ([]string, error) {
	folder := plan.path("store")
	return []string{"--store", "file://" + folder}, errors.Join(os.RemoveAll(folder), os.Mkdir(folder, 0o700))
}

func (a *archiver) metric(name string) int64 {
	return int64(number(get(a.url+"/metrics"), "muster_archive_"+name))
}

// reaches waits until a revision is in the store.
func (a *archiver) reaches(revision int64) error {
	return a.until(fmt.Sprintf("revision %d to be stored", revision), func() bool { return a.metric("revision") >= revision })
}

// noise is a value that differs for each n. Its first `random` bytes do not compress.
func noise(n, size, random int) string {
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], uint64(n))
	bytes := make([]byte, size)
	_, _ = rand.NewChaCha8(seed).Read(bytes[:random])
	return string(bytes)
}
