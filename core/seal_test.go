package core_test

import (
	"bytes"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// ban is a toy state machine: each of its operations takes rights away, and 17 fails then.
type ban struct{}

func (ban) Name() string               { return "ban" }
func (ban) Ops() (first, last uint32)  { return 16, 17 }
func (ban) Check(uint32, []byte) error { return nil }
func (ban) Apply(tx *core.Tx, op uint32, _ []byte) ([]byte, error) {
	tx.Forbid(core.Rights)
	if op == 17 {
		return nil, event.Errorf(event.CodeExists, "told to fail")
	}
	return nil, nil
}

// sealAs checks and seals a commit.
func (h *harness) sealAs(s core.Seal, c *edriv1.Commit) []byte {
	h.Helper()
	b, err := proto.Marshal(c)
	if err != nil {
		h.Fatal(err)
	}
	info, err := h.cfg.Machines.CheckCommit(b, event.DefaultLimits())
	if err != nil {
		h.Fatalf("check commit: %v", err)
	}
	return s.Append(nil, b, info)
}

// as applies a commit with a seal and returns its result in brief.
func (h *harness) as(s core.Seal, c *edriv1.Commit) (result string, outdated bool) {
	h.Helper()
	o := h.raw(h.sealAs(s, c))[0]
	return brief(h.decode(o.Result)), o.Outdated
}

func TestWhatWasCheckedBeforeRightsWereTakenAwayIsNotExecuted(t *testing.T) {
	t.Parallel()
	h := newHarness(t, ban{})
	h.raw(core.FeatureCommit(core.FeatureLevel, 0))
	want := func(s core.Seal, c *edriv1.Commit, want string, wantOutdated bool) {
		t.Helper()
		if got, outdated := h.as(s, c); got != want || outdated != wantOutdated {
			t.Errorf("got %q, outdated %v, want %q, %v", got, outdated, want, wantOutdated)
		}
	}
	session := h.openSession()
	want(core.Seal{}, in(session, 1, add("a", "1")), "1: 1@1", false)
	h.raw(core.InternalCommit(16, nil, 0))
	if got := h.core.Meta().Editions; got != (core.Editions{1}) {
		t.Errorf("editions are %v, want 1", got)
	}
	newer := core.Seal{Editions: core.Editions{1}}
	want(core.Seal{}, alone(add("a", "2")), "error unavailable", true)
	want(core.Seal{}, in(session, 2, add("a", "2")), "error unavailable", true)
	// A repeat gets its first answer, and a commit that came too early the usual one.
	want(core.Seal{}, in(session, 1, add("a", "1")), "1: 1@1", false)
	want(core.Seal{}, in(session, 3, add("a", "3")), "error unavailable", false)
	// Nothing was consumed.
	want(newer, in(session, 2, add("a", "2")), "2: 2@2", false)
	want(newer, alone(add("a", "4")), "3: 3@3", false)
	// Nodes do not check the cluster's own commits.
	if o := h.raw(core.InternalCommit(16, nil, 0))[0]; o.Outdated || h.core.Meta().Editions != (core.Editions{2}) {
		t.Errorf("a commit of the cluster's own is outdated: %v, editions are %v", o.Outdated, h.core.Meta().Editions)
	}
	want(newer, alone(add("a", "5")), "error unavailable", true)
	for _, flush := range []bool{true, false} {
		h.reopen(flush)
		want(newer, alone(add("a", "5")), "error unavailable", true)
	}
}

func TestAFailedOperationTakesNoRightsAway(t *testing.T) {
	t.Parallel()
	h := newHarness(t, ban{})
	h.raw(core.FeatureCommit(core.FeatureLevel, 0))
	h.raw(core.InternalCommit(17, nil, 0))
	h.one(alone(register(16, ""), register(17, "")))
	h.one(each(alone(add("a", "1"), register(17, ""))))
	if got := h.core.Meta().Editions; got != (core.Editions{}) {
		t.Errorf("editions are %v", got)
	}
	h.reopen(true)
	if got := h.core.Meta().Editions; got != (core.Editions{}) {
		t.Errorf("editions are %v after a start", got)
	}
}

// A stranger neither uses up sequences nor makes the session forget results.
func TestSessionServesWhoOpenedIt(t *testing.T) {
	t.Parallel()
	h := newHarness(t, ban{})
	h.raw(core.FeatureCommit(core.FeatureLevel, 0))
	ann, bob := core.Seal{Principal: "token/ann"}, core.Seal{Principal: "token/bob"}
	open := alone(&edriv1.Op{Op: &edriv1.Op_OpenSession{OpenSession: &edriv1.OpenSession{}}})
	opened := h.decode(h.raw(h.sealAs(ann, open))[0].Result)
	session := opened.Results[0].GetSessionOpened().GetSession()
	want := func(s core.Seal, c *edriv1.Commit, want string) {
		t.Helper()
		if got, _ := h.as(s, c); got != want {
			t.Errorf("%q got %q, want %q", s.Principal, got, want)
		}
	}
	want(ann, in(session, 1, add("a", "1")), "1: 1@1")
	for _, flush := range []bool{true, false} {
		for _, s := range []core.Seal{bob, {}} {
			stolen := in(session, 2, add("a", "9"))
			stolen.AckedThrough = 1
			want(s, stolen, "error session_expired")
			want(s, in(session, 2, &edriv1.Op{Op: &edriv1.Op_CloseSession{CloseSession: &edriv1.CloseSession{}}}), "error session_expired")
		}
		h.reopen(flush)
	}
	want(ann, in(session, 1, add("a", "1")), "1: 1@1")
	want(ann, in(session, 2, add("a", "2")), "2: 2@2")

	anonymous := h.openSession()
	want(bob, in(anonymous, 1, add("b", "3")), "3: 3@1")
	want(core.Seal{}, in(anonymous, 2, add("b", "4")), "4: 4@2")

	producer := h.openProducer("import").Session
	want(bob, in(producer, 1, add("c", "5")), "5: 5@1")
	want(ann, in(producer, 2, add("c", "6")), "6: 6@2")
	ann.Unseen = true
	if got, outdated := h.as(ann, in(producer, 3, add("c", "7"))); got != "error unavailable" || !outdated {
		t.Errorf("a node that did not know the producer had %q, outdated %v", got, outdated)
	}
	want(ann, in(session, 3, add("a", "7")), "7: 7@3")
}

// Old entries have no editions.
func TestEditionsAreNotAskedForBelowTheirLevel(t *testing.T) {
	t.Parallel()
	h := newHarness(t, ban{})
	h.raw(core.InternalCommit(16, nil, 0))
	if got, outdated := h.as(core.Seal{}, alone(add("a", "1"))); got != "1: 1@1" || outdated {
		t.Errorf("got %q, outdated %v", got, outdated)
	}
	h.raw(core.FeatureCommit(core.FeatureLevel, 0))
	if got, outdated := h.as(core.Seal{}, alone(add("a", "2"))); got != "error unavailable" || !outdated {
		t.Errorf("at the level that knows them got %q, outdated %v", got, outdated)
	}
}

func TestOnlyANodeWritesTheFieldsOfASeal(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	c := alone(add("a", "1"))
	full := core.Seal{Waiter: 7, Principal: "token/ann", Editions: core.Editions{300}, Unseen: true, Refused: []core.Refusal{{}}}
	var sealed edriv1.Commit
	if err := proto.Unmarshal(h.sealAs(full, c), &sealed); err != nil {
		t.Fatal(err)
	}
	if sealed.Waiter != 7 || sealed.Principal != "token/ann" || !bytes.Equal(sealed.Editions, []byte{0xac, 2, 0}) || !sealed.Unseen || len(sealed.Refused) == 0 {
		t.Errorf("got %v", &sealed)
	}
	for _, forged := range []*edriv1.Commit{{Principal: "local"}, {Editions: []byte{1}}, {Unseen: true}, {Refused: []byte{0}}} {
		b, err := proto.Marshal(forged)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := core.CheckCommit(b, event.DefaultLimits()); event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("a client's commit with %v got %v", forged, err)
		}
	}
}

// A commit may have a thousand refusals, and goes to all nodes with them.
func TestTheReasonOfARefusalIsBounded(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	c := alone(add("a", "1"))
	refused := core.Seal{Refused: []core.Refusal{core.Refuse(0, nil, event.Errorf(event.CodeInvalid, "%s", strings.Repeat("é", 1<<16)))}}
	if more := len(h.sealAs(refused, c)) - len(h.sealAs(core.Seal{}, c)); more < 500 || more > 600 {
		t.Errorf("a refusal takes %d bytes", more)
	}
}
