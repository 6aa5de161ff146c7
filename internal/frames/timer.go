package frames

import "time"

// timer calls a function once after a time. End.mu guards it, and the function calls rang.
type timer struct {
	t     *time.Timer
	armed bool
}

// set arms the timer unless it is armed. f is the same in every call.
func (t *timer) set(d time.Duration, f func()) {
	switch {
	case t.armed:
	case t.t == nil:
		t.t = time.AfterFunc(d, f)
	default:
		t.t.Reset(d)
	}
	t.armed = true
}

func (t *timer) rang() { t.armed = false }

func (t *timer) stop() {
	if t.armed {
		t.t.Stop()
		t.armed = false
	}
}
