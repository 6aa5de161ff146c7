package client

import (
	"errors"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
)

// streamFailure converts the error with which duplex.Run ended a stream into a failed attempt at server n.
func streamFailure(n *server, err error) failure {
	return failure{n, streamEnd(err), errors.As(err, new(*connect.Error)) && answered(err)}
}

// alarm is a timer that wakes the goroutine that sends on a stream. Only that goroutine calls its methods.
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

// set starts the timer with the duration d, unless the timer is already set or d is 0.
func (a *alarm) set(d time.Duration) {
	if !a.armed && d > 0 {
		a.timer.Reset(d)
		a.armed = true
	}
}

// rang reports whether the timer has fired. If so, the timer can be set again.
func (a *alarm) rang() bool {
	if !a.fired.CompareAndSwap(true, false) {
		return false
	}
	a.armed = false
	return true
}

// stop cancels the timer.
func (a *alarm) stop() {
	a.timer.Stop()
	a.armed = false
}
