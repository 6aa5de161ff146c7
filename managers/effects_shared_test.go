package managers_test

import (
	"sync"
	"testing"

	"github.com/edri-io/edri/managers"
)

func TestEffectsCopyTheCallersBytes(t *testing.T) {
	var e managers.Effects
	buffer := []byte("a")
	e.Emit("lines", "line", buffer)
	e.Put("", "line", buffer)
	e.Respond(buffer)
	buffer[0] = 'b'
	if got := string(e.Appends[0].Event.Data) + string(e.Keys[0].Value) + string(e.Response.Data); got != "aaa" {
		t.Errorf("got %q, want aaa", got)
	}
}

func TestGoroutinesMayShareEffects(t *testing.T) {
	const goroutines, each = 8, 4000
	var e managers.Effects
	var wg sync.WaitGroup
	for range goroutines {
		wg.Go(func() {
			for i := range each {
				e.Emit("lines", "line", i)
				e.Put("", "line", i)
				e.Signal("import", "line", i)
			}
			if e.Len() < 3*each {
				t.Errorf("got %d effects, want at least the goroutine's own %d", e.Len(), 3*each)
			}
		})
	}
	wg.Wait()
	if got, want := len(e.Appends)+len(e.Keys)+len(e.Runs), 3*goroutines*each; got != want {
		t.Errorf("got %d effects, want %d", got, want)
	}
}
