package leader

import (
	"slices"
	"time"

	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Retain applies the retention settings: the leader computes the first position to keep, and proposes it. The commit
// carries the position, so that no node decides by its own clock or files.
func (l *Leader) Retain() {
	if !l.Leads() || l.Core.Load().Paused() {
		return
	}
	view := l.Core.View()
	first, err := view.FirstRetained(l.health.Now())
	var plan core.Plan
	if err == nil && first > view.Mark.First {
		plan, err = view.PlanRetain(first)
	}
	view.Close()
	switch {
	case event.CodeOf(err) == event.CodeCompacted:
		return // a segment was deleted during the read; retry at the next tick
	case err != nil:
		l.Fail(err)
		return
	case first <= view.Mark.First:
		return
	}
	l.writes.SubmitInternal(plan.Commit, shared.LogRefusal(l.Logger, "retain"))
}

const (
	// A retention rule sets a maximum age for some events. The leader evaluates the rule ruleSteps times within that
	// age, and at least once every ruleStep. The rule is not evaluated at every tick, because each evaluation may cost
	// a commit.
	ruleSteps = 20
	ruleStep  = time.Minute
)

// ruleCheckTimes has the time at which each retention rule was last evaluated. If a rule's maximum age changes, it
// counts as a new rule and is evaluated at once.
type ruleCheckTimes map[core.Rule]int64

// ApplyRetentionRules applies the retention rules, which set a separate maximum age for some streams or event types.
// For each rule, the leader proposes the position up to which the matching events have expired.
func (l *Leader) ApplyRetentionRules() {
	if !l.Leads() || l.Core.Load().Paused() {
		return
	}
	view, now := l.Core.View(), l.health.Now()
	defer view.Close()
	looks, before := ruleCheckTimes{}, map[core.Rule]event.Position{}
	due, err := view.DueRules(now, func(r *core.Rule) bool {
		rule := *r
		rule.Through = 0
		last, known := l.looks[rule]
		look := !known || now-last >= int64(min(rule.Age/ruleSteps, ruleStep))
		if look {
			last = now
		}
		looks[rule], before[rule] = last, r.Through
		return look
	})
	var plan core.Plan
	wanted := slices.Clone(due)
	if err == nil {
		plan, err = view.PlanRules(due)
	}
	switch {
	case event.CodeOf(err) == event.CodeCompacted:
		return // a segment was deleted during the read; retry at the next tick
	case err != nil:
		l.Fail(err)
		return
	}
	for i, rule := range due {
		through := rule.Through
		rule.Through = 0
		if through-before[rule] >= core.MaxNeedsLooked || through < wanted[i].Through {
			delete(looks, rule) // the step or the search for events that readers need may have hit its limit; resume next tick
		}
	}
	l.looks = looks
	if len(due) > 0 {
		for _, loss := range plan.Losses {
			l.Logger.Warn("a rule of retention deletes events that a reader has held for as long as it may",
				"kind", loss.Kind, "name", loss.Name, "events", loss.Events, "from", uint64(loss.From), "to", uint64(loss.To))
		}
		l.writes.SubmitInternal(plan.Commit, shared.LogRefusal(l.Logger, "pass rules of retention"))
	}
}
