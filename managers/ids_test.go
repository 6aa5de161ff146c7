package managers_test

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/managers"
)

func TestEffectsAreNamedAfterTheKeysOfTheirDelivery(t *testing.T) {
	t.Parallel()
	e := managers.Emit("bills", "bill.made", nil)
	e.Start("ship", "", nil)
	e.Start("ship", "o-1", nil)
	for keys, want := range map[[2]string][]string{
		{"", ""}:   {"billing/3/42", "3/42/0", "effect/3/42/0", "", ""},
		{"k", ""}:  {"billing/k", "k/0", "effect/3/42/0", "k/0", "k/id/o-1"},
		{"k", "e"}: {"billing/k", "e/0", "effect/3/42/0", "k/0", "k/id/o-1"},
	} {
		d := delivery(nil)
		d.EffectKey, d.EventKey = keys[0], keys[1]
		done := effectsOf(t, d, e)
		got := []string{d.EffectID(), done.Appends[0].Event.ID, done.Runs[0].ID, done.Runs[0].Cause, done.Runs[1].Cause}
		if !slices.Equal(got, want) {
			t.Errorf("keys %q: got %q, want %q", keys, got, want)
		}
	}
}
