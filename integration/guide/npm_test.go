package guide

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/release"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
)

// emptyPackages makes packages with the names and platforms of edri's own.
const emptyPackages = `
mkdir -p app/dist package
echo '{"name": "edri", "version": "VERSION"}' >package/package.json
tar czf app/dist/edri-VERSION.tgz package
for platform in linux-x64 darwin-arm64; do
  printf '{"name": "edri-bin-%s", "version": "VERSION", "os": ["%s"], "cpu": ["%s"]}' $platform ${platform%-*} ${platform#*-} >package/package.json
  tar czf app/dist/edri-bin-$platform-VERSION.tgz package
done
cd app
echo {} >package.json
`

func TestNPMCIWorksOnAnotherPlatformAfterTheDocumentedInstall(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	if _, err := exec.LookPath("npm"); err != nil {
		t.Skipf("needs npm (%v): micromamba install nodejs", err)
	}
	installs := regexp.MustCompile(`(?m)^npm install .*\.tgz`)
	text, err := os.ReadFile("../../docs/start/install.md")
	if err != nil {
		t.Fatal(err)
	}
	script := strings.ReplaceAll(emptyPackages, "VERSION", release.Version) + strings.Join(installs.FindAllString(string(text), -1), "\n") + "\nnpm ci --os darwin --cpu arm64\nls node_modules/edri-bin-darwin-arm64"
	shell := exec.CommandContext(t.Context(), "sh", "-exc", script)
	shell.Dir = t.TempDir()
	shell.Env = append(os.Environ(), "npm_config_offline=true", "npm_config_audit=false", "npm_config_update_notifier=false", "npm_config_cache="+t.TempDir())
	if out, err := shell.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
