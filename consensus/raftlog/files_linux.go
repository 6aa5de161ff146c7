package raftlog

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncData makes f's bytes durable. The size of a segment changes at most once, in
// its last batch, and fdatasync writes a changed size too.
func syncData(f *os.File) error {
	for {
		err := unix.Fdatasync(int(f.Fd()))
		if err != unix.EINTR {
			return err
		}
	}
}

// allocate gives an empty file a size, and reserves its space where the file system can.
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
