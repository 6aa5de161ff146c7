package gateway

import (
	"io/fs"
	"syscall"
)

// changeTime returns when a file's inode last changed, in nanoseconds. Unlike the modification time, no program can set it.
func changeTime(info fs.FileInfo) int64 { return info.Sys().(*syscall.Stat_t).Ctimespec.Nano() }
