package workflow

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/server/testnode"
	"github.com/edri-io/edri/workflows"
)

// killCheckedAfter is how long a program may take to end after SIGTERM.
const killCheckedAfter = 5 * time.Second

// replayCheck has the options of a check.
type replayCheck struct {
	allowChanged bool
	onlyServed   bool
	startWithin  time.Duration
}

var errNeverBegan = errors.New("a worker has to call Runner.Run, App.run or work")

// replayWith has a program replay the histories in a folder, and tells the result of each.
// runs names the runs of some files. Only the results file counts, not the program's own
// output or exit code: it may end before it reports.
func replayWith(ctx context.Context, a *app.App, dir string, program []string, runs map[string]client.RunID, check replayCheck) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	results := filepath.Join(dir, run.CheckResults)
	for _, earlier := range []string{results, filepath.Join(dir, checking.ServedFile)} {
		if err := os.Remove(earlier); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	ended, err := runChecked(ctx, a, dir, program, check.startWithin)
	if err != nil {
		return err
	}
	b, err := os.ReadFile(results)
	if errors.Is(err, fs.ErrNotExist) {
		how := "without an error"
		if !ended.Success() {
			how = "with " + ended.String()
		}
		return fmt.Errorf("%s replayed nothing, and ended %s: %w", program[0], how, errNeverBegan)
	}
	if err != nil {
		return err
	}
	replayed := map[string]run.CheckResult{}
	for line := range bytes.Lines(b) {
		var r run.CheckResult
		if err := json.Unmarshal(line, &r); err != nil {
			return fmt.Errorf("read the results of %s: %w", program[0], err)
		}
		replayed[r.File] = r
	}
	if err := excuseRunsThatStartOver(ctx, a, replayed, runs); err != nil {
		return err
	}
	return tellReplayed(a, dir, replayed, runs, check)
}

// runChecked runs a program until it has replayed the histories in a folder. A program in Go does
// that by itself, and then ends. A program in another language connects to a temporary node, whose
// host does it.
func runChecked(ctx context.Context, a *app.App, dir string, program []string, startWithin time.Duration) (_ *os.ProcessState, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := func() { cancel(nil) }
	defer stop()
	node, err := testnode.Start(ctx, testnode.Config{Values: checking.NewHosted(dir, stop).Into, Logger: a.Logger()})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, node.Close()) }()
	cmd := exec.CommandContext(ctx, program[0], program[1:]...)
	cmd.Env = append(os.Environ(), workflows.CheckEnv+"="+dir, checking.URLEnv+"="+node.URL)
	cmd.Stdout, cmd.Stderr = a.Stderr, a.Stderr
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, killCheckedAfter
	timer := time.AfterFunc(startWithin, func() {
		if _, err := os.Stat(filepath.Join(dir, run.CheckResults)); err != nil {
			cancel(errNeverBegan)
		}
	})
	defer timer.Stop()
	err = cmd.Run()
	if errors.Is(context.Cause(ctx), errNeverBegan) {
		return nil, fmt.Errorf("%s replayed nothing within %v: %w; if it starts slowly, raise --start-timeout", program[0], startWithin, errNeverBegan)
	}
	if cmd.ProcessState == nil {
		return nil, fmt.Errorf("run %s: %w", program[0], err) // it never began
	}
	return cmd.ProcessState, nil
}

// checkedJSON is a history that was replayed or kept, as JSON.
type checkedJSON struct {
	ID     string `json:"id,omitempty"` // of the run, where it is known
	Number uint64 `json:"number,omitempty,string"`
	File   string `json:"file"`            // within the folder
	Error  string `json:"error,omitempty"` // why the run could not go on; empty: it could
	// GoesOn says that Error is only about a changed input.
	GoesOn bool `json:"goes_on,omitempty"`
}

func newCheckedJSON(file, failed string, runs map[string]client.RunID) checkedJSON {
	run := runs[file]
	return checkedJSON{ID: run.ID, Number: run.Number, File: file, Error: failed}
}

// tellReplayed writes the results of the histories in a folder: for people only of runs that
// cannot go on, for programs of all. The error says how many runs could not go on.
func tellReplayed(a *app.App, dir string, replayed map[string]run.CheckResult, runs map[string]client.RunID, check replayCheck) error {
	others, err := newOtherWorkflows(dir)
	if err != nil {
		return err
	}
	var good, bad, changed, answered uint64
	var found, differences findings // of open runs, and of failed runs
	out := output.NewListWriter(a.Stdout, a.Output)
	walk := func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".jsonl" {
			return err
		}
		file, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		result, known := replayed[file]
		failed := result.Error
		if result.Answered {
			answered++
		}
		if checking.IsOfFailedRun(file) && !result.Astray {
			if failed != "" {
				differences.add("look at the failed run "+explain.RunName(runs[file]), gist.Error(failed))
			}
			return nil
		}
		if !known {
			if other, err := others.note(path); err != nil || other && check.onlyServed {
				return err
			}
			failed = "the program has no code for it"
		}
		if result.GoesOn {
			changed++
		}
		if failed == "" || result.GoesOn {
			good++
		} else {
			bad++
		}
		checked := newCheckedJSON(file, failed, runs)
		checked.GoesOn = result.GoesOn
		switch {
		case a.Output != output.Text:
			return out.Item(nil, func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, checked) })
		case failed != "" && checked.Number != 0:
			found.add(explain.RunName(runs[file]), explain.Printable(gist.Error(failed)))
		case failed != "":
			found.add(explain.Printable(file), explain.Printable(gist.Error(failed)))
		}
		return nil
	}
	if err := errors.Join(filepath.WalkDir(dir, walk), out.Close(), found.write(a.Stdout)); err != nil {
		return err
	}
	if answered > 0 {
		fmt.Fprintf(a.Stderr, "%s on an answer about a changed call; 'edri workflow answer TYPE' lists the answers\n", plural.Count(answered, "run relies", "runs rely"))
	}
	advice := ""
	switch {
	case others.runs > 0 && check.onlyServed:
		fmt.Fprintf(a.Stderr, "passed over %s\n", others)
	case others.runs > 0:
		advice = fmt.Sprintf("\nto pass over %s, give --only-served", others)
	}
	if bad > 0 {
		return app.KeepLines(fmt.Errorf("%s cannot continue with this code, %d can%s", plural.Count(bad, "run"), good, advice))
	}
	warnOfFailedRuns(a, differences.lines())
	if changed > 0 && !check.allowChanged {
		return fmt.Errorf("%s would continue with other inputs than recorded; if you meant that, give --allow-changed-inputs", plural.Count(changed, "run"))
	}
	if a.Output != output.Text {
		return nil
	}
	_, err = fmt.Fprintf(a.Stdout, "%s can go on\n", plural.Count(good, "run"))
	return output.WrapWrite(err)
}

// tellKept tells which histories are kept: people how many.
func tellKept(a *app.App, runs map[string]client.RunID) error {
	if a.Output == output.Text {
		_, err := fmt.Fprintf(a.Stdout, "%s\n", plural.Count(len(runs), "history", "histories"))
		return output.WrapWrite(err)
	}
	out := output.NewListWriter(a.Stdout, a.Output)
	for _, file := range slices.Sorted(maps.Keys(runs)) {
		err := out.Item(nil, func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, newCheckedJSON(file, "", runs)) })
		if err != nil {
			return err
		}
	}
	return out.Close()
}
