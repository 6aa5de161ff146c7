package guide

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestEveryPythonCallAndOptionIsExplained(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skipf("needs Python (%v): apt-get install python3", err)
	}
	runScript(t, `PYTHONPATH="$source/sdk/python" python3 -B "$source/sdk/python/tests/reference.py"`)
}

// freshCheckout makes a repository that has the SDKs' sources, and no output of a build.
const freshCheckout = `
CHECKOUT=$PWD/checkout URL=file://$PWD/checkout
git init -q checkout
(cd "$source" && git ls-files .gitignore package.json sdk/python sdk/typescript | tar -cf - -T -) | tar -xf - -C checkout
git -C checkout add .
git -C checkout -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm SDKs
mkdir app
cd app
`

// offlineVenv gives pip no registry.
const offlineVenv = `
"$source/bin/.sphinx/bin/python" -m venv .venv
. .venv/bin/activate
export PIP_NO_INDEX=1
`

func TestOneCommandInstallsAnSDKFromACheckoutOrGit(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, tool := range []string{"sphinx", "typedoc"} { // make typedoc leaves the TypeScript compiler in npm's cache
		if _, err := os.Stat("../../bin/." + tool); err != nil {
			t.Skipf("needs make %s: %v", tool, err)
		}
	}
	for language, script := range map[string]string{
		"python":     offlineVenv + "INSTALL\npython -I -c 'import edri.flow, edri.testing'",
		"typescript": "echo {} >package.json\nINSTALL\n" + `node --input-type=module -e 'import { Client } from "edri"; import "edri/testing"'`,
	} {
		for i, install := range matches(t, textOf(t, "sdk/"+language+"/README.md"), "\\| `((?:pip|npm) install .*)` \\|") {
			t.Run(language+strconv.Itoa(i), func(t *testing.T) {
				t.Parallel()
				if !strings.Contains(textOf(t, "docs/start/install.md"), install) {
					t.Errorf("docs/start/install.md lacks %s", install)
				}
				runScript(t, freshCheckout+strings.Replace(script, "INSTALL", install+"\nrm -rf ../checkout", 1))
			})
		}
	}
}

// runScript runs a shell script in an empty directory. The variable source has the root of this checkout.
func runScript(t *testing.T, script string) {
	t.Helper()
	source, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	shell := exec.CommandContext(t.Context(), "sh", "-exc", script)
	shell.Dir = t.TempDir()
	shell.Env = append(os.Environ(), "source="+source, "npm_config_audit=false", "npm_config_update_notifier=false")
	if out, err := shell.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
