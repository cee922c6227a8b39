// The checker needs the log from index 1, but the churn deletes volumes. So every WAL file is kept open once it has been seen.

package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

// firstSegment holds 64 MB, which is an hour of this traffic. After that, the checker misses entries and fails.
const firstSegment = "0000000000000000-0000000000000000.wal"

type walFiles struct {
	mutex sync.Mutex
	open  []*os.File
	known []os.FileInfo
}

// collectWALs keeps looking for the etcd processes of a namespace.
func collectWALs(namespace string) *walFiles {
	w := &walFiles{}
	go func() {
		for ; ; time.Sleep(time.Second) {
			processes, _ := filepath.Glob("/proc/[0-9]*")
			for _, process := range processes {
				command, _ := os.ReadFile(process + "/cmdline")
				_, rest, isEtcd := strings.Cut(string(command), "\x00--data-dir=")
				if data, _, _ := strings.Cut(rest, "\x00"); isEtcd && strings.Contains(rest, "."+namespace+".svc") {
					w.add(filepath.Join(process, "root", datadir.ToWALDir(data), firstSegment))
				}
			}
		}
	}()
	return w
}

func (w *walFiles) add(path string) {
	file, err := os.Open(path)
	if err != nil {
		return
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	info, err := file.Stat()
	if err != nil || slices.ContainsFunc(w.known, func(known os.FileInfo) bool { return os.SameFile(known, info) }) {
		file.Close()
		return
	}
	w.open, w.known = append(w.open, file), append(w.known, info)
}

// requests merges the WALs. It fails if an index is missing from all of them.
func (w *walFiles) requests(log *zap.Logger) ([]model.EtcdRequest, error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	scratch, err := os.MkdirTemp("", "robustness")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	var copies []string
	for i, file := range w.open {
		copies = append(copies, fmt.Sprintf("%s/%d", scratch, i))
		if err := copyCommitted(log, file, copies[i]); err != nil {
			return nil, err
		}
	}
	return report.PersistedRequests(log, copies)
}

// copyCommitted leaves out the uncommitted entries, which a removed member keeps for ever.
func copyCommitted(log *zap.Logger, file *os.File, data string) error {
	folder := datadir.ToWALDir(data)
	content, err := io.ReadAll(file)
	if err := errors.Join(err, os.MkdirAll(folder, 0o700), os.WriteFile(filepath.Join(folder, firstSegment), content, 0o600)); err != nil {
		return err
	}
	state, entries, err := report.ReadWAL(log, data)
	if err := errors.Join(err, os.RemoveAll(folder)); err != nil {
		return err
	}
	entries = slices.DeleteFunc(entries, func(entry *raftpb.Entry) bool { return entry.GetIndex() > state.GetCommit() })
	for _, entry := range entries {
		if entry.GetType() == raftpb.EntryNormal && !changesKeys(entry.Data) {
			entry.Data = nil
		}
	}
	copied, err := wal.Create(log, folder, nil)
	if err != nil {
		return err
	}
	return errors.Join(copied.Save(state, entries), copied.Close())
}

// changesKeys is false for the entries at which the checker would panic: the agents' lists of alarms, and etcd 3.5's v2 requests.
func changesKeys(data []byte) bool {
	var r pb.InternalRaftRequest
	return proto.Unmarshal(data, &r) == nil &&
		(r.Put != nil || r.DeleteRange != nil || r.Txn != nil || r.Compaction != nil || r.LeaseGrant != nil || r.LeaseRevoke != nil)
}
