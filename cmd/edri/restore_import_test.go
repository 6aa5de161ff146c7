package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestAnImportAfterARestoreAsksBeforeItChangesEffectIDs(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	r.says(exitOK, "subscriptions create billing --from now --type order.placed")
	backup := r.backup()
	deliver := func(lines, flags string) (id string) {
		out, code := r.try(strings.NewReader(lines), "events import - --producer shop "+flags)
		if code != exitOK {
			t.Fatal(out)
		}
		delivery := r.says(exitOK, "subscriptions consume billing --limit 1 -o jsonl")
		return regexp.MustCompile(`"effect_id":"[^"]+"`).FindString(delivery)
	}
	first := deliver(`{"specversion":"1.0","id":"1","source":"/shop","type":"order.placed"}`, "")
	export := r.says(exitOK, "events query --type order.placed -o jsonl")
	for flags, changes := range map[string]bool{"--add-times": true, "--keep-times": false} {
		r.restore(backup)
		if out, code := r.try(strings.NewReader(export), "events import - --producer shop"); code == exitOK || !strings.Contains(out, flags) {
			t.Errorf("without a flag: exit code %d, %s", code, out)
		}
		if id := deliver(export, flags); (id != first) != changes {
			t.Errorf("with %q: %s after %s", flags, id, first)
		}
	}
}
