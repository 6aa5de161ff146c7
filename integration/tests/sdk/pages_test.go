package sdk_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// runsPage returns the test of a page whose programs use both SDKs.
func runsPage(page string) typeScriptTest {
	return func(t *testing.T, sdk harness.TypeScriptSDK) {
		harness.SkipUnless(t, "curl", "curl", "--version")
		s := harness.NewShell(t)
		s.Setenv("PYTHONPATH", harness.PythonSDK(t))
		modules := filepath.Join(s.Dir, "node_modules")
		harness.Must(t, os.Mkdir(modules, 0o700))
		harness.Must(t, os.Symlink(string(sdk), filepath.Join(modules, "edri")))
		typeSDKPage(t, s, page, "")
	}
}

func TestThePageOnPersonalDataRuns(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	harness.SkipUnless(t, "Python 3.9 or later", "python3", "-c", "import ssl, sys; sys.exit(sys.version_info < (3, 9))")
	s := harness.NewShell(t)
	s.Setenv("PYTHONPATH", harness.PythonSDK(t))
	typeSDKPage(t, s, "guides/personal-data", "")
}
