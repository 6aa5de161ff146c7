package run

import (
	"fmt"
	"iter"
	"math/bits"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
)

// Risks is a set of the kinds of harm that a retry or a reset could do.
type Risks uint8

// These are the kinds of harm that a retry or a reset of a run could do.
const (
	// RiskRepeat says that work may be done twice: either work that has begun gets another effect id, or an
	// at-most-once step runs again.
	RiskRepeat Risks = 1 << iota
	// RiskUndone says that the retry or reset treats work as done, although the run may have undone it
	// after a failure or a cancel. It also says that a run that stays canceled forgets work that it has yet to undo.
	RiskUndone
	// RiskDecided says that the retry or reset overrules an earlier decision: a dismissal, a cancel, a step
	// result that a person has set, or the answer to an update. It also says that a wait or a child starts again
	// without an event or a signal that it had received.
	RiskDecided
	// RiskReplaced says that a parent or a later run may already have done the work that the retry or reset would do.
	RiskReplaced
	// RiskUnknown says that edri cannot judge a part of the history.
	RiskUnknown

	// AllRisks has all kinds.
	AllRisks Risks = 1<<iota - 1
)

var riskNames = [...]string{"repeat", "undone", "decided", "replaced", "unknown"}

// Risk is one harm that a retry or a reset could do.
type Risk struct {
	Kind Risks  `json:"kind"`
	Run  string `json:"run"` // the id of the run whose work is at risk, which may be a child
	Why  string `json:"why"` // a human-readable explanation
	// Fact is one of the Fact constants, or empty.
	Fact string `json:"fact,omitempty"`
}

// These values of Risk.Fact name the risks that a program may want to tell apart.
const (
	FactCanceled   = "canceled"    // the run was canceled
	FactTerminated = "terminated"  // the run was terminated
	FactStartsOver = "starts_over" // the retry runs the workflow again from its beginning
)

// RepairPause says why a run would be paused right after a retry or a reset.
type RepairPause struct {
	Run      string `json:"run"` // the run's id; the run may be a child
	Workflow string `json:"workflow"`
	Why      string `json:"why"`
	// SameWork and OtherWork are the two possible answers about the changed calls, as the values of the flags of
	// `edri workflow answer`. A list is empty if that answer is not possible.
	SameWork  []string `json:"same_work,omitempty"`
	OtherWork []string `json:"other_work,omitempty"`
}

// Advice returns a sentence that says how to avoid the pause. It names each possible answer, and has no full stop.
func (p RepairPause) Advice() string {
	var choices []string
	if len(p.SameWork) > 0 {
		choices = append(choices, "`"+shell.Edri("workflow answer", p.Workflow).Flag("same-work", p.SameWork...).String()+"` if it is the same work")
	}
	if len(p.OtherWork) > 0 {
		choices = append(choices, "`"+shell.Edri("workflow answer", p.Workflow).Flag("other-work", p.OtherWork...).String()+"` if the new code does other work")
	}
	if len(choices) == 0 {
		return "Deploy code that fits the history"
	}
	return "Run " + strings.Join(choices, ", or ")
}

// ParseRisks returns the kinds of risks with these names.
func ParseRisks(names ...string) (set Risks, _ error) {
	for _, name := range names {
		i := slices.Index(riskNames[:], name)
		if i < 0 {
			return 0, event.Errorf(event.CodeInvalid, "accept: %+q is no risk; the risks are %s", name, strings.Join(riskNames[:], ", "))
		}
		set |= 1 << i
	}
	return set, nil
}

// Kinds yields each kind in the set.
func (r Risks) Kinds() iter.Seq[Risks] {
	return func(yield func(Risks) bool) {
		for kind := RiskRepeat; kind&AllRisks != 0; kind <<= 1 {
			if r&kind != 0 && !yield(kind) {
				return
			}
		}
	}
}

// Names returns the names of the kinds.
func (r Risks) Names() (names []string) {
	for kind := range r.Kinds() {
		names = append(names, riskNames[bits.TrailingZeros8(uint8(kind))])
	}
	return names
}

