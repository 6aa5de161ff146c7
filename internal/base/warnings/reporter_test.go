package warnings

import (
	"log/slog"
	"strconv"
	"strings"
	"testing"
)

func newReporter() (Reporter, *strings.Builder) {
	var lines strings.Builder
	return Reporter{Logger: slog.New(slog.NewTextHandler(&lines, nil))}, &lines
}

func TestAWarningIsLoggedOrSilenced(t *testing.T) {
	for silence, logged := range map[string]bool{"": true, "changed,unknown-code": true, "lossy-value, changed-value": false} {
		r, lines := newReporter()
		r.Silence = silence
		r.Warn(ChangedValue, "it is rounded", "field", "Total")
		if got := strings.HasSuffix(lines.String(), `WARN msg="it is rounded" field=Total code=changed-value`+"\n"); got != logged {
			t.Errorf("%q: logged %q", silence, lines)
		}
	}
}

func TestOnceCountsForEachLoggerCodeAndTopic(t *testing.T) {
	for range 2 {
		r, lines := newReporter()
		for range 2 {
			r.Once("a").Warn(ChangedValue, "m")
			r.Once("b").Warn(ChangedValue, "m")
			r.Once("a").Warn(LossyValue, "m")
		}
		if got := strings.Count(lines.String(), "\n"); got != 3 {
			t.Errorf("got %d lines, want 3", got)
		}
	}
}

func TestAFullSetForgetsAndStillWarns(t *testing.T) {
	set := onceSet{seed: logged.seed}
	for i := range 2 * maxLogged {
		if !set.add(slog.Default(), "code", strconv.Itoa(i)) || len(set.keys) > maxLogged {
			t.Fatalf("topic %d is not new, or the set has grown to %d", i, len(set.keys))
		}
	}
}
