package sdk_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// The client works everywhere. A worker works too, or says at its start why it cannot.
func worksInOtherRuntimes(t *testing.T, sdk harness.TypeScriptSDK) {
	tools, err := filepath.Abs("../bin/.runtimes/node_modules/.bin")
	harness.Must(t, err)
	if _, err := os.Stat(tools); err != nil {
		t.Skip("needs Bun, Deno, Jest and esbuild: make runtimes")
	}
	sdk.Run(t, "node", "commonjs.mjs")
	app := t.TempDir()
	harness.WriteFiles(t, app, harness.ReadMatching(t, string(sdk)+"/test/runtimes", "*"))
	harness.WriteFiles(t, app+"/node_modules/edri", harness.ReadMatching(t, string(sdk), "package.json", "dist/src/*.*", "dist/src/*/*.*", "dist/src/commonjs/*/*.*"))
	harness.Must(t, os.WriteFile(app+"/package.json", []byte(`{"dependencies": {"edri": "*"}}`), 0o600))
	url := harness.Start(t, 1).URLs()[0]

	const (
		works    = "the worker works"
		external = "mark the package edri as external"
		bundle   = "esbuild import.mjs --bundle --minify --platform=node "
	)
	for _, c := range []struct{ name, command, want string }{
		{"CommonJS", "node require.cjs", works},
		{"Jest", "jest --transform={} --testTimeout=120000 --cacheDirectory=cache", works},
		{"Deno", "deno run --allow-all --cached-only import.mjs", works},
		{"workflows on Bun", "bun --no-install import.mjs", "Bun cannot run workflows"},
		{"handlers on Bun", "bun --no-install import.mjs handlers", works},
		{"CommonJS bundle", bundle + "--outfile=all.cjs && node all.cjs", external},
		{"ES bundle", bundle + "--format=esm --outfile=all.mjs && node all.mjs", external},
		{"bundle without edri", bundle + "--external:edri --outfile=own.cjs && node own.cjs", works},
	} {
		t.Run(c.name, func(t *testing.T) {
			cmd := sdk.Command(t, "sh", "-c", c.command)
			cmd.Dir = app
			cmd.Env = append(cmd.Env, "EDRI_URL="+url, "PATH="+tools+":"+os.Getenv("PATH"),
				"DO_NOT_TRACK=1", "DENO_NO_UPDATE_CHECK=1", "DENO_DIR="+t.TempDir())
			out, err := cmd.CombinedOutput()
			said := string(out)
			if !strings.Contains(said, "the client works\n") || !strings.Contains(said, c.want) || (err == nil) != (c.want == works) {
				t.Errorf("%s: %v; want a client that works, and %q:\n%s", c.command, err, c.want, said)
			}
		})
	}
}
