package lockouts

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	checkEvery   = 2 * time.Second
	longestPause = time.Minute
	answerWithin = 10 * time.Second
	// forgetAfter is how long a refusal is kept while no work waits.
	forgetAfter = time.Hour
	// maxRefusals bounds the workflows and subscriptions that are watched. See makeRoomLocked.
	maxRefusals = 100
	alarmKind   = "permission for "
)

// Node shows alarms.
type Node interface {
	PrivateAlarm(subject string, alarm core.PrivateAlarm)
	ClearAlarm(subject string)
}

// Leader knows the workers and the consumers.
type Leader interface {
	Subscriptions(ctx context.Context, prefix string, consistency client.Consistency) iter.Seq2[client.SubscriptionInfo, error]
	WorkflowVersions(ctx context.Context, workflow string) ([]client.WorkflowVersions, error)
	SubscriptionBacklog(ctx context.Context, name string, pending int, consistency client.Consistency) (client.SubscriptionInfo, error)
}

// Watcher has the last refusal for each workflow and subscription. The zero Watcher is ready to use.
type Watcher struct {
	mu       sync.Mutex
	refusals map[string]refusal        // by the subject of the alarm
	checked  map[string]backlog        // the result of the last check
	shutOut  map[core.Object]time.Time // when ShutOut was last called
}

type refusal struct {
	object core.Object // workflows or subscriptions
	name   string
	// ofEffects is true if a handler's effects were refused, and not the worker or the consumer itself.
	ofEffects bool
	// fetched is the event whose effects were refused, if the consumer has fetched it. Such an attempt just times out.
	fetched event.Position
	// guessed is true if the caller did not name its work. Then principal, right and granted are not set.
	guessed bool

	principal string
	right     core.Right
	granted   func() bool
	at        time.Time
}

// backlog describes work that nobody serves. It changes if the work makes progress.
type backlog struct {
	waits          bool
	cursor, oldest event.Position
}

// Refused notes that a principal lacks a right. granted reports whether it has got the right since.
// If a handler's effects need the right, settles is the right to consume its subscription. Any goroutine may call Refused.
func (w *Watcher) Refused(principal string, right, settles core.Right, granted func() bool) {
	r := refusal{object: right.Object, name: right.Name, principal: principal, right: right, granted: granted, at: time.Now()}
	if settles.Name != "" && right.Verb != core.Consume {
		r.object, r.name, r.ofEffects, r.fetched = core.Subscriptions, settles.Name, true, settles.Delivered
	} else if !neededToConnect(right) {
		return
	}
	w.add(r)
}

// add stores a refusal if there is room. A guess never replaces a refusal whose caller has named its work.
func (w *Watcher) add(r refusal) {
	subject := alarmKind + string(r.object) + " " + r.name
	if r.ofEffects {
		subject = alarmKind + "the effects of " + r.name
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.refusals == nil {
		w.refusals = map[string]refusal{}
	}
	before, known := w.refusals[subject]
	if known && r.guessed && !before.guessed {
		return
	}
	if known || len(w.refusals) < maxRefusals || w.makeRoomLocked() {
		w.refusals[subject] = r
	}
}

// makeRoomLocked forgets the oldest refusal for which no work is known to wait, and reports whether it found one.
func (w *Watcher) makeRoomLocked() bool {
	oldest := ""
	for subject, r := range w.refusals {
		if !w.checked[subject].waits && (oldest == "" || r.at.Before(w.refusals[oldest].at)) {
			oldest = subject
		}
	}
	delete(w.refusals, oldest)
	return oldest != ""
}

// neededToConnect reports whether workers or consumers need such a right before they get any work.
func neededToConnect(right core.Right) bool {
	serves := right.Verb == core.Work || right.Verb == core.Consume || right.Verb == core.Define
	return serves && (right.Object == core.Workflows || right.Object == core.Subscriptions) && event.CheckName("name", right.Name) == nil
}

// Run keeps the alarms up to date until ctx ends.
func (w *Watcher) Run(ctx context.Context, node Node, leader Leader) {
	for pause := checkEvery; timing.Sleep(ctx, pause) == nil; {
		began := time.Now()
		w.check(ctx, node, leader)
		// The leader counts runs and events for each answer, so slow checks are repeated less often.
		pause = min(checkEvery+10*time.Since(began), longestPause)
	}
}

// check raises an alarm for each backlog that is the same as at the last check.
func (w *Watcher) check(ctx context.Context, node Node, leader Leader) {
	w.guessNames(ctx, leader)
	w.mu.Lock()
	refusals, before := maps.Clone(w.refusals), w.checked
	w.mu.Unlock()
	backlogs := map[string]backlog{}
	for subject, r := range refusals {
		b, err := r.backlog(ctx, leader)
		switch {
		case event.CodeOf(err) == event.CodeNotFound, r.isOver(err == nil && !b.waits):
			w.forget(subject, r.at)
			node.ClearAlarm(subject)
		case err != nil: // the alarm stays as it is until the leader answers
			b = before[subject]
		case b.waits && b == before[subject]:
			node.PrivateAlarm(subject, r.alarm())
		default:
			node.ClearAlarm(subject)
		}
		backlogs[subject] = b
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checked = backlogs
}

// isOver reports whether the refusal can be forgotten. idle says that no work waits.
func (r refusal) isOver(idle bool) bool {
	old := time.Since(r.at) > forgetAfter
	if r.guessed {
		return idle || old
	}
	return r.granted() || idle && old
}

// forget deletes a refusal, unless a newer refusal has replaced it.
func (w *Watcher) forget(subject string, at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.refusals[subject].at.Equal(at) {
		delete(w.refusals, subject)
	}
}

func (r refusal) backlog(ctx context.Context, leader Leader) (backlog, error) {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	if r.object == core.Subscriptions {
		s, err := leader.SubscriptionBacklog(ctx, r.name, 0, client.AllowStale)
		if r.ofEffects {
			unsettled := s.OldestPosition != 0 && s.OldestPosition <= r.fetched
			return backlog{waits: unsettled || strings.Contains(s.LastFailure.Reason, " lacks the right ")}, err
		}
		unserved := !s.Paused && s.Members == 0 && s.InFlight == 0
		return backlog{unserved && (s.Pending > 0 || s.Backlog != nil && s.Backlog.Matching > 0), s.Cursor, s.OldestPosition}, err
	}
	list, err := leader.WorkflowVersions(ctx, r.name)
	return backlog{waits: slices.ContainsFunc(list, runsWait)}, err
}

// runsWait reports whether runs wait for a version of the workflow that has no worker.
func runsWait(workflow client.WorkflowVersions) bool {
	return slices.ContainsFunc(workflow.Versions, func(v client.VersionUse) bool { return v.Workers == 0 && v.Waiting > 0 })
}

func (r refusal) alarm() core.PrivateAlarm {
	if r.guessed {
		return r.guessedAlarm()
	}
	what := fmt.Sprintf("workflow %s is blocked by a missing permission: runs wait, and a worker was refused", r.name)
	if r.ofEffects {
		what = fmt.Sprintf("subscription %q is blocked by a missing permission: its handler's effects were refused", r.name)
	} else if r.object == core.Subscriptions {
		what = fmt.Sprintf("subscription %q is blocked by a missing permission: events wait, and a consumer was refused", r.name)
	}
	// The alarm's readers may read the cluster's status, but perhaps not the object of the right.
	lack := r.right.LackedBy(r.principal, func(other core.Right) bool { return other.Object == core.Cluster })
	return core.PrivateAlarm{
		Text: what + "; " + lack.Message, Public: what,
		Object: r.object, Name: r.name,
	}
}
