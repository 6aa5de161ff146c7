package lockouts

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
)

// guessFor is how long after a refusal without a name the watcher looks for work that waits.
const guessFor = 10 * time.Minute

// ShutOut notes that a program was refused before it named its workflows or subscriptions. Any work of that kind
// that waits without a worker or consumer may belong to the program. Any goroutine may call ShutOut.
func (w *Watcher) ShutOut(serves core.Object) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.shutOut == nil {
		w.shutOut = map[core.Object]time.Time{}
	}
	w.shutOut[serves] = time.Now()
}

// guessNames adds a refusal for each workflow or subscription that may be waiting for a program that was shut out.
func (w *Watcher) guessNames(ctx context.Context, leader Leader) {
	w.mu.Lock()
	maps.DeleteFunc(w.shutOut, func(_ core.Object, at time.Time) bool { return time.Since(at) > guessFor })
	shutOut := maps.Clone(w.shutOut)
	w.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	for object, at := range shutOut {
		for _, name := range waiting(ctx, leader, object) {
			w.add(refusal{object: object, name: name, guessed: true, at: at})
		}
	}
}

// waiting returns the workflows or subscriptions whose work nobody serves. After an error the list
// is incomplete, and the next check asks again.
func waiting(ctx context.Context, leader Leader, object core.Object) (names []string) {
	if object == core.Workflows {
		list, _ := leader.WorkflowVersions(ctx, "")
		for _, workflow := range list {
			if runsWait(workflow) {
				names = append(names, workflow.Workflow)
			}
		}
		return names
	}
	for s, err := range leader.Subscriptions(ctx, "", client.AllowStale) {
		if err != nil || s.Members > 0 {
			continue
		}
		if b, _ := (refusal{object: object, name: s.Name}).backlog(ctx, leader); b.waits {
			names = append(names, s.Name)
		}
	}
	return names
}

// guessedAlarm names no principal, because the refused program may belong to another team than the alarm's readers.
func (r refusal) guessedAlarm() core.PrivateAlarm {
	what := fmt.Sprintf("workflow %s may be blocked by a missing permission: runs wait", r.name)
	if r.object == core.Subscriptions {
		what = fmt.Sprintf("subscription %q may be blocked by a missing permission: events wait", r.name)
	}
	what += ", and a program without a role or a valid credential was refused; see the node's log"
	return core.AlarmAbout(r.object, r.name, what)
}
