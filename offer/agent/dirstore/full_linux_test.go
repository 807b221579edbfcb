package dirstore_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
)

// smallDisk returns a directory on a file system of 4 MiB that only this test sees.
func smallDisk(t *testing.T) string {
	dir, done := t.TempDir(), make(chan error)
	var disk *os.File
	go func() {
		runtime.LockOSThread() // never unlocked: the thread ends with its own mounts
		err := syscall.Unshare(syscall.CLONE_NEWNS)
		if err == nil {
			err = syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "")
		}
		if err == nil {
			err = syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4m")
		}
		if err == nil {
			disk, err = os.Open(dir)
			_ = syscall.Unmount(dir, syscall.MNT_DETACH) // it lives as long as it is open
		}
		done <- err
	}()
	if err := <-done; err != nil {
		t.Skip("this program may not mount: ", err)
	}
	t.Cleanup(func() { disk.Close() })
	return fmt.Sprint("/proc/self/fd/", disk.Fd())
}

// fill takes all free space, as a task may do.
func fill(t *testing.T, disk string) {
	f, err := os.OpenFile(disk+"/big", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if !assert.NoError(t, err) {
		return
	}
	defer f.Close()
	for block := make([]byte, 4096); err == nil; {
		_, err = f.Write(block)
	}
	assert.ErrorIs(t, err, syscall.ENOSPC)
}

func requireContent(t *testing.T, s *dirstore.Store, want map[string][]byte) {
	got := map[string][]byte{}
	require.NoError(t, s.Load(t.Context(), func(key string, value []byte) error {
		got[key] = value
		return nil
	}))
	require.Equal(t, want, got)
}

// A store goes on, and opens again, while a task takes every byte that becomes free. It writes several times its reserve.
func TestFullDisk(t *testing.T) {
	disk, random, want := smallDisk(t), rand.New(rand.NewPCG(long.Seed(t), 1)), map[string][]byte{}
	s, err := dirstore.Open(disk + "/checkpoint")
	require.NoError(t, err)
	want["agent"] = []byte("S1")
	require.NoError(t, s.Save(t.Context(), []agent.Record{{Key: "agent", Value: want["agent"]}}))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var task sync.WaitGroup
	defer task.Wait()
	defer cancel()
	task.Go(func() {
		for ctx.Err() == nil {
			fill(t, disk)
		}
	})
	for i := range 600 {
		r := agent.Record{Key: fmt.Sprint("task/", random.IntN(10)), Value: bytes.Repeat([]byte{byte(i)}, 1+random.IntN(8000))}
		require.NoError(t, s.Save(ctx, []agent.Record{r}), "record %d", i)
		want[r.Key] = r.Value
		if random.IntN(150) == 0 {
			require.NoError(t, s.Close())
			s, err = dirstore.Open(disk + "/checkpoint")
			require.NoError(t, err)
			requireContent(t, s, want)
		}
	}
	require.NoError(t, s.Close())
	lost, err := dirstore.Salvage(disk+"/checkpoint", t.TempDir()+"/copy")
	require.NoError(t, err)
	require.Empty(t, lost)
}

// A record that is larger than the reserve waits for room. The attempts that failed leave no trace.
func TestSaveWaitsForRoom(t *testing.T) {
	disk := smallDisk(t)
	s, err := dirstore.Open(disk + "/checkpoint")
	require.NoError(t, err)
	fill(t, disk)
	large := agent.Record{Key: "large", Value: bytes.Repeat([]byte("x"), 3<<19)}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	time.AfterFunc(50*time.Millisecond, func() { _ = os.Remove(disk + "/big") })
	require.NoError(t, s.Save(ctx, []agent.Record{large}))
	require.NoError(t, s.Close())
	s, err = dirstore.Open(disk + "/checkpoint")
	require.NoError(t, err)
	requireContent(t, s, map[string][]byte{"large": large.Value})
	require.NoError(t, s.Close())
}

func TestWaitOnAFullDiskHasItsOwnLimit(t *testing.T) {
	disk := smallDisk(t)
	synctest.Test(t, func(t *testing.T) {
		s, err := dirstore.Open(disk+"/checkpoint", dirstore.FullDiskWait(time.Second))
		require.NoError(t, err)
		defer s.Close()

		fill(t, disk)

		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()

		began := time.Now()
		require.ErrorIs(t, s.Save(ctx, []agent.Record{{Key: "large", Value: make([]byte, 3<<19)}}), syscall.ENOSPC)
		require.Equal(t, time.Second, time.Since(began).Round(time.Second))
	})
}
