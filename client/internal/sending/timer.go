package sending

import (
	"sync/atomic"
	"time"
)

// Alarm is a timer that wakes the goroutine that sends on a stream. Only that goroutine calls its methods.
type Alarm struct {
	timer *time.Timer
	Armed bool
	fired atomic.Bool
}

// NewAlarm returns an alarm that is not set. It calls wake when it fires.
func NewAlarm(wake func()) *Alarm {
	a := new(Alarm)
	a.timer = time.AfterFunc(time.Hour, func() { a.fired.Store(true); wake() })
	a.Stop()
	return a
}

// Set starts the timer with the duration d, unless the timer is already set or d is 0.
func (a *Alarm) Set(d time.Duration) {
	if !a.Armed && d > 0 {
		a.timer.Reset(d)
		a.Armed = true
	}
}

// Rang reports whether the timer has fired. If so, the timer can be set again.
func (a *Alarm) Rang() bool {
	if !a.fired.CompareAndSwap(true, false) {
		return false
	}
	a.Armed = false
	return true
}

// Stop cancels the timer.
func (a *Alarm) Stop() {
	a.timer.Stop()
	a.Armed = false
}
