package run

// CheckResults is the name of the results file in the folder of CheckEnv. A Runner adds one
// CheckResult, as a line of JSON, for each history whose code it has.
const CheckResults = "results"

// CheckResult is the result of replaying a history.
type CheckResult struct {
	File  string `json:"file"`            // the history's path, relative to the folder
	Error string `json:"error,omitempty"` // why the replay failed
	// GoesOn says that Error is only about a changed input of a step or another call, which does not pause the run.
	GoesOn bool `json:"goes_on,omitempty"`
	// Astray says that Error is about an effect id that may no longer belong to the same work: InputAstray or
	// InputMoved.
	Astray bool `json:"astray,omitempty"`
	// Answered says that the run would be paused without a ChangeAnswer that the cluster has.
	Answered bool `json:"answered,omitempty"`
}
