package timing

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithItsTimeOrItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Minute, io.EOF)
		defer cancel()
		for _, c := range []struct {
			sleep, at time.Duration
			err       error
		}{{0, 0, nil}, {time.Second, time.Second, nil}, {time.Hour, time.Minute, io.EOF}, {0, time.Minute, io.EOF}} {
			if err := Sleep(ctx, c.sleep); !errors.Is(err, c.err) || time.Since(began) != c.at {
				t.Errorf("%+v: got %v at %v", c, err, time.Since(began))
			}
		}
	})
}

func TestPausesDoubleUpToTheLimit(t *testing.T) {
	b := Backoff{First: 10, Max: 50}
	for range 2 {
		for _, want := range []time.Duration{10, 20, 40, 50, 50} {
			if got := b.Next(); got != want {
				t.Fatalf("got %v, want %v", got, want)
			}
			if got := Jitter(want); got < want/2 || got > want {
				t.Fatalf("the jitter of %v is %v", want, got)
			}
		}
		b.Reset()
	}
}
