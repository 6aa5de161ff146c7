//go:build linux || darwin

package disk

import (
	"fmt"
	"syscall"
)

// SpaceOf returns the free and total bytes of the file system that holds dir. It counts as free only the space that a
// process without privileges can use.
func SpaceOf(dir string) (free, total uint64, err error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return 0, 0, fmt.Errorf("measure the disk of %s: %w", dir, err)
	}
	block := uint64(s.Bsize)
	return s.Bavail * block, s.Blocks * block, nil
}
