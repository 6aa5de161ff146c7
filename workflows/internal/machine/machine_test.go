package machine

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
)

// begun returns a machine of code that has begun, and is live.
func begun(t *testing.T, code func(Context) error) *Machine {
	t.Helper()
	f := define("test", 1, func(ctx Context, _ struct{}) (int, error) { return 0, code(ctx) })
	m := New(f, run.Run{ID: "r", Number: 1}, Config{StuckAfter: time.Second})
	t.Cleanup(m.Close)
	m.replay.live.Store(true)
	m.feed(input{kind: run.KindStarted, time: time.Unix(1, 0), data: run.MustMarshal(run.Started{Type: "test", Version: 1, Seed: "1"})})
	return m
}

// An entry about something that was never asked for is not the code's, and not believed.
func TestEntriesOfNothingAreADivergence(t *testing.T) {
	t.Parallel()
	for kind, data := range map[string]any{
		run.KindTimerFired:     run.Seq{Seq: 7},
		run.KindResponse:       run.ResponseReceived{Seq: 7},
		run.KindRequestExpired: run.Seq{Seq: 7},
		run.KindEvent:          run.EventReceived{Seq: 7},
		run.KindChildCompleted: run.ChildEnded{Seq: 7},
		run.KindStepCompleted:  run.StepRecord{Seq: 1, Name: "none"}, // it is a timer
		"unknown":              run.Note{},
	} {
		m := begun(t, func(ctx Context) error { return sleep(ctx, time.Hour) })
		in := input{kind: kind, time: time.Unix(2, 0), data: run.MustMarshal(data)}
		in.record = &run.Record{Entry: 1, Kind: kind, Data: in.data}
		m.feed(in)
		var d *run.Divergence
		if m.outcome.halt == nil || !errors.As(m.outcome.halt.err, &d) {
			t.Errorf("%s: %+v", kind, m.outcome.halt)
		}
	}
}

// Late entries for canceled operations are passed over.
func TestLateEntriesArePassedOver(t *testing.T) {
	t.Parallel()
	m := begun(t, func(ctx Context) error {
		scope, cancel := WithCancel(ctx)
		StartTimer(scope, time.Hour)
		AwaitEvent(scope, Match{Type: "t"})
		StartRequest(scope, "q", RequestOptions{}, 1)
		cancel()
		return sleep(ctx, time.Hour)
	})
	for kind, data := range map[string]any{run.KindTimerFired: run.Seq{Seq: 1}, run.KindEvent: run.EventReceived{Seq: 2}, run.KindRequestExpired: run.Seq{Seq: 3}} {
		m.feed(input{kind: kind, time: time.Unix(2, 0), data: run.MustMarshal(data)})
	}
	if m.outcome.halt != nil {
		t.Fatal(m.outcome.halt.err)
	}
	m.feed(input{kind: run.KindTimerFired, time: time.Unix(3, 0), data: run.MustMarshal(run.Seq{Seq: 4})})
	if m.outcome.end == nil || m.outcome.end.Status != run.Completed {
		t.Errorf("end %+v", m.outcome.end)
	}
}

// The same inputs make the same records, whatever maps and goroutines do.
func TestTheSameInputsMakeTheSameRecords(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	play := func() string {
		m := begun(t, func(ctx Context) error {
			scope, cancel := WithCancel(ctx)
			for range 50 {
				Go(ctx, func(ctx Context) (int, error) {
					StartTimer(scope, time.Hour)
					StartRequest(scope, "q", RequestOptions{}, fmt.Sprint(Random(ctx).Uint64()))
					return 0, sleep(scope, time.Hour)
				})
			}
			if err := sleep(ctx, time.Minute); err != nil {
				return err
			}
			cancel()
			return nil
		})
		m.feed(input{kind: run.KindTimerFired, time: time.Unix(61, 0), data: run.MustMarshal(run.Seq{Seq: 1})})
		out, _ := m.recorder.take(len(m.recorder.out), &new(run.Advance).Effects)
		data, err := json.Marshal(out)
		if err != nil || m.outcome.end == nil {
			t.Fatal(err, m.outcome.halt)
		}
		return string(data)
	}
	first := play()
	for range 20 {
		if again := play(); again != first {
			t.Fatalf("got  %s\nwant %s", again, first)
		}
	}
}

// Effects without the record of their step must not be.
func TestADivergenceTakesTheEffectsToo(t *testing.T) {
	t.Parallel()
	m := begun(t, func(ctx Context) error { return sleep(ctx, time.Hour) })
	m.feed(input{kind: run.KindTimerFired, data: run.MustMarshal(run.Seq{Seq: 7})})
	d := &Driver{m: m}
	a := &run.Advance{Records: []run.Record{{Kind: run.KindStepCompleted}}, Effects: managers.Emit("s", "t", nil)}
	if d.reportHalt(a, func() iter.Seq2[event.Recorded, error] { return nil }); len(a.Records) > 0 || len(a.Effects.Appends) > 0 || a.Block.Reason != reasonDivergence {
		t.Errorf("advance %+v", a)
	}
}
