package sdk_test

import (
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// pythonProgram returns the environment and the file of the suite's program.
func pythonProgram(t *testing.T) (env []string, file string) {
	t.Helper()
	harness.SkipUnless(t, "Python 3.9 or later", "python3", "-c", "import ssl, sys; sys.exit(sys.version_info < (3, 9))")
	_, sdk := checkOutSDK(t, "python")
	// The copy keeps its compiled modules, so that a start after a kill is cheap.
	return []string{"PYTHONPATH=" + sdk}, filepath.Join(sdk, "tests", "conformance.py")
}

func TestPythonConforms(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env, file := pythonProgram(t)
	conform(t, env, "python3", file)
	checkFindsDivergence(t, "conformance.py:", env, "python3", file)
	if harness.Soak() {
		conform(t, env, "python3", file, "--plain")
	}
}

func TestRecordedHistoriesReplayOnEachPython(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env, file := pythonProgram(t)
	for _, python := range installedPythons(t) {
		replayRecorded(t, "python", env, python, file)
	}
}

func TestAPythonWorkerSurvivesKillsAndFreezes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env, file := pythonProgram(t)
	surviveFaults(t, 0, env, "python3", file)
}
