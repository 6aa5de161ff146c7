package workflow

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/explain"
)

// A check also replays the failed runs that a person may still retry. New code often differs from their
// histories on purpose, since it fixes the failure. So only an effect id that goes astray fails the check.

// exportFailedRuns adds the unresolved failed runs to those of exportRuns.
func exportFailedRuns(ctx context.Context, a *app.App, dir string, limit uint64, runs map[string]client.RunID) error {
	folders := historyFolders{dir: filepath.Join(dir, checking.FailedFolder)}
	failed, err := exportRuns(ctx, a, folders, `status = "failed" and unresolved = true`, limit)
	for file, id := range failed {
		runs[filepath.Join(checking.FailedFolder, file)] = id
	}
	return err
}

// excuseRunsThatStartOver clears Astray in the results of failed runs whose retry starts over, as after a compensation.
// Such a retry uses none of the recorded effect ids. A run whose retry cannot be previewed keeps its result.
func excuseRunsThatStartOver(ctx context.Context, a *app.App, replayed map[string]run.CheckResult, runs map[string]client.RunID) error {
	var astray []run.CheckResult
	for file, result := range replayed {
		if result.Astray && checking.IsOfFailedRun(file) {
			astray = append(astray, result)
		}
	}
	if len(astray) == 0 {
		return nil
	}
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	for _, result := range astray {
		preview, err := c.PreviewRetry(ctx, runs[result.File], client.RunRetry{})
		result.Astray = err != nil || !explain.StartsOver(preview.Risks)
		replayed[result.File] = result
	}
	return ctx.Err()
}

// warnOfFailedRuns shows the first differences between failed runs and the new code.
func warnOfFailedRuns(a *app.App, differences []string) {
	const most = 10
	if more := len(differences) - most; more > 0 {
		differences = append(differences[:most], fmt.Sprint("failed runs differ from this code in ", plural.Count(more, "more way")))
	}
	a.WarnOperator(differences...)
}
