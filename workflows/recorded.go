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
		if err := checkFile(path, code); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", path, err))
		}
		return nil
	}
	if err := filepath.WalkDir(dir, walk); err != nil {
		return files, fmt.Errorf("read histories: %w", err)
	}
	return files, errors.Join(errs...)
}

func checkFile(path string, code []Defined) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	history, err := ReadHistory(f)
	if err != nil {
		return err
	}
	var began Started
	if len(history) == 0 || history[0].Type != HistoryPrefix+KindStarted || json.Unmarshal(history[0].Data, &began) != nil {
		return errors.New("is not the history of a run; export one with 'edri workflow history ID -o jsonl'")
	}
	for _, e := range history {
		var moved MoveRecord
		if e.Type == HistoryPrefix+KindMoved && json.Unmarshal(e.Data, &moved) == nil {
			began.Version = moved.Version
		}
	}
	for _, d := range code {
		if def := d.definition(); def.name == began.Type && def.version == began.Version {
			return Check(d, history)
		}
	}
	return fmt.Errorf("%w for workflow %s, version %d", errNoCode, began.Type, began.Version)
}

var errNoCode = errors.New("there is no code")
