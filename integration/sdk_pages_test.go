package integration

import (
	"os"
	"path/filepath"
	"testing"
)

// runsPage returns the test of a page whose programs use both SDKs.
func (sdk typeScriptSDK) runsPage(page string) func(*testing.T) {
	return func(t *testing.T) {
		skipUnless(t, "curl", "curl", "--version")
		s := newShell(t)
		s.setenv("PYTHONPATH", pythonSDK(t))
		modules := filepath.Join(s.dir, "node_modules")
		must(t, os.Mkdir(modules, 0o700))
		must(t, os.Symlink(string(sdk), filepath.Join(modules, "edri")))
		typeSDKPage(t, s, page, "")
	}
}
