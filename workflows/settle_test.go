package workflows_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// inn has a step that writes its input into a book, and a child that books a room and refunds it.
type inn struct {
	mu    sync.Mutex
	lines []string
	book  workflows.Step[string, any]
	room  *workflows.Function[string, any]
}

// newInn returns an inn whose step takes 10 seconds, or an hour if its input begins with "slow".
func newInn() *inn {
	n := new(inn)
	n.book = workflows.NewStep("book", func(ctx context.Context, line string) (any, error) {
		took := 10 * time.Second
		switch {
		case strings.HasPrefix(line, "slow"):
			took = time.Hour
		case line == "declined":
			return nil, workflows.Final(workflows.NewError("declined", "no funds", nil))
		}
		if err := timing.Sleep(ctx, took); err != nil {
			return nil, err
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		n.lines = append(n.lines, line)
		return nil, nil
	})
	n.room = workflows.Define("room", 1, func(ctx workflows.Context, refund string) (any, error) {
		if err := n.charge(ctx, cmp.Or(refund, "refund")); err != nil {
			return nil, err
		}
		return nil, workflows.Sleep(ctx, 24*time.Hour)
	})
	return n
}

func (n *inn) charge(ctx workflows.Context, refund string) error {
	_, err := n.book.Do(ctx, "charge")
	if err == nil {
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := n.book.Do(ctx, refund)
			return err
		})
	}
	return err
}

func (n *inn) startRoom(ctx workflows.Context, policy workflows.ClosePolicy) *workflows.Child[any] {
	return n.room.StartChild(ctx, "", workflows.ChildOptions{ID: "room", OnClose: policy})
}

type endingCase struct {
	code    func(*inn, workflows.Context, int) error
	options workflows.Options
	timeout time.Duration
	// act is called 30 seconds after the start.
	act func(*world) error
	// These are the run's status, the book after two hours, and the report of unfinished work, with rules 5 and
	// with rules 7. If before is empty, it is not checked.
	before, after string
}

func checkEndings(t *testing.T, cases map[string]endingCase) {
	for name, c := range cases {
		for rules, want := range map[uint32]string{replayrules.HashedIDs: c.before, replayrules.Newest: c.after} {
			if want == "" {
				continue
			}
			t.Run(fmt.Sprint(name, "/rules ", rules), func(t *testing.T) {
				n := newInn()
				main := workflows.Define("main", 1, func(ctx workflows.Context, round int) (any, error) { return nil, c.code(n, ctx, round) }, c.options)
				inThisWorld(t, &world{flows: []workflows.Defined{main, n.room}, rules: rules}, func(w *world) {
					report := w.watchReports()
					_, err := w.Start(workflows.Start{ID: "m", Type: "main", Timeout: c.timeout})
					w.succeeds(err)
					<-time.After(30 * time.Second)
					if c.act != nil {
						w.succeeds(c.act(w))
					}
					<-time.After(time.Hour)
					listed := report()
					run, err := w.Look("m")
					w.succeeds(err)
					n.mu.Lock()
					defer n.mu.Unlock()
					if got := strings.TrimSpace(fmt.Sprintf("%s %v %s", run.Status, n.lines, listed)); got != want {
						w.Errorf("got %q, want %q; the history is %v", got, want, w.kinds("m"))
					}
					if err := workflows.Check(main, w.Recorded(run.Number)); err != nil {
						w.Errorf("replay: %v", err)
					}
				})
			})
		}
	}
}

func cancelMain(w *world) error { return w.Cancel("m", "enough") }

var errSoldOut = workflows.NewError("sold out", "no flight", nil)

