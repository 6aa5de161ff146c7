package integration

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func TestPythonValuesArriveOrAreRefused(t *testing.T) {
	t.Parallel()
	env := pythonEnv(t)
	for _, python := range installedPythons(t) {
		runFlowTests(t, python, env, "test_round_trip", "test_sent", "test_lossy")
	}
	runFlowTests(t, "python3", env, "test_arrival", "test_refusals")
}

func TestPythonValuesWithPydantic(t *testing.T) {
	t.Parallel()
	env := append(pythonEnv(t), "EDRI_TEST_PYDANTIC=1")
	installed, err := filepath.Abs("../bin/.otel/bin/python") // by 'make otel'
	must(t, err)
	for _, python := range []string{installed, "python3"} {
		if exec.Command(python, "-c", "from pydantic import RootModel").Run() == nil {
			runFlowTests(t, python, env, "-k", "models", "test_round_trip", "test_sent", "test_lossy")
			return
		}
	}
	t.Skip("needs a Python with Pydantic 2: run 'make otel'")
}
