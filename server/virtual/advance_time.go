package virtual

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine"
)

const (
	// lookAgain is how often the clock looks for changes that no commit announces.
	lookAgain = 5 * time.Millisecond
	never     = math.MaxInt64
)

// goal says whether a call is over, and if not, to which time the clock should jump. The clock jumps
// only if the node rests.
type goal func(v *core.View, s state) (done bool, to int64, err error)

// Pass lets d pass, timer by timer. It returns when nothing is out any more. If ctx ends first,
// the error is deadline_exceeded, and names the work that is out.
func (c *Clock) Pass(ctx context.Context, d time.Duration) error {
	var until int64
	return c.reach(ctx, func(_ *core.View, s state) (bool, int64, error) {
		if s.out != "" {
			return false, 0, nil
		}
		if until == 0 { // counted from the first rest, so that d covers a timer of d that is being set
			until = s.now + min(int64(d), never-1-s.now)
		}
		return s.now >= until, min(s.next, until), nil
	})
}

// Finish lets time pass until the latest run with the id has ended, and the runs that continue it.
// The error is check_failed if the run cannot end: it is paused, or waits for something that time
// does not bring. Other errors are as for Pass.
func (c *Clock) Finish(ctx context.Context, id string) error {
	var failing []engine.FailingStep
	err := c.reach(ctx, func(v *core.View, s state) (bool, int64, error) {
		r, err := engine.RunOf(v, id, 0)
		if event.CodeOf(err) == event.CodeNotFound && c.leading.Load().machines.Workflows.Remembers(id) {
			return true, 0, nil
		}
		if err != nil || r.Status != run.Running {
			return true, 0, err
		}
		if err := checkUnpaused(v, r); err != nil {
			return true, 0, err
		}
		if s.out == "" && s.next == never {
			return true, 0, waitsInVain(r)
		}
		failing, err = engine.FailingSteps(v, r.Number, 1)
		return false, s.next, err
	})
	if late, ok := errors.AsType[*event.Error](err); ok && late.Code == event.CodeDeadlineExceeded && len(failing) > 0 {
		step := failing[0]
		return event.Errorf(late.Code, "%s; attempt %d of step %s has failed: %s", late.Message, step.Attempts, step.Name, step.Error)
	}
	return err
}

// reach looks at the node after each change, until the goal is reached.
func (c *Clock) reach(ctx context.Context, g goal) error {
	tick := time.NewTicker(lookAgain)
	defer tick.Stop()
	var last state
	for {
		applied := c.leading.Load().Applied()
		s, done, err := c.step(ctx, g)
		if ctx.Err() != nil && !done {
			return tooLong(last)
		}
		if done || err != nil {
			return err
		}
		last = s
		select {
		case <-applied:
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// step looks at the node once, and jumps if it rests.
func (c *Clock) step(ctx context.Context, g goal) (s state, done bool, err error) {
	c.jumping.Lock()
	defer c.jumping.Unlock()
	l := c.leading.Load()
	if err := l.Await(ctx, true, 0); err != nil { // for all that the caller was told is done
		return s, false, err
	}
	v := l.View()
	var to int64
	if s, err = look(v, l, c.Now().UnixNano()); err == nil {
		done, to, err = g(v, s)
	}
	v.Close()
	if done || err != nil || s.out != "" {
		return s, done, err
	}
	return s, false, c.jump(ctx, to)
}

func tooLong(s state) error {
	if s.out == "" {
		return event.Errorf(event.CodeDeadlineExceeded, "the real time is over, and timers still fire; let less time pass, or give a longer timeout")
	}
	return event.Errorf(event.CodeDeadlineExceeded, "time cannot pass: %s", s.out)
}
