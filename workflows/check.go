package workflows

import (
	"io"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/workflows/internal/machine"
	"github.com/edri-io/edri/workflows/internal/replay"
)

// CheckEnv names the environment variable that `edri workflow check -- PROGRAM` sets. Its value is a folder of
// histories, which Runner.Run replays instead of executing runs.
//
// If the variable is set, nothing that the program does through edri's packages reaches a cluster. Managers do not
// run, and a client finds an empty cluster that accepts each change and keeps none. The program is ended once its
// histories are replayed.
const CheckEnv = checking.Env

// Check replays a recorded history with other code. It returns a *Divergence if the workflow's code asks for
// another operation than the recorded one, or passes it another input. It returns an *Error if the code panics or
// cannot decode a recorded value.
//
// A run can continue with the code if the error is nil, or a Divergence with InputChanged. For a failed run,
// InputAstray says that its retry would be paused.
func Check(d Defined, history []event.Recorded) error {
	return machine.Check(d.definition(), history)
}

// CheckRecorded calls Check for each *.jsonl file in a folder and its subfolders, with the code of
// the history's type and version. `edri workflow check --dir` writes such files. The error joins
// the errors of all files; missing code is an error too. CheckRecorded returns the number of files,
// so that a test can fail if there are none.
func CheckRecorded(dir string, code ...Defined) (files int, err error) {
	return replay.CheckFolder(dir, definitions(code))
}

// ReadHistory reads a history as `edri workflow history ID -o jsonl` writes it: events in
// JSON, one after the other, or an array of them.
func ReadHistory(r io.Reader) ([]event.Recorded, error) { return replay.ReadHistory(r) }
