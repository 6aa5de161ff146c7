package rpc

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestAResetSoonAfterTheEndOfARequestIsAnAbort(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		unsure     bool
		resetAfter time.Duration
		want       error
	}{
		"in time":            {true, 49 * time.Millisecond, context.Canceled},
		"too late":           {true, 51 * time.Millisecond, nil},
		"after abort.Header": {false, time.Millisecond, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, reset := context.WithCancel(t.Context())
			defer time.AfterFunc(c.resetAfter, reset).Stop()
			got := new(ServedStream).receive(ctx, c.unsure, func() ([]byte, error) { return nil, io.EOF })
			if !errors.Is(got, c.want) {
				t.Errorf("a reset %s: got %v, want %v", name, got, c.want)
			}
		})
	}
}
