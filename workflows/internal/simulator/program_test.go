package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/workflows"
)

// kind says what a part of a program does.
type kind string

// Parts that call the bank.
const (
	charge    kind = "charge"    // a step that nothing undoes
	book      kind = "book"      // a step with a refund as its compensation
	lock      kind = "lock"      // a step that a deferred step undoes, after the inner parts
	wire      kind = "wire"      // a step that runs at most once
	unawaited kind = "unawaited" // a step whose result the code never reads
	request   kind = "request"
	update    kind = "update" // the handler of an update, which charges
	batch     kind = "batch"  // takes a batch of mails, which are signals, and gives them to a step
)

// Other parts without inner parts.
const (
	sleep    kind = "sleep"
	alarm    kind = "alarm"    // sleeps, and puts the time into the result
	await    kind = "await"    // waits for an event, with a timeout
	signal   kind = "signal"   // waits for a signal, with a timeout
	approval kind = "approval" // waits for its own event
	signOff  kind = "signOff"  // waits for its own signal
	restart  kind = "restart"  // continues as new with the rest of its flow
	note     kind = "note"     // sets an attribute
	fail     kind = "fail"
	decline  kind = "decline" // fails with an expected error
)

// Parts that arrange their inner parts.
const (
	series     kind = "series"
	timeout    kind = "timeout"
	catch      kind = "catch"      // tries one after the other, until one succeeds
	branch     kind = "branch"     // a series in a branch that the code never waits for
	all        kind = "all"        // branches, joined by workflows.All
	race       kind = "race"       // the same, but it fails if the first branch to end has failed
	joinEnd    kind = "joinEnd"    // branches; the first failure leaves the others behind
	joinWait   kind = "joinWait"   // branches; a failure waits for the others
	joinCancel kind = "joinCancel" // branches; a failure cancels the others, and waits for them
)

// Flows are the parts that have runs of their own.
const (
	order     kind = "order"
	child     kind = "child"
	detached  kind = "detached" // a child whose result the code never reads
	spawn     kind = "spawn"
	continued kind = "continued" // the last part of a flow, with which it continues as new
)

// fault is what happens to a step during the bank's outage.
type fault string

const (
	refused     fault = "refused"
	answerLost  fault = "answer lost"
	refundFails fault = "refund fails"
	slowAnswer  fault = "slow" // the answer comes when the outage ends
)

// reaction is what a step does when it is canceled.
type reaction string

const (
	stops   reaction = ""
	hurries reaction = "hurries"
	ignores reaction = "ignores"
)

// part is a node of a program.
type part struct {
	kind   kind
	label  string
	parts  []*part
	parent *part

	input    int
	takes    time.Duration
	fault    fault
	onCancel reaction
	pauses   bool // the step pauses its run after the last attempt

	hasOwnName bool // the step is named by its label, and not by its kind

	size int // of a batch

	edit    edit // what the release changes
	guarded bool // the edit is behind workflows.Version

	limit   time.Duration // the timeout of a flow's run
	onClose workflows.ClosePolicy
	adopts  bool   // the parent compensates the bookings of this child once it has completed
	runID   string // of an order
	reuse   workflows.ReusePolicy
}

func (p *part) is(kinds ...kind) bool { return slices.Contains(kinds, p.kind) }

func (p *part) isFlow() bool { return p.is(order, child, detached, spawn, continued) }

func (p *part) isStep() bool { return p.is(charge, book, lock, wire, unawaited, update) }

// flow returns the flow whose code executes p, or p if that is a flow.
func (p *part) flow() *part {
	for !p.isFlow() {
		p = p.parent
	}
	return p
}

func (p *part) order() *part {
	for !p.is(order) {
		p = p.parent
	}
	return p
}

// first returns the flow with which a chain of continued flows begins.
func (p *part) first() *part {
	for p.is(continued) {
		p = p.parent
	}
	return p
}

// round returns the flow that follows p after it has continued as new n times.
func (p *part) round(n int) *part {
	for range n {
		p = p.parts[len(p.parts)-1]
	}
	return p
}

func (p *part) within(outer *part) bool {
	return p != nil && (p == outer || p.parent.within(outer))
}

// outward returns p and the parts around it, up to its order.
func (p *part) outward() []*part {
	if p.is(order) {
		return []*part{p}
	}
	return append([]*part{p}, p.parent.outward()...)
}

// mayBeCanceled reports whether the code of p's run may cancel p, or give it up.
func (p *part) mayBeCanceled() bool {
	return p.parent.is(timeout, race, joinEnd, joinCancel) || !p.parent.isFlow() && p.parent.mayBeCanceled()
}

// walk returns p and all parts within it.
func (p *part) walk() []*part {
	list := []*part{p}
	for _, inner := range p.parts {
		list = append(list, inner.walk()...)
	}
	return list
}

// find returns the parts of some kinds within p.
func (p *part) find(kinds ...kind) []*part {
	return where(p.walk(), func(p *part) bool { return p.is(kinds...) })
}

// clone copies a tree, and sets its parents.
func (p *part) clone(parent *part) *part {
	c := *p
	c.parent, c.parts = parent, nil
	for _, inner := range p.parts {
		c.parts = append(c.parts, inner.clone(&c))
	}
	return &c
}

func (p *part) String() string {
	text := p.label + field("id", p.runID) + field("reuse", p.reuse) + field("input", p.input) + field("takes", p.takes) +
		field("outage", p.fault) + field("onCancel", p.onCancel) + field("pauses", p.pauses) +
		field("onClose", p.onClose) + field("adopts", p.adopts) + field("limit", p.limit) + field("size", p.size) +
		field("edit", p.edit) + field("guarded", p.guarded) + field("hasOwnName", p.hasOwnName)
	for _, inner := range p.parts {
		text += strings.ReplaceAll("\n"+inner.String(), "\n", "\n  ")
	}
	return text
}

func field[T comparable](name string, value T) string {
	var zero T
	if value == zero {
		return ""
	}
	return fmt.Sprintf(" %s=%v", name, value)
}

func where[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(v T) bool { return !keep(v) })
}