func TestARunThatSucceedsWaitsForItsOpenWork(t *testing.T) {
	type flow = workflows.Context
	starts := func(line string) func(*inn, flow, int) error {
		return func(n *inn, ctx flow, _ int) error { n.book.Start(ctx, line); return nil }
	}
	inBranch := func(n *inn, ctx flow, lines ...string) *workflows.Future[any] {
		return workflows.Go(ctx, func(ctx flow) (_ any, err error) {
			for _, line := range lines {
				_, err = n.book.Do(ctx, line)
			}
			return nil, err
		})
	}
	patient := workflows.Options{GracePeriod: 90 * time.Minute}
	checkEndings(t, map[string]endingCase{
		"step":         {code: starts("pay"), before: "completed [] step_not_begun:book:1", after: "completed [pay]"},
		"failure":      {code: starts("declined"), after: "completed [] step_failure_unread:book:1"},
		"slow step":    {code: starts("slow"), after: "completed [] call_interrupted:book:1"},
		"longer grace": {code: starts("slow"), options: patient, after: "completed [slow]"},
		"crash":        {code: starts("slow"), options: patient, act: func(w *world) error { w.crash(); return nil }, after: "completed [slow]"},
		"late cancel":  {code: starts("slow"), options: patient, act: cancelMain, after: "completed [slow]"},
		"late timeout": {code: starts("slow"), options: patient, timeout: time.Minute, after: "completed [slow]"},
		"branch":       {before: "completed []", after: "completed [a b]", code: func(n *inn, ctx flow, _ int) error { inBranch(n, ctx, "a", "b"); return nil }},
		"losers": {after: "completed []", code: func(n *inn, ctx flow, _ int) error {
			_, err := workflows.First(ctx, n.book.Start(ctx, "a"), inBranch(n, ctx, "b"), workflows.After(ctx, time.Second))
			return err
		}},
		"slow child": {
			before: "completed [] child_not_awaited:room:1", after: "completed [charge refund] child_not_awaited:room:1",
			code: func(n *inn, ctx flow, _ int) error { n.startRoom(ctx, ""); return nil },
		},
		"abandoned child": {after: "completed [charge]", code: func(n *inn, ctx flow, _ int) error { n.startRoom(ctx, workflows.CloseAbandon); return nil }},
		"signal for the next run": {
			options: patient, act: func(w *world) error { return w.Signal("m", "item", "kept") }, after: "completed [slow kept]",
			code: func(n *inn, ctx flow, round int) error {
				items := workflows.Signals[string](ctx, "item")
				if round == 0 {
					workflows.Go(ctx, items.Receive)
					n.book.Start(ctx, "slow")
					return workflows.ContinueAsNew(1)
				}
				line, err := items.Receive(ctx)
				n.book.Start(ctx, line)
				return err
			},
		},
	})
}

func TestAnEndingCancelsTheChildren(t *testing.T) {
	type flow = workflows.Context
	strands := func(policy workflows.ClosePolicy) func(*inn, flow, int) error {
		return func(n *inn, ctx flow, _ int) error {
			n.startRoom(ctx, policy)
			return cmp.Or[error](workflows.Sleep(ctx, time.Minute), errSoldOut)
		}
	}
	reset := func(w *world) error { _, err := w.Reset("m", 1); return err }
	checkEndings(t, map[string]endingCase{
		"failure":         {code: strands(""), before: "failed [charge]", after: "failed [charge refund]"},
		"explicit policy": {code: strands(workflows.CloseTerminate), before: "failed [charge]", after: "failed [charge]"},
		"termination":     {code: strands(""), act: func(w *world) error { return w.Terminate("m", "") }, after: "terminated [charge]"},
		"reset":           {code: strands(""), act: reset, before: "failed [charge charge]", after: "failed [charge refund charge refund]"},
		"cancel": {
			act: cancelMain, before: "canceled [charge refund]", after: "canceled [charge refund]",
			code: func(n *inn, ctx flow, _ int) error { return workflows.All(ctx, n.startRoom(ctx, "")) },
		},
		"continue as new": {before: "completed [charge charge]", after: "completed [charge refund charge refund]", code: func(n *inn, ctx flow, round int) error {
			if first, err := workflows.First(ctx, n.startRoom(ctx, ""), workflows.After(ctx, time.Minute)); first == 0 || err != nil {
				return errSoldOut
			}
			if round == 0 {
				return workflows.ContinueAsNew(1)
			}
			return nil
		}},
	})
}

func TestAChildThatWaitsForItsIDCanBeCanceled(t *testing.T) {
	checkEndings(t, map[string]endingCase{"at once": {after: "completed [charge canceled slow]", code: func(n *inn, ctx workflows.Context, round int) error {
		room := n.room.StartChild(ctx, "slow", workflows.ChildOptions{ID: "room"})
		if _, err := workflows.First(ctx, room, workflows.After(ctx, time.Minute)); err != nil || round == 0 {
			return cmp.Or(err, workflows.ContinueAsNew(1))
		}
		room.Cancel(ctx, "enough")
		if _, err := room.Get(ctx); err != nil {
			n.book.Start(ctx, "canceled")
		}
		return nil
	}}})
}

