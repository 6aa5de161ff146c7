package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// ruled makes a leader without any retention but a rule, which ends events of a type after a
// second.
func ruled(h *hall) *desk {
	h.Helper()
	k := lead(h)
	h.Apply(core.SettingCommit(core.SettingRetentionAge, 0, 0))
	h.Apply(core.SetRuleCommit(core.Rule{TypePrefix: "log", Age: time.Second}, 0))
	return k
}

// passRules applies the rule, as far as it may go, and returns how far that is.
func (k *desk) passRules() (through event.Position) {
	k.Helper()
	v := k.Core.View()
	defer v.Close()
	due, err := v.DueRules(k.now, func(*core.Rule) bool { return true })
	if err != nil {
		k.Fatalf("due rules: %v", err)
	}
	for _, r := range due {
		through = r.Through
	}
	plan, err := v.PlanRules(due)
	if err != nil {
		k.Fatalf("plan rules: %v", err)
	}
	k.Apply(plan.Commit(0))
	k.Apply(plan.Commit(0)) // a leader may propose a step again
	return through
}

func (h *hall) publishTypes(types ...string) {
	h.Helper()
	for i, typ := range types {
		op := add(fmt.Sprint(h.Index, ".", i))
		op.GetAppend().Event.Type = typ
		h.Must(op)
	}
}

// A subscription holds a rule back for as long as it may hold retention back. Then it loses the
// events of the rule, and no others.
func TestARuleWaitsForASubscriptionAndSparesItsOtherEvents(t *testing.T) {
	t.Parallel()
	h := newTellingHall(t)
	h.publishTypes("order", "log", "order", "log")
	h.subscribe("s", holding())
	h.Must(pauseOf("s", true, ""))
	k := ruled(h)
	k.wait(holdFor / 2)
	if through := k.passRules(); through != 1 { // up to the first event of the rule
		t.Fatalf("the rule went to %d", through)
	}
	k.wait(holdFor / 2)
	if through := k.passRules(); through != 4 || k.Core.Meta().Mark.Last != 5 {
		t.Fatalf("the rule went to %d of %d", through, k.Core.Meta().Mark.Last)
	}
	h.wantNotices(`"from":"2" "to":"4" "events":2 "by":"rule" "typePrefix":"log"`)
	h.Must(pauseOf("s", false, ""))
	m := k.join("s", 10)
	k.settle()
	if got := m.taken(); got != "1 3" {
		t.Errorf("delivered %q", got)
	}
	if first := k.retain(4); first != 1 {
		t.Errorf("retention goes on from %d, and the subscription needs 1", first)
	}
}

// A dead letter holds a rule back no longer either.
func TestARuleWaitsForDeadLetters(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.publishTypes("order", "log", "log")
	g := h.subscribe("s", holding())
	h.advance(g, 0, 3, 1, 2, 3)
	h.Must(park("s", g, 1, "no"))
	h.Must(park("s", g, 2, "no"))
	h.Must(ack("s", g, 3))
	k := ruled(h)
	k.wait(holdFor / 2)
	if through := k.passRules(); through != 1 { // up to the first event of the rule
		t.Fatalf("the rule went to %d", through)
	}
	k.wait(holdFor / 2)
	if through := k.passRules(); through < 3 {
		t.Fatalf("the rule went to %d", through)
	}
	m := k.join("s", 10)
	if n := h.Must(redriveOf("s")).GetRedriven().GetCount(); n != 2 {
		t.Fatalf("%d redriven", n)
	}
	k.settle()
	if got := m.taken(); got != "1" {
		t.Errorf("delivered %q", got)
	}
}
