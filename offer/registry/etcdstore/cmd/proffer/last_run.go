package main

import (
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/proffer-go/proffer/internal/base/dirs"
)

// This file tells how old the data of a stopped member is. The files of etcd cannot tell it: an idle member does not write them, and a
// member that starts without the others writes them although it learns nothing.

const lastRunInterval = 10 * time.Second

func lastRunFile(dir string) string { return filepath.Join(datadir.ToMemberDir(dir), "last-run") }

// noteRuns calls noteRun regularly, and once more when the member ends.
func (m *member) noteRuns() {
	for tick := time.Tick(lastRunInterval); m.watching.Err() == nil; m.noteRun() {
		select {
		case <-m.watching.Done():
		case <-tick:
		}
	}
}

// noteRun records the time, if the member is in contact with a leader of etcd. After an error a backup only looks older than it is.
func (m *member) noteRun() {
	if m.server.Server.Leader() == 0 || m.stopped() != nil {
		return
	}

	file := dirs.Replacement{Path: lastRunFile(m.dir), Durability: dirs.Volatile}
	_ = file.Write([]byte(time.Now().UTC().Format(time.RFC3339)))
}

// lastRun returns when the stopped member in dir last ran with the others. It returns zero if there are no others: then no data is newer.
func lastRun(db *bbolt.DB, dir string) (last time.Time, err error) {
	alone := false
	err = db.View(func(tx *bbolt.Tx) error {
		members := tx.Bucket(schema.Members.Name())
		alone = members != nil && members.Stats().KeyN == 1
		return nil
	})
	if err != nil || alone {
		return last, err
	}
	if info, err := os.Stat(lastRunFile(dir)); err == nil {
		text, _ := os.ReadFile(lastRunFile(dir)) // without it the time of the file counts
		if noted, err := time.Parse(time.RFC3339, string(text)); err == nil && noted.Before(info.ModTime()) {
			return noted, nil // a copy of the file has a later time
		}
		return info.ModTime(), nil
	}
	logs, err := os.ReadDir(datadir.ToWALDir(dir)) // an earlier release has run it
	for _, e := range logs {
		if info, err := e.Info(); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last, err
}
