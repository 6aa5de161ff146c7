package server

import (
	"testing"
	"time"
)

func TestMemoryIsGivenBackAfterWork(t *testing.T) {
	t.Parallel()
	now, allocated, releases := time.Now(), uint64(0), 0
	m := &memoryReleaser{allocated: func() uint64 { return allocated }, release: func() { releases++ }, looked: now}
	for i, step := range []struct {
		after time.Duration
		bytes uint64 // allocated meanwhile
		want  int    // releases so far
	}{
		{restInterval, restBytes - 1, 0}, // it has done nothing yet
		{restInterval, 2 * workBytes, 0}, // it works
		{restInterval / 2, 0, 0},         // too soon to say
		{restInterval / 2, 0, 1},
		{restInterval, 0, 1},
		{restInterval, workBytes, 1},
		{restInterval, restBytes, 1}, // it still works
		{restInterval, restBytes - 1, 2},
	} {
		now = now.Add(step.after)
		allocated += step.bytes
		if m.look(now); releases != step.want {
			t.Errorf("step %d: memory was given back %d times, want %d", i, releases, step.want)
		}
	}
}
