package main

import (
	"runtime"
	"testing"
	"time"
)

func TestTheCollectorsReserveFollowsItsWork(t *testing.T) {
	t.Parallel()
	const mib, busy, quiet = 1 << 20, time.Second / 10, time.Minute
	for name, c := range map[string]struct {
		heap
		want int
	}{
		"empty and quiet":         {heap{2 * mib, mib, quiet, 0}, 100},
		"empty and busy":          {heap{2 * mib, mib, busy, 0}, 600},
		"small and quiet":         {heap{12 * mib, 4 * mib, quiet, 0}, 100},
		"small and busy":          {heap{12 * mib, 4 * mib, busy, 0}, 200},
		"small events":            {heap{12 * mib, 4 * mib, 2 * busy, 24 * mib}, 200},
		"large events":            {heap{12 * mib, 4 * mib, busy, 32 * mib}, 400},
		"blobs":                   {heap{16 * mib, 4 * mib, busy / 10, 24 * mib}, 400},
		"large tables":            {heap{48 * mib, 4 * mib, busy, 0}, 50},
		"huge tables":             {heap{4000 * mib, 4 * mib, busy, 0}, 10},
		"many pointers":           {heap{200 * mib, 160 * mib, busy, 0}, 80},
		"never more than default": {heap{200 * mib, 300 * mib, busy, 0}, 100},
		"half of the memory":      {heap{4000 * mib, 4000 * mib, busy, 0}, 20},
		"more than the memory":    {heap{9000 * mib, 9000 * mib, busy, 0}, 10},
	} {
		if got := c.percent(8000 * mib); got != c.want {
			t.Errorf("%s: %d%%, want %d%%", name, got, c.want)
		}
	}
}

func TestAfterCollectionCallsBack(t *testing.T) {
	t.Parallel()
	called := make(chan struct{})
	afterCollection(func() { close(called) })
	runtime.GC()
	select {
	case <-called:
	case <-time.After(time.Minute):
		t.Fatal("not called")
	}
}
