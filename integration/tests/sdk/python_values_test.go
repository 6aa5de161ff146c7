package sdk_test

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestPythonValuesArriveOrAreRefused(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env := harness.PythonEnv(t)
	for _, python := range installedPythons(t) {
		runFlowTests(t, python, env, "test_round_trip", "test_sent", "test_lossy", "test_annotations")
	}
	runFlowTests(t, "python3", env, "test_arrival", "test_refusals")
}

func TestPythonValuesWithPydantic(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env := append(harness.PythonEnv(t), "EDRI_TEST_PYDANTIC=1")
	installed, err := filepath.Abs("../bin/.otel/bin/python") // by 'make otel'
	harness.Must(t, err)
	for _, python := range []string{installed, "python3"} {
		if exec.Command(python, "-c", "from pydantic import RootModel").Run() == nil {
			runFlowTests(t, python, env, "-k", "models", "test_round_trip", "test_sent", "test_lossy", "test_annotations", "test_unset", "test_conversions")
			return
		}
	}
	t.Skip("needs a Python with Pydantic 2: run 'make otel'")
}

// Python 3.14 evaluates annotations late, and has other bytecode.
func TestOrdinaryCodeOnTheNewestPython(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	python, err := filepath.Abs("../bin/.outside/bin/python")
	harness.Must(t, err)
	if exec.Command(python, "-c", "import annotationlib").Run() != nil {
		t.Skip("needs Python 3.14: run 'make outside'")
	}
	runFlowTests(t, python, harness.PythonEnv(t), "test_ordinary")
}
