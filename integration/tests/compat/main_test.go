// These tests check the promises to users of released versions. The tests whose names begin with TestCompat are those of
// make compat:
//
//   - The stored data of every release opens: stored_data_test.go.
//   - A file that a release has imported stores nothing twice: import_test.go.
//   - The last release's cluster is upgraded under the load of its own clients: upgrade_test.go.
//   - With a held feature level, that upgrade can be taken back: rollback_test.go.
//   - The last release's manual works with today's code: pages_test.go, and exceptions_test.go for deliberate breaks.
//
// make soak adds the manual's other pages, and the upgrade of older releases with downtime.
package compat_test

import (
	"os"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }

// needsCompat skips a test of make compat in other runs.
func needsCompat(t *testing.T) {
	t.Helper()
	if os.Getenv("EDRI_COMPAT") == "" {
		t.Skip("needs make compat")
	}
	t.Parallel()
}

// needsSoak skips a test of make soak in other runs.
func needsSoak(t *testing.T) {
	t.Helper()
	if !harness.Soak() {
		t.Skip("compiles another version: run make soak, or set EDRI_SOAK=1")
	}
	t.Parallel()
}

// needsInterpreters skips a test if it cannot run the Python and TypeScript SDKs.
func needsInterpreters(t *testing.T) {
	t.Helper()
	harness.PythonSDK(t)
	harness.SkipUnless(t, "Node 26 or later", "node", "-e", "process.exit(+(parseInt(process.versions.node) < 26))")
}
