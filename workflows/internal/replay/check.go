package replay

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

const (
	// nextWithin is how long the program has to start another Runner, if some histories have no result yet.
	nextWithin = 5 * time.Second
	// returnWithin is how long the program has to exit by itself, once all histories have a result.
	returnWithin = 300 * time.Millisecond
)

// CheckInstead replays the histories in a folder, and schedules the exit of the process. It writes each result to
// the file CheckResults. Its error only counts the failures, because `edri workflow check` prints the details.
func CheckInstead(check *checking.Check, code []*machine.Definition) error {
	check.Begin()
	dir, next := check.Folder, nextWithin
	defer func() { check.Done(next) }()
	// Create the file now, to show that the replay has begun.
	if _, err := addResults(filepath.Join(dir, run.CheckResults), nil); err != nil {
		return fmt.Errorf("write results of a check: %w", err)
	}
	names := make([]string, len(code))
	for i, d := range code {
		names[i] = d.Name
	}
	if err := checking.AddServed(dir, names); err != nil {
		return fmt.Errorf("write results of a check: %w", err)
	}
	files, results, err := replayFolder(dir, code)
	if err != nil {
		return fmt.Errorf("read histories: %w", err)
	}
	known, err := addResults(filepath.Join(dir, run.CheckResults), results)
	if err != nil {
		return fmt.Errorf("write results of a check: %w", err)
	}
	if known == files {
		next = returnWithin
	}
	// The command judges the failed runs, because only the cluster knows how it would retry them.
	results = slices.DeleteFunc(results, func(r run.CheckResult) bool { return checking.IsOfFailedRun(r.File) })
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

// replayFolder replays the histories that the runner has code for. The returned count includes all histories in the
// folder, because another runner of the program may have code for the others.
func replayFolder(dir string, code []*machine.Definition) (files int, results []run.CheckResult, err error) {
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".jsonl" {
			return err
		}
		files++
		answered, failed := checkFile(path, code)
		if errors.Is(failed, errNoCode) {
			return nil
		}
		file, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		result := run.CheckResult{File: file, Answered: answered}
		if failed != nil {
			result.Error = failed.Error()
			d, ok := errors.AsType[*run.Divergence](failed)
			result.GoesOn = ok && d.Input == run.InputChanged
			result.Astray = ok && (d.Input == run.InputAstray || d.Input == run.InputMoved)
		}
		results = append(results, result)
		return nil
	})
	return files, results, err
}

// addResults appends results to a file, and returns the number of histories that now have a result there.
func addResults(path string, results []run.CheckResult) (known int, err error) {
	var lines []byte
	for _, result := range results {
		lines = append(append(lines, run.MustMarshal(result)...), '\n')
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
		var result run.CheckResult
		if err := json.Unmarshal(line, &result); err != nil {
			return 0, err
		}
		seen[result.File] = true
	}
	return len(seen), nil
}

// ReadHistory implements workflows.ReadHistory.
func ReadHistory(r io.Reader) ([]event.Recorded, error) {
	in := bufio.NewReader(r)
	d := json.NewDecoder(in)
	for {
		c, err := in.ReadByte()
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read history: %w", err)
		}
		if strings.IndexByte(" \t\r\n", c) >= 0 {
			continue
		}
		if err := in.UnreadByte(); err != nil {
			return nil, fmt.Errorf("read history: %w", err)
		}
		if c == '[' {
			var history []event.Recorded
			if err := d.Decode(&history); err != nil {
				return nil, fmt.Errorf("read history: %w", err)
			}
			return history, nil
		}
		break
	}
	var history []event.Recorded
	for {
		var e event.Recorded
		switch err := d.Decode(&e); {
		case errors.Is(err, io.EOF):
			return history, nil
		case err != nil:
			return nil, fmt.Errorf("read history: event %d: %w", len(history)+1, err)
		}
		history = append(history, e)
	}
}

// checkFile replays the history in a file. It reports whether the run needs the answers in the file's folder.
func checkFile(path string, code []*machine.Definition) (answered bool, _ error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	history, err := ReadHistory(f)
	if err != nil {
		return false, err
	}
	var began run.Started
	if len(history) == 0 || history[0].Type != run.HistoryPrefix+run.KindStarted || json.Unmarshal(history[0].Data, &began) != nil {
		return false, errors.New("is not the history of a run; export one with 'edri workflow history ID -o jsonl'")
	}
	for _, e := range history {
		var moved run.MoveRecord
		if e.Type == run.HistoryPrefix+run.KindMoved && json.Unmarshal(e.Data, &moved) == nil {
			began.Version = moved.Version
		}
	}
	for _, d := range code {
		if d.Name == began.Type && d.Version == began.Version {
			return checkAnswered(d, history, filepath.Dir(path))
		}
	}
	return false, fmt.Errorf("%w for workflow %s, version %d", errNoCode, began.Type, began.Version)
}

var errNoCode = errors.New("there is no code")

// checkAnswered is like Check, but applies the answers in a folder as the cluster would.
func checkAnswered(d *machine.Definition, history []event.Recorded, dir string) (answered bool, _ error) {
	const mostRounds = 100
	for round := 0; ; round++ {
		failed := machine.Check(d, history)
		diverged, ok := errors.AsType[*run.Divergence](failed)
		if !ok || run.Question(diverged) == nil || round == mostRounds {
			return round > 0, failed
		}
		answers, err := readAnswersFile(dir)
		if err != nil {
			return false, err
		}
		decided, ok := changes.Decide(run.Question(diverged), changes.WithGraceAnswer(answers))
		if !ok {
			return false, failed
		}
		if machine.HasFailed(history) {
			return true, nil // only a retry would apply the answers
		}
		history = withAnswers(history, decided)
	}
}

// readAnswersFile returns no answers if the folder has no such file.
func readAnswersFile(dir string) (answers []changes.Answer, _ error) {
	data, err := os.ReadFile(filepath.Join(dir, checking.AnswersFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &answers)
	}
	return answers, err
}

// withAnswers appends the event with which the cluster answers a run's questions.
func withAnswers(history []event.Recorded, decided changes.Answered) []event.Recorded {
	last := history[len(history)-1]
	e := event.Recorded{Stream: last.Stream, Revision: last.Revision + 1}
	e.Type, e.Time, e.Data = run.HistoryPrefix+run.KindChangesAnswered, last.Time, decided.Encode()
	return append(history, e)
}

// CheckFolder implements workflows.CheckRecorded.
func CheckFolder(dir string, code []*machine.Definition) (files int, err error) {
	var errs []error
	walk := func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".jsonl" {
			return err
		}
		files++
		if _, err := checkFile(path, code); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", path, err))
		}
		return nil
	}
	if err := filepath.WalkDir(dir, walk); err != nil {
		return files, fmt.Errorf("read histories: %w", err)
	}
	return files, errors.Join(errs...)
}
