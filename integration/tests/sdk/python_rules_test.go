package sdk_test

import (
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestPythonKeepsTheSafeRules(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env := append(harness.PythonEnv(t), "EDRI_URL="+harness.Start(t, 1).URLs()[0])
	runFlowTests(t, "python3", env, "test_client_rules", "test_worker_rules", "test_releases", "test_older_runs", "test_handles", "test_losses", "test_work_rules", "test_warnings", "test_conversions")
}

func TestAPythonConsumersTroubleStaysItsOwn(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	runFlowTests(t, "python3", append(harness.PythonEnv(t), "EDRI_URL="+harness.Start(t, 1).URLs()[0]), "test_consumers")
}

func TestThePythonClientWorksOnPyPy(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	harness.SkipUnless(t, "PyPy 3.9 or later", "pypy3", "-c", "import ssl, sys; sys.exit(sys.version_info < (3, 9))")
	env := append(harness.PythonEnv(t), "EDRI_URL="+harness.Start(t, 1).URLs()[0])
	runFlowTests(t, "pypy3", env, "test_client_rules", "test_conversions", "test_pypy")
}
