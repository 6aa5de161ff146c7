package workflows

// When a run continues as new, its unreceived signals go to the next run. A few are sent with the End command.
// They become part of the next run's first event, so its code has them from the start. The rest are sent in
// advances before the end, in batches that fit a commit. All these signals are in the history, so another worker
// can restart the transfer.
const (
	maxEndSignals     = 400
	maxEndSignalBytes = 256 << 10
	maxCarry          = 500
	maxCarryBytes     = 512 << 10
)

// size estimates the length of a signal in JSON.
func (s *Signal) size() int { return 2*len(s.Name) + len(s.Input) + 24 }

// within returns the length of the longest prefix of signals that fits both limits.
func within(signals []Signal, most, mostBytes int) int {
	n := 0
	for bytes := 0; n < len(signals) && n < most; n++ {
		bytes += signals[n].size()
		if bytes > mostBytes {
			break
		}
	}
	return n
}

// withEnd returns how many signals are sent with the End command. If other signals must be sent ahead, the number
// is also limited by the space in the next run's first event. memo is the size of the memo in that event.
func (e *End) withEnd(memo int) int {
	n := within(e.Signals, maxEndSignals, maxEndSignalBytes)
	if n == len(e.Signals) {
		return n // signals that do not fit into the first event are added after it
	}
	return within(e.Signals[:n], n, min(maxEndSignalBytes, maxPayload-len(e.Next.Input)-memo-maxAttributes))
}

// sendAhead removes the End command from an advance if signals must still be sent before it, and reports whether
// it did. If the advance is then empty, it gets the next batch of signals.
func (r *live) sendAhead(a *Advance) bool {
	last := len(a.Records) - 1
	if last < 0 {
		return false
	}
	end, ok := a.Records[last].Do.(End)
	if !ok || len(end.Signals) == 0 {
		return false
	}
	n := end.withEnd(len(r.m.begun.Memo))
	ahead := end.Signals[n:]
	switch {
	case len(ahead) == 0:
		return false
	case len(ahead) == r.ahead:
		// Insist, so that newer signals go to the next run too. The code cannot see them any more.
		end.Carried, end.Signals, end.Insist = r.ahead, end.Signals[:n], true
		a.Records[last].Do = end
		return false
	}
	r.m.out = a.Records[last:]
	a.Records = a.Records[:last:last]
	if last == 0 {
		n := max(1, within(ahead[r.ahead:], maxCarry, maxCarryBytes))
		a.CarryFrom, a.Carry = r.ahead, ahead[r.ahead:r.ahead+n]
	}
	return true
}

// unreceived returns the number and the approximate size of the signals that the code has not received.
func (m *machine) unreceived() (signals, bytes int) {
	for i := range m.unread {
		s := Signal{Name: m.unread[i].Name, Input: m.unread[i].Input}
		bytes += s.size()
	}
	return len(m.unread), bytes
}
