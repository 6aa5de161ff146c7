package compat_test

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// Programs of the released version, with their tests, work with the packages of today. Do not
// edit them: users have such programs.
func TestReleasedProgramsWork(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	tests := exec.CommandContext(harness.Within(t, 5*time.Minute), "go", "test", "-vet=off", "./testdata/f55ea19/...")
	tests.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := tests.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
