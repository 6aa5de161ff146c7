package integration

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// pythonProgram returns the environment and the file of the suite's program.
func pythonProgram(t *testing.T) (env []string, file string) {
	t.Helper()
	skipUnless(t, "Python 3.9 or later", "python3", "-c", "import ssl, sys; sys.exit(sys.version_info < (3, 9))")
	_, sdk := checkOutSDK(t, "python")
	// The copy keeps its compiled modules, so that a start after a kill is cheap.
	return []string{"PYTHONPATH=" + sdk}, filepath.Join(sdk, "tests", "conformance.py")
}

// runtimes returns the installed versions of a program. It looks on the PATH, in the list
// that the variable holds in PATH's format, and at the patterns in the home folder.
func runtimes(t *testing.T, program, variable string, patterns ...string) []string {
	t.Helper()
	found := append([]string{program}, filepath.SplitList(os.Getenv(variable))...)
	home, _ := os.UserHomeDir() // without one, no pattern matches
	for _, pattern := range patterns {
		matches, err := filepath.Glob(filepath.Join(home, pattern))
		must(t, err)
		found = append(found, matches...)
	}
	return found
}

func TestPythonConforms(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env, file := pythonProgram(t)
	conform(t, env, "python3", file)
	checkFindsDivergence(t, "conformance.py:", env, "python3", file)
	if soak() {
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
