package leader

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/machine"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

func onceOf(key, digest string) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_Once{Once: &edriv1.Once{Key: key, Digest: []byte(digest)}}}
}

// ask is a request of a minute with an idempotency key.
func ask(id, key, digest string, keep time.Duration) *edriv1.Op {
	op := request1(id, time.Minute, 1)
	op.GetSendRequest().Once = &edriv1.Once{Key: key, Digest: []byte(digest), Keep: int64(keep)}
	return op
}

// by executes a commit with a seal.
func (h *hall) by(seal core.Seal, ops ...*edriv1.Op) *edriv1.CommitResult {
	h.Helper()
	b, err := proto.Marshal(&edriv1.Commit{Ops: ops})
	if err != nil {
		h.Fatalf("encode: %v", err)
	}
	info, err := h.Machines.CheckCommit(b, event.DefaultLimits())
	if err != nil {
		h.Fatalf("check commit: %v", err)
	}
	return h.Apply(seal.Append(nil, b, info))
}

func TestACommitTakesEffectOncePerKey(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	want := func(what string, r *edriv1.CommitResult, want string) {
		t.Helper()
		if got := code(r); got != want {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}
	h.publish(1)
	want("a commit that fails", h.Do(onceOf("k", "d"), add("a"), ack("none", 1, 1)), "check_failed")
	want("the first", h.Do(onceOf("k", "d"), add("a"), add("b")), "")
	want("a repeat", h.Do(onceOf("k", "d"), add("c"), ack("none", 1, 1)), "exists by 2")
	want("other data", h.Do(onceOf("k", "e"), add("c")), "id_conflict by 2")
	want("another principal", h.by(core.Seal{Principal: "token/ann"}, onceOf("k", "e"), add("c")), "")
	want("an event that is there", h.Do(onceOf("l", ""), add("b")), "")
	h.Reopen()
	want("a repeat of that", h.Do(onceOf("l", ""), add("d")), "exists by 3")
	if last := h.Core.Meta().Mark.Last; last != 4 {
		t.Errorf("%d events, want 4", last)
	}
	want("a node", h.by(core.Seal{Principal: "node/n1"}, onceOf("k", "d"), add("e")), "")
	want("another node", h.by(core.Seal{Principal: "node/n2"}, onceOf("k", "d"), add("f")), "exists by 5")
	h.pass(time.Hour - 1)
	want("within the hour", h.Do(onceOf("k", "d"), add("d")), "exists by 2")
	h.pass(1)
	if h.rows(rows.KindUsed)+h.timers() != 0 {
		t.Errorf("after the hour %d keys and %d timers are left", h.rows(rows.KindUsed), h.timers())
	}
	want("after the hour", h.Do(onceOf("k", "e"), add("d")), "")
}

func TestARequestIsMadeOncePerKey(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	first := h.Must(ask("q", "k", "", 0)).GetRequestSent()
	again := h.Must(ask("r", "k", "", 0)).GetRequestSent()
	if first.Position != 1 || first.Replayed || again.Position != 1 || !again.Replayed {
		t.Errorf("sent %v, then %v", first, again)
	}
	other := ask("r", "k", "", 0)
	other.GetSendRequest().Event.Data = &edriv1.CloudEvent_TextData{TextData: "other"}
	if got := code(h.Do(other)); got != "id_conflict by 1" {
		t.Errorf("other data: %q", got)
	}
	encoded, err := proto.Marshal(other.GetSendRequest().Event)
	if err != nil {
		t.Fatal(err)
	}
	stricter := core.Seal{Refused: []core.Refusal{core.Refuse(0, encoded, event.Errorf(event.CodeInvalid, "now its type refuses it"))}}
	if r := h.by(stricter, ask("r", "k", "", 0)); r.Error != nil || !r.Results[0].GetRequestSent().Replayed {
		t.Errorf("after a change of its type: %v", r)
	}
	if got := code(h.by(stricter, ask("r", "l", "", 0))); got != "invalid" {
		t.Errorf("with another key after that change: %q", got)
	}
	v := h.Core.View()
	defer v.Close()
	for principal, want := range map[string]event.Position{"": 1, "token/ann": 0} {
		_, body := bodyOf(t, ask("s", "k", "", 0))
		if got, err := views.SentBefore(v, principal, body); got != want || err != nil {
			t.Errorf("%q sent %d, want %d, %v", principal, got, want, err)
		}
	}
}

func TestAKeyStandsBeforeOtherOperations(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	for name, c := range map[string]*edriv1.Commit{
		"alone":       {Ops: []*edriv1.Op{onceOf("k", "")}},
		"second":      {Ops: []*edriv1.Op{add("a"), onceOf("k", "")}},
		"twice":       {Ops: []*edriv1.Op{onceOf("k", ""), onceOf("l", "")}},
		"before each": {Each: true, Ops: []*edriv1.Op{onceOf("k", ""), add("a")}},
	} {
		b, err := proto.Marshal(c)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := h.Machines.CheckCommit(b, event.DefaultLimits()); err == nil || !strings.Contains(err.Error(), "once must stand first") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The key is known as long as the outcome is.
func TestAKeyKeepsTheOutcome(t *testing.T) {
	t.Parallel()
	for keep, lasts := range map[time.Duration]time.Duration{0: time.Hour + time.Minute, 24 * time.Hour: 24 * time.Hour} {
		h := newHall(t)
		h.Must(ask("q", "k", "", keep))
		h.Must(response(1, "a"))
		h.pass(time.Minute)
		h.pass(lasts - time.Minute - 1)
		if got := h.outcome(1); got != "answered[2] until 60000001000" || h.rows(rows.KindUsed) != 1 {
			t.Errorf("kept %v, just before the end: %q, %d keys", keep, got, h.rows(rows.KindUsed))
		}
		h.pass(1)
		if got := h.outcome(1); got != "none" || h.rows(rows.KindUsed) != 0 || h.timers() != 0 {
			t.Errorf("kept %v, at the end: %q, %d keys, %d timers", keep, got, h.rows(rows.KindUsed), h.timers())
		}
	}
}

func TestKeysAreLimited(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	machine.LimitIdempotencyKeys(h.witness.Machine, 2)
	h.Do(onceOf("a", ""), add("a"))
	h.Must(ask("b", "b", "", 0))
	for name, r := range map[string]*edriv1.CommitResult{"commit": h.Do(onceOf("c", ""), add("c")), "request": h.Do(ask("c", "c", "", 0))} {
		if got := code(r); got != "quota_exceeded" {
			t.Errorf("%s with a third key: %q", name, got)
		}
	}
	if got := code(h.Do(onceOf("a", ""), add("c"))); got != "exists by 1" {
		t.Errorf("a repeat: %q", got)
	}
	h.pass(time.Hour)
	if got := code(h.Do(onceOf("c", ""), add("c"))); got != "" {
		t.Errorf("once a key is over: %q", got)
	}
}

// Whatever is sent in whichever order, a key has one effect while it is known.
func TestKeysDoAsTheModelSays(t *testing.T) {
	t.Parallel()
	type use struct {
		digest string
		at     uint64
		until  int64
	}
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp("", "edri-router-")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = os.RemoveAll(dir) }()
		h := openHall(t, dir)
		defer func() { _ = h.Core.Close() }()
		uses, last := map[string]use{}, uint64(0)
		for i := range rapid.IntRange(1, 40).Draw(t, "steps") {
			if rapid.IntRange(0, 5).Draw(t, "step") == 0 {
				h.pass(time.Duration(rapid.IntRange(1, 3).Draw(t, "half hours")) * 30 * time.Minute)
				continue
			}
			key, digest := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "key"), rapid.SampledFrom([]string{"x", "x", "y"}).Draw(t, "digest")
			fails := rapid.IntRange(0, 3).Draw(t, "fails") == 0
			list := []*edriv1.Op{onceOf(key, digest), add(fmt.Sprint(i))}
			if fails {
				list = append(list, ack("none", 1, 1))
			}
			got, want := code(h.Do(list...)), ""
			switch u := uses[key]; {
			case u.until > h.now && u.digest == digest:
				want = fmt.Sprint("exists by ", u.at)
			case u.until > h.now:
				want = fmt.Sprint("id_conflict by ", u.at)
			case fails:
				want = "check_failed"
			default:
				last++
				uses[key] = use{digest, last, h.now + int64(time.Hour)}
			}
			if got != want {
				t.Fatalf("key %s, digest %s: %q, want %q", key, digest, got, want)
			}
		}
	})
}
