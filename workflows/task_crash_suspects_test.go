package workflows_test

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// converter has a step that behaves as the name of its file says.
type converter struct {
	kills chan struct{}

	mu     sync.Mutex
	calls  map[string]int
	ends   map[string]int
	mended bool
}

func (c *converter) convert(ctx context.Context, file string) (int, error) {
	c.mu.Lock()
	c.calls[file]++
	kills := strings.HasPrefix(file, "huge") && !c.mended
	c.mu.Unlock()
	takes := 2 * time.Second
	switch {
	case strings.HasSuffix(file, "slow"):
		takes = 10 * time.Minute
	case strings.HasSuffix(file, "endless"):
		takes = 24 * time.Hour
	case kills:
		takes = time.Second / 2
	}
	select {
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-time.After(takes):
	}
	if kills {
		select {
		case c.kills <- struct{}{}:
		case <-ctx.Done():
		}
		<-ctx.Done()
		return 0, ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ends[file]++
	if file == "flaky" && c.ends[file] < 3 {
		return 0, errors.New("try again")
	}
	return 0, nil
}

func (c *converter) called(file string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.calls[file]
}

// withConverter starts a run for each list of files. A run converts its files together.
func withConverter(t *testing.T, options workflows.StepOptions, runs []string, f func(*world, *converter)) {
	c := &converter{calls: map[string]int{}, ends: map[string]int{}}
	step := workflows.NewStep("convert", c.convert, options)
	flow := workflows.Define("upload", 1, func(ctx workflows.Context, _ any) (int, error) {
		var all []workflows.Awaitable
		for file := range strings.SplitSeq(workflows.Info(ctx).ID, "_") {
			all = append(all, step.Start(ctx, file))
		}
		return 0, workflows.All(ctx, all...)
	})
	inThisWorld(t, &world{flows: []workflows.Defined{flow}, cfg: workflows.Config{Grace: time.Millisecond}}, func(w *world) {
		c.kills = make(chan struct{})
		for _, id := range runs {
			w.start("upload", id, nil)
		}
		f(w, c)
		for _, id := range runs {
			r, _ := w.Look(id)
			history := w.Recorded(r.Number)
			w.succeeds(workflows.Check(flow, history))
			for i := range history { // as an earlier release reads it
				history[i].Data = suspectField.ReplaceAll(history[i].Data, nil)
			}
			w.succeeds(workflows.Check(flow, history))
		}
	})
}

var suspectField = regexp.MustCompile(`,"suspect":"\w+"`)

// supervise replaces each worker that is killed within a time.
func (c *converter) supervise(w *world, d time.Duration) {
	for over := time.After(d); ; {
		select {
		case <-c.kills:
			w.crash()
		case <-over:
			return
		}
	}
}

func withAttempts(n int) workflows.StepOptions {
	return workflows.StepOptions{Retry: workflows.Retry{Attempts: n}}
}

func TestAStepThatKillsItsWorkerFailsAlone(t *testing.T) {
	slow.Test(t)
	queued := withAttempts(2)
	queued.Queue = testQueue("files", workflows.Limits{AtOnce: 10})
	for name, test := range map[string]struct {
		options workflows.StepOptions
		runs    string
	}{
		"four attempts":          {withAttempts(4), "a b huge c d"},
		"two attempts":           {withAttempts(2), "a b huge c d"},
		"two culprits":           {withAttempts(3), "a huge1 b huge2 c"},
		"in one run":             {withAttempts(2), "a_b_huge_c_d"},
		"beside a slow step":     {withAttempts(2), "slow huge a"},
		"all attempts are spare": {withAttempts(3), "flaky huge"},
		"with permits":           {queued, "a b huge c"},
	} {
		t.Run(name, func(t *testing.T) {
			runs := strings.Fields(test.runs)
			withConverter(t, test.options, runs, func(w *world, c *converter) {
				c.supervise(w, 3*time.Hour)
				for _, id := range runs {
					if !strings.Contains(id, "huge") {
						completed[int](w, id)
					} else if r := w.wait(id); r.Err == nil || r.Err.Type != workflows.ErrorWorkerLost {
						w.Errorf("run %s is %s: %v", id, r.Status, r.Err)
					}
					got := strings.Count(strings.Join(w.kinds(id), " "), workflows.KindStepCompleted)
					if want := 1 + strings.Count(id, "_") - strings.Count(id, "huge"); got != want {
						w.Errorf("run %s has completed %d steps, want %d", id, got, want)
					}
				}
			})
		})
	}
}

func TestAStepThatKillsItsWorkerWaitsLongerEachTime(t *testing.T) {
	withConverter(t, withAttempts(0), []string{"huge", "a"}, func(w *world, c *converter) {
		c.supervise(w, 5*time.Minute)
		if got := c.called("huge"); got != 9 {
			w.Errorf("it has killed %d workers in five minutes, want 9", got)
		}
		if r, _ := w.Look("a"); r.Status != workflows.Completed {
			w.Errorf("the sound run is %s", r.Status)
		}
	})
}

func TestARunWhoseStepKilledItsWorkerCanBeRetried(t *testing.T) {
	withConverter(t, withAttempts(4), []string{"huge"}, func(w *world, c *converter) {
		c.supervise(w, time.Hour)
		if got := c.called("huge"); got != 4 || w.wait("huge").Status != workflows.Failed {
			w.Fatalf("%d attempts: %v", got, w.kinds("huge"))
		}
		c.mended = true
		w.succeeds(w.RetryFailed("huge", nil, nil))
		completed[int](w, "huge")
	})
}

func TestAStepThatRunsAtMostOnceIsNoSuspect(t *testing.T) {
	withConverter(t, withAttempts(1), []string{"huge", "a"}, func(w *world, c *converter) {
		c.supervise(w, time.Hour)
		for _, id := range []string{"huge", "a"} {
			if r := w.wait(id); c.called(id) != 1 || r.Err == nil || r.Err.Type != workflows.ErrorUnknown {
				w.Errorf("%s ran %d times: %v", id, c.called(id), r.Err)
			}
		}
	})
}

func TestANewCulpritDoesNotFailASuspect(t *testing.T) {
	withConverter(t, withAttempts(2), []string{"slow"}, func(w *world, c *converter) {
		c.supervise(w, time.Minute)
		w.crash()
		c.supervise(w, time.Minute)
		w.start("upload", "huge", nil)
		c.supervise(w, 3*time.Hour)
		completed[int](w, "slow")
	})
}

func TestOrdinaryCrashesDelayLongStepsOnlyBriefly(t *testing.T) {
	runs := []string{"a-slow", "b-slow", "c-slow"}
	withConverter(t, withAttempts(0), runs, func(w *world, c *converter) {
		for range 2 {
			c.supervise(w, time.Minute)
			w.crash()
		}
		began := time.Now()
		for _, id := range runs {
			completed[int](w, id)
		}
		if took := time.Since(began); took.Round(time.Second) != 10*time.Minute+30*time.Second {
			w.Errorf("the steps took %v", took)
		}
	})
}

func TestManyCrashesDelayLongStepsByHalfAnHourAtMost(t *testing.T) {
	withConverter(t, withAttempts(0), []string{"a-endless", "b-endless"}, func(w *world, c *converter) {
		for n := 1; n < 9; n++ {
			c.supervise(w, 33*time.Minute)
			if a, b := c.called("a-endless"), c.called("b-endless"); a != n || b != n {
				w.Errorf("on %d workers, the steps began %d and %d times", n, a, b)
			}
			w.crash()
		}
	})
}

func TestNewCulpritsUseNoAttemptsOfASuspect(t *testing.T) {
	withConverter(t, withAttempts(2), []string{"slow"}, func(w *world, c *converter) {
		c.supervise(w, time.Minute)
		w.crash()
		for _, id := range []string{"huge1", "huge2", "huge3"} {
			c.supervise(w, 2*time.Minute)
			w.start("upload", id, nil)
			<-c.kills
			w.succeeds(w.Cancel(id, "bad upload"))
			w.crash()
		}
		completed[int](w, "slow")
	})
}

func TestAStepThatKeepsKillingItsWorkerPausesItsRun(t *testing.T) {
	withConverter(t, withAttempts(0), []string{"huge"}, func(w *world, c *converter) {
		c.supervise(w, 3*time.Hour)
		if _, details := w.blockedBy("huge"); c.called("huge") != 12 || !strings.Contains(details, workflows.ErrorWorkerLost) {
			w.Errorf("after %d attempts: %s", c.called("huge"), details)
		}
		c.mended = true
		w.succeeds(w.Retry("huge"))
		completed[int](w, "huge")
	})
}
