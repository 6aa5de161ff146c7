package workflows

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/format/changes"
)

// ReadHistory reads a history as `edri workflow history ID -o jsonl` writes it: events in
// JSON, one after the other, or an array of them.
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

// CheckRecorded calls Check for each *.jsonl file in a folder and its subfolders, with the code of
// the history's type and version. `edri workflow check --dir` writes such files. The error joins
// the errors of all files; missing code is an error too. CheckRecorded returns the number of files,
// so that a test can fail if there are none.
func CheckRecorded(dir string, code ...Defined) (files int, err error) {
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

// checkFile replays the history in a file. It reports whether the run needs the answers in the file's folder.
func checkFile(path string, code []Defined) (answered bool, _ error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	history, err := ReadHistory(f)
	if err != nil {
		return false, err
	}
	var began Started
	if len(history) == 0 || history[0].Type != HistoryPrefix+KindStarted || json.Unmarshal(history[0].Data, &began) != nil {
		return false, errors.New("is not the history of a run; export one with 'edri workflow history ID -o jsonl'")
	}
	for _, e := range history {
		var moved MoveRecord
		if e.Type == HistoryPrefix+KindMoved && json.Unmarshal(e.Data, &moved) == nil {
			began.Version = moved.Version
		}
	}
	for _, d := range code {
		if def := d.definition(); def.name == began.Type && def.version == began.Version {
			return checkAnswered(d, history, filepath.Dir(path))
		}
	}
	return false, fmt.Errorf("%w for workflow %s, version %d", errNoCode, began.Type, began.Version)
}

var errNoCode = errors.New("there is no code")

// checkAnswered is like Check, but applies the answers in a folder as the cluster would.
func checkAnswered(d Defined, history []event.Recorded, dir string) (answered bool, _ error) {
	const mostRounds = 100
	for round := 0; ; round++ {
		failed := Check(d, history)
		diverged, ok := errors.AsType[*Divergence](failed)
		if !ok || diverged.question == nil || round == mostRounds {
			return round > 0, failed
		}
		answers, err := readAnswersFile(dir)
		if err != nil {
			return false, err
		}
		decided, ok := changes.Decide(diverged.question.calls, answers)
		if !ok {
			return false, failed
		}
		if hasFailed(history) {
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
	e.Type, e.Time, e.Data = HistoryPrefix+KindChangesAnswered, last.Time, decided.Encode()
	return append(history, e)
}
