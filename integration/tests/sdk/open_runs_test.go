package sdk_test

import (
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/openruns"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestGoFinishesTheOpenRunsOfReleases(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	openruns.Continue(t, "openruns", "go", openruns.Program{Command: []string{filepath.Join(harness.Binaries, "conformer")}})
}

func TestPythonFinishesTheOpenRunsOfReleases(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env, file := pythonProgram(t)
	openruns.Continue(t, "openruns", "python", openruns.Program{Command: []string{"python3", file}, Env: env})
}

func continuesOpenRuns(t *testing.T, sdk harness.TypeScriptSDK) {
	openruns.Continue(t, "openruns", "typescript", openruns.Program{Command: []string{"node", sdk.SuiteProgram()}})
}
