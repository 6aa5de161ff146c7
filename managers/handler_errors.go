package managers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/internal/base/lossless"
)

// maxReasonBytes is how much of a reason is kept.
const maxReasonBytes = 8 << 10

// ErrSkip is returned by a handler to mark its event as done, without effects.
var ErrSkip = errors.New("done without effect")

// Reject wraps an error so that a handler's event goes to the dead letters at once, with err as the
// reason. It also ends the attempts of a workflow's step.
func Reject(err error) error { return &verdict{verb: Park, err: orUnknown(err), declared: true} }

// park is Reject for a failure that the handler may not expect, such as data that cannot be decoded.
func park(err error) error { return &verdict{verb: Park, err: orUnknown(err)} }

// levelOf returns the log level of a handler's error. The handler's own Reject is an outcome, and no warning.
func levelOf(err error) slog.Level {
	if v, ok := errors.AsType[*verdict](err); ok && v.declared {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}

// RetryAfter wraps an error so that the event is redelivered after wait, instead of the
// subscription's backoff. The limit max_deliver still applies. It also sets the wait
// before the next attempt of a workflow's step.
func RetryAfter(err error, wait time.Duration) error {
	return &verdict{verb: Nak, delay: wait, err: orUnknown(err)}
}

// verdict is an error that says how the delivery ends.
type verdict struct {
	verb     Verb
	delay    time.Duration
	err      error
	declared bool // the handler has called Reject
}

func (v *verdict) Error() string { return v.err.Error() }
func (v *verdict) Unwrap() error { return v.err }

// Settlement lets package workflows apply the verdict to a step.
func (v *verdict) Settlement() Settlement { return Settlement{Verb: v.verb, Delay: max(0, v.delay)} }

// orUnknown is err, or an error where a handler has none to tell: that it rejects must
// not get lost.
func orUnknown(err error) error {
	if err == nil {
		return errors.New("the handler gave no reason")
	}
	return err
}

// settlementOf says how a delivery ends whose handler returned an error.
func settlementOf(ctx context.Context, err error) Settlement {
	if errors.Is(err, ErrSkip) {
		return Settlement{Verb: Skip}
	}
	s := Settlement{Verb: Nak}
	if v, ok := errors.AsType[*verdict](err); ok {
		s = v.Settlement()
	} else if _, ok := errors.AsType[lossless.Refused](err); ok {
		s.Verb = Park
	}
	reason := err.Error()
	// "context canceled" does not say whether it was the time or the lease.
	if cause := context.Cause(ctx); cause != nil && errors.Is(err, ctx.Err()) && !strings.Contains(reason, cause.Error()) {
		reason = fmt.Sprintf("%s: %v", reason, cause)
	}
	s.Reason = cut(reason, maxReasonBytes)
	return s
}

// cut returns valid UTF-8 of at most n bytes.
func cut(s string, n int) string {
	if len(s) > n {
		for n > 0 && !utf8.RuneStart(s[n]) {
			n--
		}
		s = s[:n]
	}
	return strings.ToValidUTF8(s, "\uFFFD")
}
