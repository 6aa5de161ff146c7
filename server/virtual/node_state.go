package virtual

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/workflows/engine"
)

// state is what the clock needs to know of the node. Times are in nanoseconds since 1970.
type state struct {
	now  int64
	out  string // describes some work that needs no time to pass; empty: the node rests
	next int64  // when the next timer or schedule is due
}

func look(v *core.View, l *leader, now int64) (s state, err error) {
	s.now = now
	if s.out, err = runOut(v, l); s.out != "" || err != nil {
		return s, err
	}
	if s.out, err = deliveryOut(v, l, now); s.out != "" || err != nil {
		return s, err
	}
	if s.next, err = nextDue(v); s.next <= now {
		s.out = "a timer or a schedule is due"
	}
	// The router answers from its memory, which may be ahead of the view.
	latest := l.View()
	defer latest.Close()
	if s.out == "" && latest.Index != v.Index {
		s.out = "commits keep coming"
	}
	return s, err
}

func runOut(v *core.View, l *leader) (string, error) {
	r, ok, err := engine.Working(v)
	switch {
	case !ok:
		return "", err
	case l.machines.Workflows.Holder(r.Number) == "":
		return fmt.Sprintf("run %s needs a worker that has version %d of workflow %s", r.ID, r.Version, r.Type), nil
	}
	return fmt.Sprintf("run %s has a step or a turn that does not end", r.ID), nil
}

func deliveryOut(v *core.View, l *leader, now int64) (string, error) {
	all, _, err := l.machines.Router.List(v, "", "", math.MaxInt32)
	if err != nil {
		return "", err
	}
	for _, s := range all {
		if s.Paused {
			continue
		}
		if rests, err := subscriptionRests(v, l, s, now); !rests {
			return fmt.Sprintf("subscription %s has an event that no handler has finished", s.Config.Name), err
		}
	}
	return "", nil
}

// subscriptionRests reports whether each event is done, or waits for a later attempt.
func subscriptionRests(v *core.View, l *leader, s router.Info, now int64) (bool, error) {
	ended, end := context.WithCancel(context.Background())
	end() // so that the call does not wait
	if h, err := l.machines.Router.AwaitHandled(ended, l.Node, s.Config.Name, v.Journal().Last()); err == nil && h.Done {
		return true, nil
	}
	backlog, err := l.machines.Router.BacklogOf(v, s.Config.Name, router.MaxPendingListed)
	if err != nil || s.Live.InFlight > 0 || backlog.Matching > 0 && !s.Live.Blocked {
		return false, err
	}
	for _, e := range backlog.Pending {
		if e.Due <= now && e.Behind == 0 {
			return false, nil
		}
	}
	return true, nil
}

// nextDue returns the first due time of all timers and schedules. It is 0 while the leader has
// not worked out a schedule's next time.
func nextDue(v *core.View) (int64, error) {
	next, err := timers.Earliest(v)
	if err != nil {
		return 0, err
	}
	for s, err := range cron.Schedules(v, "", "") {
		if err != nil {
			return 0, err
		}
		if !s.Paused && !s.Ended {
			next = min(next, s.Due)
		}
	}
	return next, nil
}

// checkUnpaused returns an error if a run is paused, or a descendant that it waits for.
func checkUnpaused(v *core.View, r engine.Run) error {
	details, err := engine.DetailsOf(v, r.Number, true)
	if err != nil {
		return err
	}
	if r.Paused {
		return event.Errorf(event.CodeCheckFailed, "run %s is paused: %s", r.ID, pauseOf(v, r, details.Note))
	}
	for _, o := range details.Open {
		if o.Kind != engine.OpenChild {
			continue
		}
		number, _ := strconv.ParseUint(o.What[strings.LastIndex(o.What, "/")+1:], 10, 64)
		if child, err := engine.RunByNumber(v, number); err == nil {
			if err := checkUnpaused(v, child); err != nil {
				return err
			}
		}
	}
	return nil
}

// pauseOf returns the reason and the details of a run's last pause; note if its history has none.
func pauseOf(v *core.View, r engine.Run, note string) string {
	records := v.Journal().Read(log.Query{
		Stream: run.HistoryStream(r.ID), Types: []string{run.HistoryPrefix + run.KindPaused}, Reverse: true,
	})
	defer records.Close()
	if !records.Next() {
		return note
	}
	var n run.Note
	if e, err := event.DecodeEvent(records.Record().Event); err != nil || json.Unmarshal(e.Data, &n) != nil {
		return note
	}
	return strings.TrimSuffix(n.Reason+": "+string(n.Details), ": ")
}

func waitsInVain(r engine.Run) error {
	if len(r.Signals) > 0 {
		return event.Errorf(event.CodeCheckFailed, "run %s waits for the signal %s; send it first", r.ID, strings.Join(r.Signals, " or "))
	}
	return event.Errorf(event.CodeCheckFailed, "run %s waits for something that time does not bring, such as an event", r.ID)
}
