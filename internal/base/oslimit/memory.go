package oslimit

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
)

// Memory returns how many bytes the process and its part of the page cache may take: the least of the
// machine's memory and the limits of the process's cgroups. Only Linux tells; elsewhere there is no limit.
func Memory() int64 { return memoryIn(os.DirFS("/")) }

func memoryIn(root fs.FS) int64 {
	least := min(readLimit(root, "proc/meminfo", "MemTotal: %d kB"), unlimited>>10) << 10
	cgroups, _ := fs.ReadFile(root, "proc/self/cgroup") // without the file there are none
	for line := range strings.Lines(string(cgroups)) {
		line = strings.TrimSpace(line)
		if _, group, ok := strings.Cut(line, ":memory:"); ok {
			least = min(least, cgroupLimit(root, "sys/fs/cgroup/memory", group, "memory.limit_in_bytes"))
		} else if group, ok := strings.CutPrefix(line, "0::"); ok {
			for _, file := range []string{"memory.max", "memory.high"} {
				least = min(least, cgroupLimit(root, "sys/fs/cgroup", group, file))
			}
		}
	}
	return least
}

// cgroupLimit returns the lowest limit of a cgroup and its ancestors. A container may see its own
// cgroup at the top.
func cgroupLimit(root fs.FS, mount, group, file string) int64 {
	limit := readLimit(root, path.Join(mount, group, file), "%d")
	if path.Dir(group) == group {
		return limit
	}
	return min(limit, cgroupLimit(root, mount, path.Dir(group), file))
}

// readLimit returns the number at the start of a file, or unlimited if there is none.
func readLimit(root fs.FS, name, format string) (limit int64) {
	text, err := fs.ReadFile(root, name)
	if err != nil {
		return unlimited
	}
	if _, err := fmt.Sscanf(string(text), format, &limit); err != nil {
		return unlimited
	}
	return limit
}
