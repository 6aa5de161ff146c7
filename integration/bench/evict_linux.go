package main

import (
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// evict drops a file from the system's page cache.
func evict(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	// Pages that are not on the disk yet would stay.
	err = f.Sync()
	if err == nil {
		err = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
	}
	return errors.Join(err, f.Close())
}

// preload reads a file into the page cache. The system's read-ahead is off, since it would make larger
// units of the cache than a node's own writes do, and these are slower to write to.
func preload(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	err = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_RANDOM)
	for buffer := make([]byte, 4<<20); err == nil; {
		_, err = f.Read(buffer)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// inMemory reports whether a folder's files are in memory, and on no disk.
func inMemory(dir string) bool {
	var system unix.Statfs_t
	return unix.Statfs(dir, &system) == nil && system.Type == unix.TMPFS_MAGIC
}