func TestATerminationListsTheOpenCalls(t *testing.T) {
	checkEndings(t, map[string]endingCase{"step": {
		before: "terminated [charge] compensation_owed::1", after: "terminated [charge] call_open:book:1 compensation_owed::1",
		act: func(w *world) error { return w.Terminate("m", "") },
		code: func(n *inn, ctx workflows.Context, _ int) error {
			return cmp.Or(n.charge(ctx, "refund"), workflows.All(ctx, n.book.Start(ctx, "slow")))
		},
	}})
}

func TestARetryStartsAChildOverThatHasCompensated(t *testing.T) {
	n, fixed := newInn(), false
	fly := workflows.NewStep("fly", func(ctx context.Context, _ any) (any, error) {
		if err := timing.Sleep(ctx, time.Minute); err != nil || fixed {
			return nil, err
		}
		return nil, workflows.Final(errSoldOut)
	})
	main := workflows.Define("main", 1, func(ctx workflows.Context, _ any) (any, error) {
		room := n.startRoom(ctx, "")
		if _, err := fly.Do(ctx, nil); err != nil {
			return nil, err
		}
		return room.Get(ctx)
	})
	inThisWorld(t, &world{flows: []workflows.Defined{main, n.room}}, func(w *world) {
		w.start("main", "m", nil)
		w.wait("m")
		fixed = true
		w.succeeds(w.retryRepeating("m"))
		completed[any](w, "m")
		if want := []string{"charge", "refund", "charge"}; !slices.Equal(n.lines, want) {
			w.Errorf("the book has %v, want %v", n.lines, want)
		}
	})
}

func TestATimeoutCancelsTheRun(t *testing.T) {
	type flow = workflows.Context
	waits := func(refund string, then func(error) error) func(*inn, flow, int) error {
		return func(n *inn, ctx flow, _ int) error {
			return then(cmp.Or(n.charge(ctx, refund), workflows.Sleep(ctx, 24*time.Hour)))
		}
	}
	fails := func(err error) error { return err }
	const owed = "timed_out [charge] compensation_owed::1"
	const refunded = "timed_out [charge refund]"
	checkEndings(t, map[string]endingCase{
		"compensation":      {timeout: time.Minute, code: waits("refund", fails), before: owed, after: refunded},
		"result":            {timeout: time.Minute, code: waits("refund", func(error) error { return nil }), after: refunded},
		"continue as new":   {timeout: time.Minute, code: waits("refund", func(error) error { return workflows.ContinueAsNew(1) }), after: refunded},
		"slow compensation": {timeout: time.Minute, code: waits("slow", fails), after: "timed_out [charge] call_open:book:1 compensating::1 compensation_owed::1"},
		"longer grace":      {timeout: time.Minute, code: waits("slow", fails), options: workflows.Options{GracePeriod: 90 * time.Minute}, after: "timed_out [charge slow]"},
		"no worker":         {timeout: time.Minute, code: waits("refund", fails), act: func(w *world) error { w.stop(); return nil }, after: owed},
		"reset in the grace period": {
			timeout: 25 * time.Second, code: waits("refund", fails), after: "timed_out [charge charge refund]",
			act: func(w *world) error { _, err := w.Reset("m", 1); return err },
		},
		"chain": {timeout: 25 * time.Second, before: "completed [0 1 2 3]", after: "timed_out [0 1] call_interrupted:book:1", code: func(n *inn, ctx flow, round int) error {
			if _, err := n.book.Do(ctx, fmt.Sprint(round)); err != nil || round == 3 {
				return err
			}
			return workflows.ContinueAsNew(round + 1)
		}},
		"continue in the grace period": {
			timeout: time.Minute, options: workflows.Options{GracePeriod: 90 * time.Minute}, after: "timed_out [slow]",
			code: func(n *inn, ctx flow, round int) error {
				n.book.Start(ctx, "slow")
				return workflows.ContinueAsNew(round + 1)
			},
		},
	})
}

