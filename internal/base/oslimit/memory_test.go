package oslimit

import (
	"testing"
	"testing/fstest"
)

func TestMemoryIsTheLowestLimit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		cgroups string
		limits  map[string]string
		want    int64
	}{
		"the machine's":            {"0::/a\n", map[string]string{"a/memory.max": "max\n"}, 8192},
		"a container's":            {"0::/\n", map[string]string{"memory.max": "100\n"}, 100},
		"an ancestor's":            {"0::/a/b\n", map[string]string{"a/b/memory.max": "300\n", "a/memory.high": "200\n"}, 200},
		"version 1":                {"4:memory:/a\n0::/\n", map[string]string{"memory/a/memory.limit_in_bytes": "400\n"}, 400},
		"version 1 in a container": {"4:memory:/docker/a\n", map[string]string{"memory/memory.limit_in_bytes": "500\n"}, 500},
	} {
		root := fstest.MapFS{
			"proc/meminfo":     {Data: []byte("MemTotal:       8 kB\nMemFree:       1 kB\n")},
			"proc/self/cgroup": {Data: []byte(c.cgroups)},
		}
		for file, text := range c.limits {
			root["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := memoryIn(root); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
	if got := memoryIn(fstest.MapFS{}); got != unlimited {
		t.Errorf("another system: got %d, want no limit", got)
	}
}
