package machine

import "slices"

// Only runs from before replayrules.Defaults07 need this file. Their code gets the error about a step's oversized result,
// and the step blocks the run only if the code does not catch that error.

// mustBlock reports whether a step with an oversized result must block the run, because the workflow's code
// would neither use nor undo its work.
func (s *oversize) mustBlock(seq uint64) bool {
	if s.uncaught != nil && s.uncaught.seq == seq {
		return true
	}
	succeeds := s.outcome.end != nil && s.outcome.end.Err == nil
	return !succeeds && slices.ContainsFunc(s.results, func(r oversizedResult) bool { return r.late && r.seq == seq })
}
