package raftlog

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncData makes f's bytes durable with fdatasync. That is enough even if a log file grows with its last batch, because
// fdatasync also writes a changed file size.
func syncData(f *os.File) error {
	for {
		err := unix.Fdatasync(int(f.Fd()))
		if err != unix.EINTR {
			return err
		}
	}
}

// allocate sets the size of an empty file, and reserves its space if the file system supports that.
func allocate(f *os.File, size int64) error {
	for {
		switch err := unix.Fallocate(int(f.Fd()), 0, 0, size); err {
		case unix.EINTR:
		case unix.EOPNOTSUPP, unix.ENOSYS:
			return f.Truncate(size)
		default:
			return err
		}
	}
}

// dropCache frees the memory in which the system keeps the first n bytes of a file, if they are synced. That is only
// advice, so errors do not matter.
func dropCache(f *os.File, n int64) { _ = unix.Fadvise(int(f.Fd()), 0, n, unix.FADV_DONTNEED) }