// String joins the names with commas.
func (r Risks) String() string { return strings.Join(r.Names(), ",") }

// MarshalText implements encoding.TextMarshaler.
func (r Risks) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Risks) UnmarshalText(text []byte) (err error) {
	*r, err = ParseRisks(strings.FieldsFunc(string(text), func(c rune) bool { return c == ',' })...)
	return err
}

// Left returns the risks in the list that are not accepted, and the set of their kinds. The receiver is the set of
// accepted kinds.
func (r Risks) Left(risks []Risk) (left []Risk, kinds Risks) {
	for _, risk := range risks {
		if r&risk.Kind == 0 {
			left, kinds = append(left, risk), kinds|risk.Kind
		}
	}
	return left, kinds
}

// Reasons returns the explanations that a person should read before accepting the kinds in r. Risks that differ only in
// their run share one explanation. It gives up to 20 explanations for each kind, and counts the rest.
func (r Risks) Reasons(risks []Risk) (reasons []string) {
	const most = 20
	for kind := range r.Kinds() {
		alike, _ := (^kind).Left(risks)
		lines := slices.DeleteFunc(groupReasons(alike), func(line string) bool { return slices.Contains(reasons, line) })
		if more := len(lines) - most; more > 0 {
			lines = append(lines[:most], fmt.Sprintf("and %d more of the risk %s, which --dry-run lists", more, kind))
		}
		reasons = append(reasons, lines...)
	}
	return reasons
}

// groupReasons returns one explanation for each group of risks that differ only in their run.
func groupReasons(risks []Risk) (lines []string) {
	var patterns []string
	groups := map[string][]string{}
	for _, risk := range risks {
		pattern := strings.ReplaceAll(risk.Why, " "+risk.Run+" ", " \x00 ")
		if groups[pattern] == nil {
			patterns = append(patterns, pattern)
		}
		if !slices.Contains(groups[pattern], risk.Why) {
			groups[pattern] = append(groups[pattern], risk.Why)
		}
	}
	for _, pattern := range patterns {
		line := groups[pattern][0]
		if others := len(groups[pattern]) - 1; others > 0 {
			line += " (and likewise " + plural.Count(others, "other run") + ")"
		}
		lines = append(lines, line)
	}
	return lines
}

// Check returns the error check_failed if the list has a risk whose kind is not in r, the set of accepted kinds.
func (r Risks) Check(risks []Risk) error {
	left, kinds := r.Left(risks)
	if kinds == 0 {
		return nil
	}
	return event.Errorf(event.CodeCheckFailed, "%s. If that is right, add --accept %s", strings.Join(kinds.Reasons(left), "; "), kinds)
}

// SkippedRuns are the runs that a bulk repair (a retry of many failed runs) has skipped for one kind of risk.
type SkippedRuns struct {
	Runs uint64 `json:"runs"`
	// ID and Number identify the first skipped run. ID is empty if that run has been deleted.
	ID     string `json:"id,omitempty"`
	Number uint64 `json:"number,string"`
}

// Skipped counts the runs that a bulk repair (a retry of many failed runs) has skipped, by risk. A run may
// count for several kinds.
type Skipped struct {
	Repeat   SkippedRuns `json:"repeat,omitzero"`
	Undone   SkippedRuns `json:"undone,omitzero"`
	Decided  SkippedRuns `json:"decided,omitzero"`
	Replaced SkippedRuns `json:"replaced,omitzero"`
	Unknown  SkippedRuns `json:"unknown,omitzero"`
}

// Of returns the runs that were skipped for one kind of risk.
func (s *Skipped) Of(kind Risks) *SkippedRuns {
	return [...]*SkippedRuns{&s.Repeat, &s.Undone, &s.Decided, &s.Replaced, &s.Unknown}[bits.TrailingZeros8(uint8(kind))]
}

// Risks returns the kinds of risks for which a run was skipped.
func (s *Skipped) Risks() (set Risks) {
	for kind := range AllRisks.Kinds() {
		if s.Of(kind).Runs > 0 {
			set |= kind
		}
	}
	return set
}
