package decider_test

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// The events before the snapshot are purged, so that the balance and the id can only come from it.
func TestASnapshotHasTheStateAndTheRecentIDs(t *testing.T) {
	b := setup(t)
	b.execute("first", deposit{50})
	b.fill("", 99)
	b.execute("", withdraw{9})
	b.purge(101)
	if a := b.execute("first", deposit{50}); !a.Duplicate {
		t.Errorf("got %+v, want a duplicate", a)
	}
	b.refuses(event.CodeIDConflict, "first", deposit{5})
	b.has(140, 101)

	b.purge(102) // as for an erasure: the snapshot must not bring the account back
	b.refuses(event.CodeCompacted, "", deposit{1})
}

func TestAnIDThatHasLeftTheSnapshotIsNeverExecutedAgain(t *testing.T) {
	const old = `an "old" \ id`
	b := setup(t)
	b.execute(old, deposit{50})
	b.fill("a", 1000)
	b.execute("", deposit{1})
	b.fill("b", 100)
	b.execute("new", deposit{1})
	if key, err := b.c.ReadKey(b.ctx, "accounts", stream); err != nil || strings.Count(string(key.Value), `"id"`) != 1000 {
		t.Errorf("the snapshot does not have 1,000 ids: %v", err)
	}
	if a := b.execute(old, deposit{50}); !a.Duplicate {
		t.Errorf("got %+v, want a duplicate", a)
	}
	b.purge(2)
	b.refuses(event.CodeCompacted, old, deposit{50})
	b.execute("", deposit{1})
	b.has(1153, 1104)
}

func TestARetentionRuleNeverLetsAnOldIDTakeEffectAgain(t *testing.T) {
	slow.Test(t)
	b := setup(t)
	b.execute("kept", deposit{50})
	b.execute("deleted", withdraw{10})
	b.fill("", 1000)
	b.execute("", deposit{1})
	b.must(b.c.Append(b.ctx, "other", 0, event.Event{Source: "/test", Type: "noise"}))
	b.must(b.accounts.Execute(b.ctx, b.c, "witness", "", refund{1}))

	b.must(b.c.SetRetentionRule(b.ctx, client.RetentionRule{TypePrefix: "noise", Age: time.Second}))
	b.await("the rule for another type", b.isCompacted("other"))
	b.execute("new", deposit{1})

	b.must(b.c.SetRetentionRule(b.ctx, client.RetentionRule{TypePrefix: "withdrawn", Age: time.Second}))
	b.await("the rule for withdrawals", b.isCompacted("witness"))
	b.refuses(event.CodeCompacted, "deleted", withdraw{10})
	b.must(b.c.SetRetentionRule(b.ctx, client.RetentionRule{TypePrefix: "withdrawn"}))
	b.refuses(event.CodeCompacted, "deleted", withdraw{10})
	if a := b.execute("kept", deposit{50}); !a.Duplicate {
		t.Errorf("got %+v, want a duplicate", a)
	}
	b.has(1042, 1004)
}

func TestASnapshotThatDoesNotFitIsIgnored(t *testing.T) {
	b := setup(t)
	b.fill("", 100)
	b.execute("", deposit{1})
	key, err := b.c.ReadKey(b.ctx, "accounts", stream)
	b.must(key, err)
	wrong := strings.Replace(string(key.Value), `"Balance":100`, `"Balance":7`, 1)
	put := func(text string) {
		b.must(b.c.Bucket("accounts").Put(b.ctx, stream, []byte(text), client.PutOptions{}))
	}
	put(wrong)
	b.has(8, 101)
	for part, other := range map[string]string{
		`"shape":"`:      `"shape":"other`,
		`"Balance":7`:    `"Euros":7`,
		`7}`:             `"7"}`,
		`"revision":100`: `"revision":101`,
		`{"code":"`:      `{"code":"other`,
		`{"code"`:        `no JSON`,
	} {
		put(strings.Replace(wrong, part, other, 1))
		b.has(101, 101)
	}
}

func TestAStreamWithDeletedEventsIsNotLoaded(t *testing.T) {
	b := setup(t)
	b.execute("", refund{1})
	for _, before := range []event.Revision{2, 3} {
		b.purge(before)
		b.refuses(event.CodeCompacted, "", deposit{1})
	}
}

func TestRetentionStopsALoadOnlyIfItDeletesANeededEvent(t *testing.T) {
	slow.Test(t)
	b := setup(t)
	b.fill("", 100)
	before, err := b.accounts.Execute(b.ctx, b.c, "old", "", refund{1})
	b.must(before, err)
	b.execute("", deposit{1})
	saved, err := b.c.ReadKey(b.ctx, "accounts", stream)
	b.must(saved, err)
	b.must(b.c.SetRetention(b.ctx, client.RetentionChange{Events: new(uint64(saved.Revision - before.Position + 1))}))
	b.await("a whole stream to be missed", b.isCompacted("old"))
	b.has(101, 101) // retention has passed its snapshot

	b.must(b.c.SetRetention(b.ctx, client.RetentionChange{Events: new(uint64(0))}))
	b.must(b.c.SetRetentionRule(b.ctx, client.RetentionRule{TypePrefix: "withdrawn", Age: time.Second}))
	b.must(b.accounts.Execute(b.ctx, b.c, "end", "", refund{1}))
	b.must(b.accounts.Execute(b.ctx, b.c, "middle", "", refund{1}))
	b.must(b.c.Append(b.ctx, "middle", event.ExpectAny, event.Event{Source: "/test", Type: "deposited", Data: []byte("{}")}))
	b.await("the end of a stream to be missed", b.isCompacted("end"))
	b.await("the middle of a stream to be missed", b.isCompacted("middle"))
}
