package harness

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"testing"

	"github.com/edri-io/edri/integration/cluster"
)

// Binaries is the folder of edri and edri-server, built once for all tests.
var Binaries string

// FastTempDir is the folder for temporary files that the tests of other packages use. make keeps it in memory.
var FastTempDir = os.TempDir()

// Role is work that a test gives to a copy of its own binary. The copy does it instead of testing if the
// environment variable Env is set, and passes the variable's value to Run.
type Role struct {
	Env string
	Run func(string) error
}

// Main is the TestMain of a package in integration/tests. If several roles are set, the first one counts.
func Main(m *testing.M, roles ...Role) {
	if err := runRoleOrTests(m, roles); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runRoleOrTests(m *testing.M, roles []Role) error {
	for _, role := range roles {
		if value := os.Getenv(role.Env); value != "" {
			return role.Run(value)
		}
	}
	flag.Parse() // for cluster.Build
	if err := errors.Join(os.Chdir("../.."), limitParallelTests()); err != nil {
		return err
	}
	if disk := os.Getenv("EDRI_TEST_DISK"); disk != "" { // make test keeps other packages' files in memory
		_ = os.Setenv("TMPDIR", disk) // fails only for a malformed name
	}
	dir, err := os.MkdirTemp("", "edri-integration-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := errors.Join(cluster.Build(context.Background(), dir), speedUpInterpreters(dir+"/.interpreters")); err != nil {
		return err
	}
	Binaries = dir
	m.Run() // go test exits with its result
	return nil
}

// limitParallelTests keeps several packages that run side by side from starting more clusters than the machine bears.
// make compat runs only one package.
func limitParallelTests() error {
	asked, err := strconv.Atoi(flag.Lookup("test.parallel").Value.String())
	if err != nil || os.Getenv("EDRI_COMPAT") != "" {
		return err
	}
	return flag.Set("test.parallel", strconv.Itoa(min(asked, max(2, runtime.NumCPU()/2))))
}
