//go:build linux || darwin

package spool

import "syscall"

// diskSpace measures the file system of a folder. free is the space for a process without privileges.
func diskSpace(dir string) (free, total int64, err error) {
	var s syscall.Statfs_t
	err = syscall.Statfs(dir, &s)
	return int64(s.Bavail) * int64(s.Bsize), int64(s.Blocks) * int64(s.Bsize), err
}
