package workflows

// This file serves runs that follow replayrules.EachInput. Such a run began below feature level 2, or on a
// worker that knew no later rules. A run keeps its rules until it ends.

// callEach calls the code separately for each waiting input, as replayrules.EachInput requires.
func (r *live) callEach(a *Advance) {
	for bytes := 0; !r.m.halted() && r.hasRoom(bytes); {
		n, ok := r.giveNext(a)
		if !ok {
			return
		}
		r.m.callCode()
		bytes += n
	}
}
