// Package changes has the questions that a deploy raises about a run's unfinished calls, and a person's answers.
//
// If new code changes, renames or drops an unfinished call, only a person knows whether the code still means the same
// work. Workers, the engine and `edri workflow check` share this package, so that they agree on what an answer covers.
//
//	worker   pauses the run; the details list each Call under "unfinished"
//	engine   finds an Answer for each Call; records them in the event changes.answered, instead of the pause
//	         ends the old call if it is other work, and then gives the run the input call.dropped
//	worker   reads that event before each replay
//
// Apply calls Decide and Encode, so their results never change.
package changes
