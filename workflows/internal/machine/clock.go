package machine

import "time"

// clock is the time that a run's code sees. It follows the inputs.
type clock struct {
	now       time.Time
	readClock bool // the code has read the time outside of a replay

	// The parts of the machine that it uses.
	call *call
}

// time returns the time that the workflow's code sees. In a run that follows replayrules.AllInputs, this is the
// cluster's time when the code was called. That time must then be recorded, so that a replay sees it too.
func (k *clock) time() time.Time {
	c := k.call
	c.looked = true
	k.readClock = k.readClock || c.live
	if c.at.After(k.now) {
		k.now, c.read = c.at, true
	}
	return k.now
}

// stamp returns the time to put on the history record of an operation that the workflow's code asks for.
func (k *clock) stamp() time.Time {
	if k.call.at.After(k.now) {
		return k.call.at
	}
	return k.now
}
