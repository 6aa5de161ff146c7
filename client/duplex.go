package client

import (
	"errors"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
)

// streamFailure describes the end of a stream to n, given the error of duplex.Run.
func streamFailure(n *server, err error) failure {
	return failure{n, streamEnd(err), errors.As(err, new(*connect.Error)) && answered(err)}
}

// alarm wakes a stream's sender after a time. Only the sender calls its methods.
type alarm struct {
	timer *time.Timer
	armed bool
	fired atomic.Bool
}

func newAlarm(wake func()) *alarm {
	a := new(alarm)
	a.timer = time.AfterFunc(time.Hour, func() { a.fired.Store(true); wake() })
	a.stop()
	return a
}

// set arms the alarm, unless it is armed already or d is 0.
func (a *alarm) set(d time.Duration) {
	if !a.armed && d > 0 {
		a.timer.Reset(d)
		a.armed = true
	}
}

// rang reports whether the timer has fired, and disarms the alarm if so.
func (a *alarm) rang() bool {
	if !a.fired.CompareAndSwap(true, false) {
		return false
	}
	a.armed = false
	return true
}

// stop disarms the alarm.
func (a *alarm) stop() {
	a.timer.Stop()
	a.armed = false
}
