package rpcerr

import (
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
)

// Retryable reports whether a call that failed with this code, and had no effect, may succeed later or at another node.
func Retryable(code event.Code) bool {
	switch code {
	case event.CodeNotLeader, event.CodeUnavailable, event.CodeOverloaded, event.CodeDeadlineExceeded:
		return true
	}
	return false
}

// IsTemporary reports whether err has a retryable code.
func IsTemporary(err error) bool { return err != nil && Retryable(From(err).Code) }

// NeedsNewSession reports whether the error only ends the commit session, so that the client can continue with a new
// session.
func NeedsNewSession(code event.Code) bool {
	return code == event.CodeSessionExpired || code == event.CodeEpochChanged ||
		code == event.CodeOutcomeUnknown
}

// MayHaveHappened reports whether a call that failed with err may still have taken effect. That is true if the server
// says so, or if the response was lost.
func MayHaveHappened(err error) bool {
	if err == nil {
		return false
	}
	switch From(err).Code {
	case event.CodeOutcomeUnknown, event.CodeDeadlineExceeded:
		return true
	case event.CodeUnauthenticated, event.CodeDenied, event.CodeInternal:
		return false // a proxy returns these errors before it forwards a call
	}
	return !Answered(err) && !transport.NeverSent(err)
}

// OutcomeUnknown is the error of a commit that was sent and whose result is lost.
func OutcomeUnknown(why string, cause error) error {
	return WithCause(event.Errorf(event.CodeOutcomeUnknown, "%s", why), cause)
}

// TookEffect returns the error for a change that succeeded, but whose result could not be read because of err.
func TookEffect(err error) error {
	if err == nil {
		return nil
	}
	return OutcomeUnknown("the change took effect, but its result could not be read; do not repeat it", err)
}
