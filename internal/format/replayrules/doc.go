// Package replayrules names the versions of the rules by which a worker calls and replays the
// code of a workflow.
//
// Every new run begins with the newest rules, and keeps them through retries and resets. The other
// rules serve the stored runs of earlier releases. In messages and rows, 0 means that no rules are
// given. Released rules never change: add a version.
//
// Code compares rules with these names only; internal/project/levels_test.go checks that.
package replayrules

const (
	// EachInput calls the code with each input alone, and the run's time is the input's time.
	// So the code misses signals that follow the input, and time stands still between inputs.
	EachInput = 1

	// AllInputs calls the code once with all inputs that have come, and the run's time is the
	// cluster's time. An event behind the inputs (workflows.KindCalled) records their number,
	// unless it is one, and the time, if the code asked for it. A history without such events
	// means the same under both rules, so a replay follows the events alone.
	AllInputs = 2

	// Repaired replays a history that a person has repaired: it has discounted failures
	// (run.ResetRecord.Failures) or a step's result that the person gave
	// (run.StepResolved). The code is still called by the run's own rules.
	Repaired = 3

	// Permits replays a history with permits of steps, or with things that the code has sent to other runs
	// or delayed. The code is still called by the run's own rules.
	Permits = 4

	// HashedIDs calls the code as AllInputs does, and makes the ids of steps and of other calls from the
	// run's key. Under earlier rules, ids are counted. A run needs a key for these rules.
	HashedIDs = 5
)

// Newest are the rules with which every new run begins.
const Newest = Defaults07

// OfRuns reports whether a run can have these rules. The other versions only describe what a history contains.
func OfRuns(rules uint32) bool {
	return rules == EachInput || rules == AllInputs || rules == HashedIDs || rules == Defaults07
}
