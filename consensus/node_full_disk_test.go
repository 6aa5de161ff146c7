package consensus_test

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/fault"
)

// fillsUp is a disk that has room for some file operations, and for none after them.
type fillsUp struct{ room atomic.Int64 }

func (d *fillsUp) seam(s fault.Step) error {
	if s.After || s.Op == fault.OpOpen || s.Op == fault.OpRemove || d.room.Add(-1) >= 0 {
		return nil
	}
	return &fs.PathError{Op: string(s.Op), Path: s.Path, Err: syscall.ENOSPC}
}

// Wherever a node meets a full disk as it opens its data directory, it ends with the code
// of the storage.
func TestStartOnAFullDiskEndsWithTheCodeOfTheStorage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for room := int64(0); ; room++ {
			disk := &fillsUp{}
			disk.room.Store(room)
			c := newSimCluster(t) // n1 waits for the others: Raft does not start
			c.tune = func(_ string, cfg *consensus.Config) { cfg.Seam = disk.seam }
			err := c.tryStart("n1")
			if err == nil {
				disk.room.Store(math.MaxInt64)
				c.end("n1", true)
				if room < 10 {
					t.Errorf("a node opens with %d file operations", room)
				}
				return
			}
			if got := consensus.StartExitCode(err); got != consensus.ExitStorage {
				t.Errorf("room for %d operations: exit code %d: %v", room, got, err)
			}
		}
	})
}

func TestAStartDeletesTheLeftoversThatFillItsDiskBeforeItWrites(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := onlyFirst(t, "n1")
		defer c.endAll()
		c.end("n1", true)
		leftover, full := filepath.Join(c.dir, "n1", "data-000002"), &fillsUp{}
		if err := os.Mkdir(leftover, 0o700); err != nil {
			t.Fatal(err)
		}
		c.tune = func(_ string, cfg *consensus.Config) {
			cfg.Seam = func(s fault.Step) error {
				if _, err := os.Stat(leftover); err == nil {
					return full.seam(s)
				}
				return nil
			}
		}
		c.start("n1")
		c.eventually("n1 is ready", c.allReady)
	})
}

// The system's storage errors count even if no wrapper of ours has marked them.
func TestExitCodeOfWhatKeepsANodeFromStarting(t *testing.T) {
	t.Parallel()
	for cause, want := range map[error]int{
		syscall.ENOSPC:       consensus.ExitStorage,
		syscall.EDQUOT:       consensus.ExitStorage,
		syscall.EIO:          consensus.ExitStorage,
		syscall.EROFS:        consensus.ExitStorage,
		syscall.EACCES:       consensus.ExitError,
		consensus.ErrRemoved: consensus.ExitRemoved,
		consensus.ErrClone:   consensus.ExitClone,
		errors.New("other"):  consensus.ExitError,
	} {
		if got := consensus.StartExitCode(&fs.PathError{Op: "mkdir", Path: filepath.Join("d", "staging"), Err: cause}); got != want {
			t.Errorf("%v: exit code %d, want %d", cause, got, want)
		}
	}
}
