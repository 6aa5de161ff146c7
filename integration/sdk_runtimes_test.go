package integration

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The client works everywhere. A worker works too, or says at its start why it cannot.
func (sdk typeScriptSDK) worksInOtherRuntimes(t *testing.T) {
	tools, err := filepath.Abs("../bin/.runtimes/node_modules/.bin")
	must(t, err)
	if _, err := os.Stat(tools); err != nil {
		t.Skip("needs Bun, Deno, Jest and esbuild: make runtimes")
	}
	sdk.run(t, "node", "commonjs.mjs")
	app := t.TempDir()
	writeFiles(t, app, readMatching(t, string(sdk)+"/test/runtimes", "*"))
	writeFiles(t, app+"/node_modules/edri", readMatching(t, string(sdk), "package.json", "dist/src/*.*", "dist/src/*/*.*", "dist/src/commonjs/*/*.*"))
	must(t, os.WriteFile(app+"/package.json", []byte(`{"dependencies": {"edri": "*"}}`), 0o600))
	url := start(t, 1).URLs()[0]

	const (
		works    = "the worker works"
		external = "mark the package edri as external"
		bundle   = "esbuild import.mjs --bundle --minify --platform=node "
	)
	for _, c := range []struct{ name, command, want string }{
		{"CommonJS", "node require.cjs", works},
		{"Jest", "jest --transform={} --testTimeout=120000 --cacheDirectory=cache", works},
		{"Deno", "deno run --allow-all --cached-only import.mjs", works},
		{"Bun", "bun --no-install import.mjs awaited", works},
		{"Bun with defaults", "bun --no-install import.mjs awaited 0.7", "Bun cannot run workflows"},
		{"handlers on Bun", "bun --no-install import.mjs handlers 0.7", works},
		{"CommonJS bundle", bundle + "--outfile=all.cjs && node all.cjs", external},
		{"ES bundle", bundle + "--format=esm --outfile=all.mjs && node all.mjs", external},
		{"bundle without edri", bundle + "--external:edri --outfile=own.cjs && node own.cjs", works},
	} {
		t.Run(c.name, func(t *testing.T) {
			cmd := sdk.command(t, "sh", "-c", c.command)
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
