package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// memoryGroup is the folder of a cgroup that limits the memory of its processes, with the page cache.
type memoryGroup string

// newMemoryGroup makes a cgroup below the cgroup of this process, whose limits hold too. It changes no
// other cgroup.
func newMemoryGroup(limitBytes int64) (memoryGroup, error) {
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", err
	}
	parent, limitFile := memoryController(string(own))
	if parent == "" {
		return "", errors.New("this process is in no memory cgroup")
	}
	dir, err := os.MkdirTemp(parent, "edri-bench-*")
	if err != nil {
		return "", err
	}
	g := memoryGroup(dir)
	if err := g.set(limitFile, limitBytes); err != nil {
		return "", errors.Join(fmt.Errorf("%s gives its children no memory controller: %w", parent, err), g.remove())
	}
	return g, nil
}

// memoryController returns the folder of a process's memory cgroup and the name of the file with the limit,
// given the text of /proc/self/cgroup.
func memoryController(cgroups string) (dir, limitFile string) {
	for line := range strings.Lines(cgroups) {
		line = strings.TrimSpace(line)
		if _, path, ok := strings.Cut(line, ":memory:"); ok {
			return filepath.Join("/sys/fs/cgroup/memory", path), "memory.limit_in_bytes"
		}
		if path, ok := strings.CutPrefix(line, "0::"); ok {
			dir, limitFile = filepath.Join("/sys/fs/cgroup", path), "memory.max"
		}
	}
	return dir, limitFile
}

// add moves a process into the group. Only the memory that it takes from now on counts.
func (g memoryGroup) add(pid int) error { return g.set("cgroup.procs", int64(pid)) }

// remove deletes a group whose processes have ended.
func (g memoryGroup) remove() error { return os.Remove(string(g)) }

func (g memoryGroup) set(file string, value int64) error {
	f, err := os.OpenFile(filepath.Join(string(g), file), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(strconv.FormatInt(value, 10))
	return errors.Join(err, f.Close())
}