func TestATimeoutWaitsForTheRepairOfAPausedChild(t *testing.T) {
	for name, c := range map[string]struct {
		between int // the number of runs between the main run and the paused one
		policy  workflows.ClosePolicy
		free    bool          // the main run has no compensation
		later   time.Duration // how much later than after an hour the repair comes
		resetTo string        // the kind of the event to which the paused run is reset, instead of being resumed
		want    string
	}{
		"child":            {want: "running, timed_out [charge cleanup refund]"},
		"grandchild":       {between: 1, want: "running, timed_out [charge cleanup refund]"},
		"no compensation":  {free: true, want: "timed_out, timed_out []"},
		"late repair":      {later: 23 * time.Hour, want: "running, timed_out [charge cleanup refund]"},
		"too late":         {later: 24 * time.Hour, want: "timed_out, timed_out [charge]"},
		"terminated child": {policy: workflows.CloseTerminate, want: "timed_out, timed_out [charge]"},

		"reset to the start":    {resetTo: workflows.KindStarted, want: "running, timed_out [charge cleanup refund]"},
		"reset to the sleep":    {resetTo: workflows.KindTimerSet, want: "running, timed_out [charge cleanup refund]"},
		"reset of a grandchild": {resetTo: workflows.KindTimerSet, between: 1, want: "running, timed_out [charge cleanup refund]"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newInn()
			var fixed atomic.Bool
			var kid *workflows.Function[int, any]
			kid = workflows.Define("kid", 1, func(ctx workflows.Context, depth int) (any, error) {
				if depth > 0 {
					return kid.StartChild(ctx, depth-1, workflows.ChildOptions{ID: fmt.Sprint("kid", depth-1)}).Get(ctx)
				}
				workflows.Compensate(ctx, func(ctx workflows.Context) error {
					_, err := n.book.Do(ctx, "cleanup")
					return err
				})
				err := workflows.Sleep(ctx, 24*time.Hour)
				if !fixed.Load() {
					panic("a bug")
				}
				return nil, err
			})
			main := workflows.Define("main", 1, func(ctx workflows.Context, _ any) (any, error) {
				if !c.free {
					if err := n.charge(ctx, "refund"); err != nil {
						return nil, err
					}
				}
				return kid.StartChild(ctx, c.between, workflows.ChildOptions{ID: fmt.Sprint("kid", c.between), OnClose: c.policy}).Get(ctx)
			})
			inWorld(t, func(w *world) {
				_, err := w.Start(workflows.Start{ID: "m", Type: "main", Timeout: time.Minute})
				w.succeeds(err)
				<-time.After(c.later + time.Hour - time.Second) // The cluster's next check comes during the cleanup.
				before, err := w.Look("m")
				w.succeeds(err)
				if before.Status == workflows.Running {
					fixed.Store(true)
					if c.resetTo == "" {
						err = w.Resume("kid0")
					} else {
						_, err = w.Reset("kid0", event.Revision(slices.Index(w.kinds("kid0"), c.resetTo)+1))
					}
					w.succeeds(err)
				}
				after := w.wait("m")
				n.mu.Lock()
				defer n.mu.Unlock()
				if got := fmt.Sprintf("%s, %s %v", before.Status, after.Status, n.lines); got != c.want {
					w.Errorf("got %q, want %q", got, c.want)
				}
			}, main, kid)
		})
	}
}

func TestATimeoutStopsARunWithoutACommitAtOnce(t *testing.T) {
	inThisWorld(t, &world{flows: []workflows.Defined{newInn().room}}, func(w *world) {
		w.stop()
		began := time.Now()
		_, err := w.Start(workflows.Start{ID: "m", Type: "room", Timeout: time.Hour})
		w.succeeds(err)
		if got := w.wait("m").Status; got != workflows.TimedOut || time.Since(began).Round(time.Second) != time.Hour {
			w.Errorf("the run is %s after %v", got, time.Since(began))
		}
	})
}

func TestARunWaitsForTheStepsOfACompensation(t *testing.T) {
	careless := func(line string) func(*inn, workflows.Context, int) error {
		return func(n *inn, ctx workflows.Context, _ int) error {
			workflows.Compensate(ctx, func(ctx workflows.Context) error { n.book.Start(ctx, line); return nil })
			return errSoldOut
		}
	}
	const listed = "failed [] compensation_failed:book:1"
	checkEndings(t, map[string]endingCase{
		"success": {code: careless("refund"), before: "failed [refund]", after: "failed [refund]"},
		"failure": {code: careless("declined"), before: listed, after: listed},
	})
}

func TestAResultThatIsTooLargePausesTheRunAtItsStep(t *testing.T) {
	step := workflows.NewStep("charge", func(context.Context, any) (string, error) { return strings.Repeat("x", 2<<20), nil })
	withOldAndNewRuns(t, func(w *world, isNew bool) {
		w.start("main", "m", nil)
		<-time.After(time.Minute)
		if isNew {
			w.succeeds(w.CompleteStep(w.Context(), "m", "charge", 0, "receipt"))
		}
		w.endsWith("m", map[bool]string{true: "receipt"}[isNew])
	}, workflows.Define("main", 1, func(ctx workflows.Context, _ any) (string, error) {
		receipt, _ := step.Do(ctx, nil)
		return receipt, nil
	}))
}
