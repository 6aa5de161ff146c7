package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// rules returns the rules as they are shown, such as "log/ 1h0m0s 7".
func (h *harness) rules() (list []string) {
	h.Helper()
	v := h.core.View()
	defer v.Close()
	rules, err := v.Rules()
	if err != nil {
		h.Fatal(err)
	}
	for _, r := range rules {
		list = append(list, fmt.Sprint(r.StreamPrefix, r.TypePrefix, " ", r.Age, " ", r.Through))
	}
	return list
}

// left returns the positions that can be read.
func (h *harness) left() (list []event.Position) {
	h.Helper()
	v := h.core.View()
	defer v.Close()
	r := v.Journal().Read(log.Query{})
	for r.Next() {
		list = append(list, r.Record().Position)
	}
	if err := r.Err(); err != nil {
		h.Fatal(err)
	}
	return list
}

// ruled executes a commit of the cluster's own and returns its error's code.
func (h *harness) ruled(commit []byte) string {
	h.Helper()
	return h.decode(h.raw(commit)[0].Result).GetError().GetCode()
}

func TestARuleEndsItsEventsAndNoOthers(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for i, stream := range []string{"log/1", "order/1", "log/2", "order/1", "log/1", "log/1"} {
		h.apply(alone(add(stream, fmt.Sprint(i))))
	}
	run := core.Rule{StreamPrefix: "log/", Age: time.Hour}
	pass := func(age time.Duration, through event.Position) {
		h.Helper()
		r := run
		r.Age, r.Through = age, through
		if code := h.ruled(core.PassRulesCommit([]core.Rule{r}, 0)); code != "" {
			h.Errorf("pass: %s", code)
		}
	}
	expect := func(rules string, left ...event.Position) {
		h.Helper()
		if got := fmt.Sprint(h.rules()); got != rules {
			h.Errorf("the rules are %s, want %s", got, rules)
		}
		if got := h.left(); !slices.Equal(got, left) {
			h.Errorf("positions %v are left, want %v", got, left)
		}
	}
	pass(time.Hour, 4) // there is none
	expect("[]", 1, 2, 3, 4, 5, 6)
	h.ruled(core.SetRuleCommit(run, 0))
	pass(time.Minute, 4) // of before a change
	expect("[log/ 1h0m0s 0]", 1, 2, 3, 4, 5, 6)
	pass(time.Hour, 4)
	pass(time.Hour, 2) // never back
	expect("[log/ 1h0m0s 4]", 2, 4, 5, 6)
	h.reopen(true)
	expect("[log/ 1h0m0s 4]", 2, 4, 5, 6)
	pass(time.Hour, 100)
	expect("[log/ 1h0m0s 6]", 2, 4)
	// What a rule has ended stays gone without it.
	run.Age = 0
	h.ruled(core.SetRuleCommit(run, 0))
	h.apply(alone(add("log/1", "new")))
	pass(0, 7)
	expect("[log/ 0s 6]", 2, 4, 7)
	h.reopen(false)
	expect("[log/ 0s 6]", 2, 4, 7)
	h.ruled(core.RetainCommit(6, 0))
	expect("[log/ 0s 6]", 7)
	h.ruled(core.RetainCommit(7, 0))
	expect("[]", 7)
}

func TestRulesHaveAPrefixAndABound(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.apply(alone(add("s", "1")))
	set := func(r core.Rule, want string) {
		h.Helper()
		if got := h.ruled(core.SetRuleCommit(r, 0)); got != want {
			h.Errorf("%+v: got %q, want %q", r, got, want)
		}
	}
	set(core.Rule{Age: 1}, "invalid")
	set(core.Rule{TypePrefix: "none"}, "")
	for i := range 100 {
		set(core.Rule{StreamPrefix: fmt.Sprint(i), TypePrefix: "t", Age: 1}, "")
	}
	set(core.Rule{StreamPrefix: "1", Age: 1}, "quota_exceeded")
	set(core.Rule{StreamPrefix: "1", TypePrefix: "t", Age: 2}, "")
	set(core.Rule{StreamPrefix: "1", TypePrefix: "t"}, "")
	set(core.Rule{StreamPrefix: "1", Age: 1}, "")
	if n := len(h.rules()); n != 100 {
		t.Errorf("there are %d rules", n)
	}
}

// carefree is a keeper that can go on without events that a rule has ended, and holds rules
// back for a minute.
func carefree() core.StateMachine {
	s := keeperMachine("carefree", 30)
	s.Holds = func(_ *core.View, p core.Pin) (time.Duration, uint64, error) {
		if string(p.Name) == "always" {
			return 0, 0, nil
		}
		return time.Minute, 0, nil
	}
	return s
}

func keeperMachine(name string, number uint32) core.StateMachine {
	decode := func(b []byte) ([]byte, error) { return b, nil }
	check := func([]byte) error { return nil }
	row := func(n, op uint32) core.Row {
		return core.Op(n, fmt.Sprint("keep_", n), decode, check, func(tx *core.Tx, b []byte) ([]byte, error) {
			return keeper{}.Apply(tx, op, b)
		})
	}
	return core.StateMachine{Name: name, Ops: []core.Row{row(number, 20), row(number+2, 22)}}
}

