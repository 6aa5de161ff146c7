package warnings

import (
	"log/slog"
	"strconv"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
)

func newReporter() (Reporter, *strings.Builder) {
	var lines strings.Builder
	return Reporter{Logger: slog.New(slog.NewTextHandler(&lines, nil))}, &lines
}

func TestAWarningIsLoggedSilencedOrRefused(t *testing.T) {
	for _, c := range []struct {
		warning         Warning
		defaults        defaults.Version
		silence         string
		logged, refused bool
	}{
		{warning: EmptyValue, logged: true},
		{warning: EmptyValue, defaults: defaults.V06, silence: "empty,unknown-code", logged: true},
		{warning: EmptyValue, silence: "lossy-value, empty-value"},
		{warning: EmptyValue, defaults: defaults.V07, refused: true},
		{warning: EmptyValue, defaults: defaults.V07, silence: "empty-value", refused: true},
		{warning: ChangedValue, defaults: defaults.V07, logged: true},
	} {
		r, lines := newReporter()
		r.Defaults, r.Silence = c.defaults, c.silence
		err := r.Warn(c.warning, "it is empty", "option", "Types")
		if got := strings.HasSuffix(lines.String(), `WARN msg="it is empty" option=Types code=`+c.warning.Code+"\n"); got != c.logged {
			t.Errorf("%+v: logged %q", c, lines)
		}
		if (err != nil) != c.refused {
			t.Errorf("%+v: got the error %v", c, err)
		}
		if err != nil && (event.CodeOf(err) != event.CodeInvalid || !strings.HasSuffix(err.Error(), `it is empty (option "Types") [empty-value]`)) {
			t.Errorf("got the error %v", err)
		}
	}
}

func TestOnceCountsForEachLoggerCodeAndTopic(t *testing.T) {
	for range 2 {
		r, lines := newReporter()
		for range 2 {
			r.Once("a").Warn(EmptyValue, "m")
			r.Once("b").Warn(EmptyValue, "m")
			r.Once("a").Warn(LossyValue, "m")
		}
		if got := strings.Count(lines.String(), "\n"); got != 3 {
			t.Errorf("got %d lines, want 3", got)
		}
		r.Defaults = defaults.V07
		if r.Once("a").Warn(EmptyValue, "m") == nil {
			t.Error("an earlier warning has turned off the error")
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
