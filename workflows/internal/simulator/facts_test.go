package simulator

import (
	"slices"
	"sync"
	"time"
)

// factKind is something that the code or a person knows, and the bank does not.
type factKind int

const (
	promised        factKind = iota // flow has registered a compensation for work
	succeeded                       // flow has returned, and relies on labels
	errorRead                       // the parent's code has got the error of flow
	accepted                        // the handler of the update work has begun
	answered                        // the caller of the update work has got answer
	canceled                        // a person has canceled run
	terminated                      // a person has terminated a run of flow
	passedOld                       // the code before the release has come to the edit of work
	passedNew                       // workflows.Version has chosen the edit of work
	answeredChanges                 // a person has said what the release means
	rolledBack                      // a person has rolled back the release that paused run
	dismissed                       // a person has dismissed run
	superseded                      // a start with ReuseIfFailed has followed run
)

type fact struct {
	kind       factKind
	flow, work *part
	run        uint64
	newest     uint64 // the highest number of a run at that time
	labels     []string
	mails      []mail
	answer     string
	at         time.Time
}

// facts is what the judge knows without asking edri. A replay may add a fact again.
type facts struct {
	mu   sync.Mutex
	list []fact
}

func (f *facts) add(new fact) {
	f.mu.Lock()
	defer f.mu.Unlock()
	new.at = time.Now()
	f.list = append(f.list, new)
}

// like returns the facts that match the fields kind, flow, work and run of a pattern. The last three may be zero.
func (f *facts) like(pattern fact) []fact {
	f.mu.Lock()
	defer f.mu.Unlock()
	return where(f.list, func(c fact) bool {
		return c.kind == pattern.kind && matches(pattern.flow, c.flow) && matches(pattern.work, c.work) && matches(pattern.run, c.run)
	})
}

func (f *facts) has(pattern fact) bool { return len(f.like(pattern)) > 0 }

func matches[T comparable](pattern, value T) bool {
	var zero T
	return pattern == zero || pattern == value
}

// forgetAfter is for a restore.
func (f *facts) forgetAfter(t time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.list = slices.DeleteFunc(f.list, func(c fact) bool { return c.at.After(t) })
}
