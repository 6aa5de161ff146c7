package machine

import "github.com/edri-io/edri/internal/format/run"

// within returns the length of the longest prefix of signals that stays within the given count and the given size.
func within(signals []run.Signal, most, mostBytes int) int {
	n := 0
	for bytes := 0; n < len(signals) && n < most; n++ {
		bytes += run.SignalSize(&signals[n])
		if bytes > mostBytes {
			break
		}
	}
	return n
}

// withEnd returns how many unread signals the End command carries to the next run, when a run continues as new.
//
// If the other signals need earlier commits, the number is also limited by the space in the next run's first event.
// The argument is the space that the run's metadata (memo) takes there.
func withEnd(e *run.End, memo int) int {
	n := within(e.Signals, run.MaxEndSignals, run.MaxEndSignalBytes)
	if n == len(e.Signals) {
		return n // signals that do not fit into the first event are added after it
	}
	return within(e.Signals[:n], n, min(run.MaxEndSignalBytes, run.MaxPayload-len(e.Next.Input)-memo-run.MaxAttributes))
}

// sendAhead delays the end of a run that continues as new, while unread signals must still be passed to the
// next run. It removes the End command from the commit, and reports whether it did. If the commit is then
// empty, sendAhead adds the next batch of signals.
func (d *Driver) sendAhead(a *run.Advance) bool {
	last := len(a.Records) - 1
	if last < 0 {
		return false
	}
	end, ok := a.Records[last].Do.(run.End)
	if !ok || len(end.Signals) == 0 {
		return false
	}
	n := withEnd(&end, len(d.m.begun.Memo))
	ahead := end.Signals[n:]
	switch {
	case len(ahead) == 0:
		return false
	case len(ahead) == d.ahead:
		// Set End.Insist, so that newer signals go to the next run too. The workflow's code cannot see them any more.
		end.Carried, end.Signals, end.Insist = d.ahead, end.Signals[:n], true
		a.Records[last].Do = end
		return false
	}
	d.m.recorder.out = a.Records[last:]
	a.Records = a.Records[:last:last]
	if last == 0 {
		n := max(1, within(ahead[d.ahead:], run.MaxCarry, run.MaxCarryBytes))
		a.CarryFrom, a.Carry = d.ahead, ahead[d.ahead:d.ahead+n]
	}
	return true
}

// unreceived returns the number and the approximate size of the signals that the workflow's code has not received.
func (box *inbox) unreceived() (signals, bytes int) {
	for i := range box.unread {
		s := run.Signal{Name: box.unread[i].Name, Input: box.unread[i].Input}
		bytes += run.SignalSize(&s)
	}
	return len(box.unread), bytes
}
