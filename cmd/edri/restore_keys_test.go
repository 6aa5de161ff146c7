package main

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestAKeyAtATimeThatARestoreLostGetsAWarning(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	put := func(keyAndValue string) (at string) {
		r.says(exitOK, "kv put "+keyAndValue)
		return time.Now().UTC().Format(time.RFC3339Nano)
	}
	kept := put("colour green")
	put("colour blue")
	backup := r.backup()
	lost := put("colour red")
	r.restore(backup, "people whom you locked out")
	const warning = "may have had another value"
	r.says(exitOK, "kv get colour --at "+lost, "blue", warning)
	later := put("size 7")
	r.says(exitOK, "kv get colour --at "+lost, "blue", warning)
	for _, at := range []string{kept, later} {
		if out := r.says(exitOK, "kv get colour --at "+at); strings.Contains(out, warning) {
			t.Errorf("a time that was not lost gives %q", out)
		}
	}
}
