package lockouts

import (
	"context"
	"fmt"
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
	// maxRefusals bounds the workflows and subscriptions that are watched. Further refusals are only logged.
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
	WorkflowVersions(ctx context.Context, workflow string) ([]client.WorkflowVersions, error)
	SubscriptionBacklog(ctx context.Context, name string, pending int, consistency client.Consistency) (client.SubscriptionInfo, error)
}

// Watcher has the last refusal for each workflow and subscription. The zero Watcher is ready to use.
type Watcher struct {
	mu       sync.Mutex
	refusals map[string]refusal // by the subject of the alarm
}

type refusal struct {
	object core.Object // workflows or subscriptions
	name   string
	// ofEffects is true if a handler's effects were refused, and not the worker or the consumer itself.
	ofEffects bool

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
// subscription is empty unless a handler's effects need the right. Any goroutine may call Refused.
func (w *Watcher) Refused(principal, subscription string, right core.Right, granted func() bool) {
	r := refusal{object: right.Object, name: right.Name, principal: principal, right: right, granted: granted, at: time.Now()}
	if subscription != "" && right.Verb != core.Consume {
		r.object, r.name, r.ofEffects = core.Subscriptions, subscription, true
	} else if !neededToConnect(right) {
		return
	}
	subject := alarmKind + string(r.object) + " " + r.name
	if r.ofEffects {
		subject = alarmKind + "the effects of " + r.name
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.refusals == nil {
		w.refusals = map[string]refusal{}
	}
	if _, known := w.refusals[subject]; known || len(w.refusals) < maxRefusals {
		w.refusals[subject] = r
	}
}

// neededToConnect reports whether workers or consumers need such a right before they get any work.
func neededToConnect(right core.Right) bool {
	serves := right.Verb == core.Work || right.Verb == core.Consume || right.Verb == core.Define
	return serves && (right.Object == core.Workflows || right.Object == core.Subscriptions) && event.CheckName("name", right.Name) == nil
}

// Run keeps the alarms up to date until ctx ends.
func (w *Watcher) Run(ctx context.Context, node Node, leader Leader) {
	var backlogs map[string]backlog
	for pause := checkEvery; timing.Sleep(ctx, pause) == nil; {
		began := time.Now()
		backlogs = w.check(ctx, node, leader, backlogs)
		// The leader counts runs and events for each answer, so slow checks are repeated less often.
		pause = min(checkEvery+10*time.Since(began), longestPause)
	}
}

// check raises an alarm for each backlog that is the same as before, and returns the backlogs.
func (w *Watcher) check(ctx context.Context, node Node, leader Leader, before map[string]backlog) map[string]backlog {
	w.mu.Lock()
	refusals := maps.Clone(w.refusals)
	w.mu.Unlock()
	backlogs := map[string]backlog{}
	for subject, r := range refusals {
		b, err := r.backlog(ctx, leader)
		switch {
		case r.granted(), event.CodeOf(err) == event.CodeNotFound, err == nil && !b.waits && time.Since(r.at) > forgetAfter:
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
	return backlogs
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
		s, err := leader.SubscriptionBacklog(ctx, r.name, 0, client.Stale)
		if r.ofEffects {
			return backlog{waits: strings.Contains(s.LastFailure.Reason, " lacks the right ")}, err
		}
		unserved := !s.Paused && s.Members == 0 && s.InFlight == 0
		return backlog{unserved && (s.Pending > 0 || s.Backlog != nil && s.Backlog.Matching > 0), s.Cursor, s.OldestPosition}, err
	}
	list, err := leader.WorkflowVersions(ctx, r.name)
	unserved := func(v client.VersionUse) bool { return v.Workers == 0 && v.Waiting > 0 }
	return backlog{waits: len(list) > 0 && slices.ContainsFunc(list[0].Versions, unserved)}, err
}

func (r refusal) alarm() core.PrivateAlarm {
	what := fmt.Sprintf("workflow %s is blocked by a missing permission: runs wait, and a worker was refused", r.name)
	if r.ofEffects {
		what = fmt.Sprintf("subscription %q is blocked by a missing permission: its handler's effects were refused", r.name)
	} else if r.object == core.Subscriptions {
		what = fmt.Sprintf("subscription %q is blocked by a missing permission: events wait, and a consumer was refused", r.name)
	}
	return core.PrivateAlarm{
		Text: fmt.Sprintf("%s; %s lacks the right %s", what, r.principal, r.right), Public: what,
		Object: r.object, Name: r.name,
	}
}
