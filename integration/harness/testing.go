package harness

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"
)

// Soak says whether to run the long campaigns.
func Soak() bool { return os.Getenv("EDRI_SOAK") != "" }

// Within returns a context that ends a test which hangs. d is enough on a machine of its own, as in
// the long campaigns. Elsewhere the machine may be busy, and a test gets more time.
func Within(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	if !Soak() {
		d += min(4*d, 4*time.Minute)
	}
	ctx, cancel := context.WithTimeoutCause(t.Context(), d, fmt.Errorf("not done within %v", d))
	t.Cleanup(cancel)
	return ctx
}

// AtMost holds a time to the limit that the cluster promises on a machine of its
// own, which is that of the long campaigns, run alone; beside other tests to twice
// that.
func AtMost(t *testing.T, what string, got, promised time.Duration) {
	t.Helper()
	limit := promised
	if !Soak() {
		limit *= 2
	}
	t.Logf("%s: %v, promised %v", what, got.Round(time.Millisecond), promised)
	if got > limit {
		t.Errorf("%s: %v, want %v at most", what, got.Round(time.Millisecond), limit)
	}
}

// Must ends the test at the first error.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// WaitUntil polls a condition until ctx ends.
func WaitUntil(t *testing.T, ctx context.Context, holds func() bool) {
	t.Helper()
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for !holds() {
		select {
		case <-ctx.Done():
			t.Fatalf("condition not met: %v", context.Cause(ctx))
		case <-ticker.C:
		}
	}
}
