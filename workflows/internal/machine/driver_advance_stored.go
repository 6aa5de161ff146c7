package machine

import "github.com/edri-io/edri/internal/format/run"

// This file serves runs that follow the oldest replay rules, replayrules.EachInput: their code gets one
// input at a time. Such a run began below feature level 2, or on a worker that knew no later rules. A run
// keeps its rules until it ends.

// callEach calls the workflow's code separately for each waiting input, as replayrules.EachInput requires.
func (d *Driver) callEach(a *run.Advance) {
	for bytes := 0; !d.m.outcome.halted() && d.hasRoom(bytes); {
		n, ok := d.giveNext(a)
		if !ok {
			return
		}
		d.m.callCode()
		bytes += n
	}
}
