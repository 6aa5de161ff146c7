package workflows

import "github.com/edri-io/edri/managers"

// size estimates the bytes that a record and its command need in a commit. The worker uses it to split a
// run's progress over several commits if one would be too large.
func (r *Record) size() int {
	n := len(r.Data)
	switch c := r.Do.(type) {
	case SendRequest:
		n += len(c.Event.Data)
	case AwaitEvent:
		n += len(r.Data)
		if c.Filter != nil {
			n += len(mustMarshal(c.Filter))
		}
	case StartChild:
		n += len(c.Start.Input) + len(c.Start.Memo)
	case Send:
		n += c.size()
	case FinishUpdate:
		n += len(c.Result)
	case End:
		n += c.size()
	}
	return n
}

func (e *End) size() int {
	n := len(e.Result)
	if e.Next != nil {
		n += len(e.Next.Input)
	}
	signals := 0
	for i := range e.Signals {
		signals += e.Signals[i].size()
	}
	return n + min(signals, maxEndSignalBytes) // further signals are sent in earlier commits
}

// effectsSize estimates the bytes that effects need in a commit.
func effectsSize(e *managers.Effects) (n int) {
	for i := range e.Appends {
		n += len(e.Appends[i].Event.Data)
	}
	for i := range e.Keys {
		n += len(e.Keys[i].Value)
	}
	for i := range e.Runs {
		n += len(e.Runs[i].Input) + len(e.Runs[i].SignalInput)
	}
	return n
}

func (s *Send) size() (n int) {
	if s.Start != nil {
		n += len(s.Start.Input) + len(s.Start.Memo)
	}
	if signal := s.signal(); signal != nil {
		n += len(signal.Input)
	}
	if s.Later != nil {
		n += len(s.Later.Event.Data)
	}
	return n
}

func (s *Send) signal() *Signal {
	if s.Start != nil {
		return s.Start.Signal
	}
	return s.Signal
}
