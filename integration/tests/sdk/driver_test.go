package sdk_test

import (
	"bufio"
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// Both SDKs meet the same surroundings: proxies, other programs' data, an operator, and foreign certificates.
func TestSDKSurroundings(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for language, install := range map[string]func(*testing.T) sdkDriver{"python": pythonDriver, "typescript": packedDriver} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			d := install(t)
			node := harness.Start(t, 1).Nodes()[0]
			c, err := client.New(client.Config{Servers: []string{node.URL()}})
			harness.Must(t, err)
			defer c.Close()
			s := sdkScene{d.with("EDRI_URL=" + node.URL()), node, c}
			t.Run("odd values", s.copiesOddValues)
			t.Run("cut reads", s.resumesCutReads)
			t.Run("settings", s.keepsSettings)
			t.Run("certificates", d.takesFolders)
			t.Run("oversized effects", d.outlivesOversizedEffects)
			t.Run("no majority", d.explainsOutage)
			t.Run("nginx", s.worksBehindNginx)
		})
	}
}

// sdkScene is an SDK with a node of its own, and a Go client of that node.
type sdkScene struct {
	sdkDriver
	node   *cluster.Node
	client *client.Client
}

// sdkDriver runs a program of testdata/sdk, which makes the call that its arguments name.
type sdkDriver struct {
	program, script string
	env             []string
}

func pythonDriver(t *testing.T) sdkDriver {
	harness.SkipUnless(t, "Python 3.9 or later", "python3", "-c", "import ssl, sys; sys.exit(sys.version_info < (3, 9))")
	return sdkDriver{"python3", "testdata/sdk/driver.py", []string{"PYTHONPATH=../sdk/python"}}
}

// packedDriver packs a checkout that was never built, and installs the package offline into a new project.
func packedDriver(t *testing.T) sdkDriver {
	harness.SkipUnless(t, "Node 26 or later", "node", "-e", "process.exit(+(parseInt(process.versions.node) < 26))")
	_, dir := checkOutSDK(t, "typescript")
	harness.SkipUnless(t, "the TypeScript compiler", "npm", "install", "--prefix", dir, "--prefer-offline", "--no-audit", "--fetch-retries=0")
	harness.Must(t, os.RemoveAll(filepath.Join(dir, "node_modules"))) // npm's cache has the compiler now
	npm := func(dir string, args ...string) string {
		cmd := exec.CommandContext(harness.Within(t, 3*time.Minute), "npm", append(args, "--offline", "--no-audit")...)
		var stderr bytes.Buffer
		cmd.Dir, cmd.Stderr = dir, &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("npm %q: %v\n%s%s", args, err, out, &stderr)
		}
		return strings.TrimSpace(string(out))
	}
	app := t.TempDir()
	harness.Must(t, os.WriteFile(filepath.Join(app, "package.json"), []byte("{}"), 0o600))
	npm(app, "install", filepath.Join(dir, npm(dir, "pack", "--silent")))
	if _, err := os.Stat(filepath.Join(app, "node_modules/edri/dist/src/index.d.ts")); err != nil {
		t.Fatalf("the package has no types: %v", err)
	}
	harness.CopySDKFile(t, "testdata/sdk/driver.mjs", filepath.Join(app, "driver.mjs"))
	return sdkDriver{program: "node", script: filepath.Join(app, "driver.mjs")}
}

func (d sdkDriver) with(env ...string) sdkDriver {
	d.env = slices.Concat(d.env, env)
	return d
}

// call returns all that the program prints.
func (d sdkDriver) call(t *testing.T, args ...string) string {
	t.Helper()
	return d.begin(t, args...).rest()
}

func (d sdkDriver) begin(t *testing.T, args ...string) *driverCall {
	t.Helper()
	cmd := exec.CommandContext(harness.Within(t, time.Minute), d.program, append([]string{d.script}, args...)...)
	cmd.Env = slices.Concat(os.Environ(), []string{"EDRI_TLS=", "EDRI_TOKEN=", "EDRI_TOKEN_FILE="}, d.env)
	return beginCall(t, cmd)
}

// driverCall is a program that runs.
type driverCall struct {
	t      *testing.T
	cmd    *exec.Cmd
	stdin  io.Closer
	stdout *bufio.Reader
	stderr bytes.Buffer
}

func beginCall(t *testing.T, cmd *exec.Cmd) *driverCall {
	t.Helper()
	c := &driverCall{t: t, cmd: cmd}
	stdout, err := cmd.StdoutPipe()
	harness.Must(t, err)
	c.stdin, err = cmd.StdinPipe()
	harness.Must(t, err)
	c.stdout, cmd.Stderr = bufio.NewReader(stdout), &c.stderr
	harness.Must(t, cmd.Start())
	return c
}

// line waits for the next line of output.
func (c *driverCall) line() string {
	c.t.Helper()
	line, err := c.stdout.ReadString('\n')
	if err != nil {
		c.t.Fatalf("%q ended: %s", c.cmd.Args, c.rest())
	}
	return line
}

// rest lets a program that pauses go on, and returns its remaining output. The program must succeed.
func (c *driverCall) rest() string {
	c.t.Helper()
	c.stdin.Close()
	out, _ := io.ReadAll(c.stdout)
	if err := c.cmd.Wait(); err != nil {
		c.t.Fatalf("%q: %v\n%.2000s%.4000s", c.cmd.Args, err, out, &c.stderr)
	}
	return string(out)
}
