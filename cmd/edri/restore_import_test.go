package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestAnImportKeepsEffectIDsOrWarns(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	r.says(exitOK, "subscriptions create billing --from now --type order.placed")
	backup := r.backup()
	deliver := func(lines, flags string) (id string, warned bool) {
		out, code := r.try(strings.NewReader(lines), "events import - --producer shop "+flags)
		if code != exitOK {
			t.Fatal(out)
		}
		delivery := r.says(exitOK, "subscriptions consume billing --limit 1 -o jsonl")
		return regexp.MustCompile(`"effect_id":"[^"]+"`).FindString(delivery), strings.Contains(out, "effect ids")
	}
	first, warned := deliver(`{"specversion":"1.0","id":"1","source":"/shop","type":"order.placed"}`, "")
	if warned {
		t.Error("an event that was not exported has a warning")
	}
	export := r.says(exitOK, "events query --type order.placed -o jsonl")
	for flags, changes := range map[string]bool{"": true, "--keep-times": false} {
		r.restore(backup)
		if id, warned := deliver(export, flags); (id != first) != changes || warned != changes {
			t.Errorf("with %q: %s after %s; warned: %v", flags, id, first, warned)
		}
	}
}