func TestRulesWaitForPins(t *testing.T) {
	t.Parallel()
	h := newHarnessOf(t, keeperMachine("keeper", 20), carefree())
	h.ruled(core.SetRuleCommit(core.Rule{StreamPrefix: "log/", Age: time.Second}, 0))
	h.ruled(core.SetRuleCommit(core.Rule{StreamPrefix: "slow/", Age: time.Hour}, 0))
	for i := range 8 {
		h.apply(alone(add("log/1", fmt.Sprint(i))))
	}
	now := h.core.Meta().Stamp
	due := func(after time.Duration) (through event.Position) {
		h.Helper()
		v := h.core.View()
		defer v.Close()
		rules, err := v.DueRules(now+int64(after), func(r *core.Rule) bool { return r.StreamPrefix == "log/" })
		if err != nil {
			h.Fatal(err)
		}
		if len(rules) > 0 {
			through = rules[0].Through
		}
		return through
	}
	pin := func(op protowire.Number, what string) {
		h.Helper()
		if r := h.apply(alone(register(op, what)))[0]; r.Error != nil {
			h.Fatalf("pin %s: %v", what, r.Error)
		}
	}
	if got := due(0); got != 0 {
		t.Errorf("young events are due up to %d", got)
	}
	if got := due(2 * time.Second); got != 8 {
		t.Errorf("without a pin: due up to %d", got)
	}
	pin(30, "3a") // a delivery's, so to say
	pin(20, "6b") // a run's
	if got := due(2 * time.Second); got != 2 {
		t.Errorf("with a young pin: due up to %d", got)
	}
	if got := due(2 * time.Minute); got != 5 {
		t.Errorf("with an old pin: due up to %d", got)
	}
	pin(30, "4always")
	if got := due(2 * time.Minute); got != 3 {
		t.Errorf("with a pin that always holds: due up to %d", got)
	}
	// Whatever a leader says, what a run needs stays.
	h.ruled(core.PassRulesCommit([]core.Rule{{StreamPrefix: "log/", Age: time.Second, Through: 1<<64 - 1}}, 0))
	if got := h.left(); !slices.Equal(got, []event.Position{6, 7, 8}) {
		t.Errorf("positions %v are left", got)
	}
	if got := due(time.Hour); got != 0 {
		t.Errorf("in the end: due up to %d", got)
	}
	pin(22, "6b")
	pin(32, "4always")
	if got := due(time.Hour / 2); got != 8 {
		t.Errorf("without the run: due up to %d", got)
	}
}

// What was ended by a rule is a duplicate as long as the window knows it, as after retention.
func TestEventsThatARuleHasEndedStayDuplicates(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.rise()
	h.apply(alone(add("log/1", "1")))
	rule := core.Rule{TypePrefix: "t", Age: 1, Through: 1}
	h.ruled(core.SetRuleCommit(rule, 0))
	h.ruled(core.PassRulesCommit([]core.Rule{rule}, 0))
	if got := h.left(); len(got) != 0 {
		t.Fatalf("positions %v are left", got)
	}
	if got := brief(h.apply(alone(add("log/1", "1")))[0]); got != "1: dup 1" {
		t.Errorf("got %q", got)
	}
	if got := brief(h.apply(alone(at(0, add("log/1", "2"))))[0]); got != "error revision_conflict log/1 expected 0 actual 1" {
		t.Errorf("got %q", got)
	}
}

func TestStreamsOfRunsGoWithTheirEventsByARule(t *testing.T) {
	t.Parallel()
	h := newHarness(t, registers{}, echo{})
	h.rise()
	appendTo := func(stream, id string) {
		h.Helper()
		if got := h.one(alone(register(30, stream+":"+id+":x"))); got.Error != nil {
			h.Fatalf("append to %s: %v", stream, got.Error)
		}
	}
	for i, stream := range []string{"run/a", "order/1", "run/b", "run/c", "run/a"} {
		appendTo(stream, fmt.Sprint(i))
	}
	rule := core.Rule{StreamPrefix: "run/", Age: 1, Through: 4}
	h.ruled(core.SetRuleCommit(rule, 0))
	h.ruled(core.PassRulesCommit([]core.Rule{rule}, 0))
	h.ruled(core.PurgeCommit("run/a", 3, 5, 0)) // keeps its row
	if old := h.oldRunStreams(2); !slices.Equal(old, []string{"run/b", "run/c"}) {
		t.Errorf("streams without events: %q", old)
	}
	h.ruled(core.DropStreamsCommit([]string{"order/1", "run/a", "run/b"}, 0))
	if got := h.streams(); !slices.Equal(got, []string{"order/1", "run/a", "run/c"}) {
		t.Errorf("left are %q", got)
	}
	appendTo("run/b", "new")
	if got := h.left(); !slices.Equal(got, []event.Position{2, 6}) {
		t.Errorf("positions %v are left", got)
	}
}
