package workflows

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/base/checking"
)

// CheckEnv names the environment variable that `edri workflow check -- PROGRAM` sets. Its value is
// a folder of histories, which Runner.Run replays instead of working. If it is set, nothing that
// the program does through edri's packages reaches a cluster. Managers do not run, and a client
// finds an empty cluster that accepts each change and keeps none. The program is ended once its
// histories are replayed.
const CheckEnv = checking.Env

// CheckResults is the name of the results file in the folder of CheckEnv. A Runner adds one
// CheckResult, as a line of JSON, for each history whose code it has.
const CheckResults = "results"

// CheckResult is the result of replaying a history.
type CheckResult struct {
	File  string `json:"file"`            // within the folder
	Error string `json:"error,omitempty"` // why the replay failed
	// GoesOn says that Error is only about a changed input, which does not pause the run.
	GoesOn bool `json:"goes_on,omitempty"`
	// Astray says that Error is about an effect id that may go astray: InputAstray or InputMoved.
	Astray bool `json:"astray,omitempty"`
}

const (
	// A program that is to replay histories is ended if no Runner runs within startWithin,
	startWithin = time.Minute
	// if no other Runner runs within nextWithin, which may have code for histories that are
	// left,
	nextWithin = 5 * time.Second
	// and otherwise after returnWithin, in which most programs end by themselves.
	returnWithin = 300 * time.Millisecond
)

func init() {
	if checking.On() {
		checking.Expect(startWithin)
	}
}

// checkInstead replays the histories in a folder, and has the program end. CheckResults have the
// result of each. The error says only how many cannot go on: the checking program tells the
// rest.
func (r *Runner) checkInstead(check *checking.Check) error {
	check.Begin()
	dir, next := check.Folder, nextWithin
	defer func() { check.Done(next) }()
	if _, err := addResults(filepath.Join(dir, CheckResults), nil); err != nil { // the file shows that the replay has begun
		return fmt.Errorf("write results of a check: %w", err)
	}
	files, results, err := r.replayFolder(dir)
	if err != nil {
		return fmt.Errorf("read histories: %w", err)
	}
	known, err := addResults(filepath.Join(dir, CheckResults), results)
	if err != nil {
		return fmt.Errorf("write results of a check: %w", err)
	}
	if known == files {
		next = returnWithin
	}
	results = slices.DeleteFunc(results, func(r CheckResult) bool { return checking.IsOfFailedRun(r.File) && !r.Astray })
	bad := 0
	for _, result := range results {
		if result.Error != "" && !result.GoesOn {
			bad++
		}
	}
	if bad > 0 && !check.Hosted { // an SDK would show the error as its own crash
		return fmt.Errorf("%d of %d histories cannot go on with this code", bad, len(results))
	}
	return nil
}

// replayFolder replays the histories that the runner has code for. files is how many there
// are in all: another runner of the program may have code for the others.
func (r *Runner) replayFolder(dir string) (files int, results []CheckResult, err error) {
	code := make([]Defined, len(r.defs))
	for i, d := range r.defs {
		code[i] = d
	}
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".jsonl" {
			return err
		}
		files++
		failed := checkFile(path, code)
		if errors.Is(failed, errNoCode) {
			return nil
		}
		file, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		result := CheckResult{File: file}
		if failed != nil {
			result.Error = failed.Error()
			d, ok := errors.AsType[*Divergence](failed)
			result.GoesOn = ok && d.Input == InputChanged
			result.Astray = ok && (d.Input == InputAstray || d.Input == InputMoved)
		}
		results = append(results, result)
		return nil
	})
	return files, results, err
}

// addResults adds results to a file, and returns of how many histories it has some.
func addResults(path string, results []CheckResult) (known int, err error) {
	var lines []byte
	for _, result := range results {
		lines = append(append(lines, mustMarshal(result)...), '\n')
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return 0, err
	}
	_, err = f.Write(lines)
	if err := errors.Join(err, f.Close()); err != nil {
		return 0, err
	}
	if lines, err = os.ReadFile(path); err != nil {
		return 0, err
	}
	seen := map[string]bool{}
	for line := range bytes.Lines(lines) {
		var result CheckResult
		if err := json.Unmarshal(line, &result); err != nil {
			return 0, err
		}
		seen[result.File] = true
	}
	return len(seen), nil
}
