//go:build linux || darwin

package oslimit

import "syscall"

// AddressSpace returns how many bytes the process may map.
func AddressSpace() int64 { return softLimit(syscall.RLIMIT_AS) }

func fileLimit() int64 { return softLimit(syscall.RLIMIT_NOFILE) }

// softLimit asks the system each time, since an operator may change the limits of a running process.
func softLimit(resource int) int64 {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(resource, &limit); err != nil {
		return unlimited
	}
	return int64(min(limit.Cur, unlimited))
}
