package frames

import "github.com/edri-io/edri/event"

// A message of a kept tunnel is open from when the handler's code has received it until a mark covers it.

// gave notes that the program has received a message.
func (e *End) gave(number uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.in.beforeGiven, e.in.given = e.in.given, number
}

// Received returns the number of the last message that the program has received, or 0.
func (e *End) Received() uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.in.given
}

// OnlyOpen returns the input for a Commit that names none. If several messages are open, nobody knows which of them are
// handled. OnlyOpen then stops the End, so that the attempt fails even if the handler ignores the error.
func (e *End) OnlyOpen() (uint64, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.in.beforeGiven > e.commit.mark.Read {
		e.stopLocked(event.Errorf(event.CodeInvalid,
			"the handler has received several messages that no commit covers, up to message %d; name the last one that is handled with CommitThrough", e.in.given))
		return 0, e.stopped
	}
	return e.in.given, nil
}

// MarkLateReplies marks the output as final if this attempt has committed input, and no message is open. No retry
// receives that input, so none would repeat the replies that have followed its commit.
func (e *End) MarkLateReplies() {
	e.mu.Lock()
	defer e.mu.Unlock()
	before := e.commit.mark
	if before.Read > e.cfg.Mark.Read && before.Read >= e.in.given {
		e.commit.mark = e.markLocked(before.Read, &e.out.sent)
		e.scheduleLocked()
	}
}
