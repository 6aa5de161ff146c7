package workflows

import (
	"iter"
	"math/bits"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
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

// Reasons returns the explanations that a person should read before accepting the kinds in r. It gives up to three
// for each kind and none twice, and says so if the list has more.
func (r Risks) Reasons(risks []Risk) (reasons []string) {
	const most = 3
	hasMore := false
	for kind := range r.Kinds() {
		alike, _ := (^kind).Left(risks)
		limit := len(reasons) + most
		for _, risk := range alike {
			switch {
			case slices.Contains(reasons, risk.Why):
			case len(reasons) < limit:
				reasons = append(reasons, risk.Why)
			default:
				hasMore = true
			}
		}
	}
	if hasMore {
		reasons = append(reasons, "there are more risks, which the command line lists with --dry-run")
	}
	return reasons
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
