package simulator

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"time"
)

// rule names a way to break an invariant. Its number is the invariant's in doc.go.
type rule string

const (
	sharedID      rule = "1: one id for two labels"
	bookedTwice   rule = "2: booked twice"
	refundedTwice rule = "2: refunded twice"
	begunTwice    rule = "2: begun twice"
	notBooked     rule = "3: completed without a booking"
	notPaid       rule = "3: completed despite a refund"
	undoneByChild rule = "3: completed despite a refund in a child"
	refundOwed    rule = "3: ended without a refund"
	cutShort      rule = "3: completed without its child"
	uncanceled    rule = "4: canceled work revived"
	undismissed   rule = "4: dismissed work revived"
	updatedTwice  rule = "4: update executed twice"
	twoAnswers    rule = "4: update with two answers"
	notListed     rule = "5: failure not listed"
	notCounted    rule = "5: forgotten failure not counted"
	stuck         rule = "5: run never ends"
	noReplay      rule = "6: history does not replay"
	notRetried    rule = "7: plain retry refused"
	endsOtherwise rule = "7: retried run ends unlike a slow one"
	mailLost      rule = "8: signal lost"
	mailTwice     rule = "8: signal delivered twice"
	wrongApproval rule = "8: paid on another approval"
	pastChanged   rule = "9: new version for a place that the run has passed"
	notForecast   rule = "9: paused although the check has passed"
	notMended     rule = "9: still paused after the right repair"
)

type breach struct {
	rule    rule
	work    *part
	details string
}

func (b breach) String() string {
	return fmt.Sprintf("invariant %s: %s: %s", b.rule, b.work.label, b.details)
}

// excuse allows later breaches of some rules, for some parts.
type excuse struct {
	why   string
	parts []*part
	rules []rule
	left  int // how many more breaches it covers
}

// report collects what happens in a scenario.
type report struct {
	began time.Time

	mu       sync.Mutex
	lines    []string
	excuses  []excuse
	breaches []breach // without an excuse
	excused  []breach
	done     []verb // the acts that edri has executed
}

func (r *report) log(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.logLocked(fmt.Sprintf(format, args...))
}

func (r *report) logLocked(line string) {
	r.lines = append(r.lines, fmt.Sprintf("%9v %s", time.Since(r.began), line))
}

func (r *report) excuse(why string, parts []*part, rules ...rule) {
	r.allow(why, math.MaxInt, parts, rules...)
}

// allow adds an excuse for a limited number of breaches.
func (r *report) allow(why string, times int, parts []*part, rules ...rule) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(parts) > 0 {
		r.excuses = append(r.excuses, excuse{why, parts, rules, times})
	}
}

func (r *report) breach(broken rule, work *part, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	b := breach{broken, work, fmt.Sprintf(format, args...)}
	for i, e := range r.excuses {
		if e.left > 0 && slices.Contains(e.rules, broken) && slices.Contains(e.parts, work) {
			r.excuses[i].left--
			r.excused = append(r.excused, b)
			r.logLocked(fmt.Sprintf("  excused by %s: %v", e.why, b))
			return
		}
	}
	r.breaches = append(r.breaches, b)
	r.logLocked(fmt.Sprint("  BREACH of ", b))
}

func (r *report) breaks(broken rule) bool {
	return len(r.breaches) > 0 && r.breaches[0].rule == broken
}
