package integration

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// Each SDK is installed and used as its page says. Then its own tests run against three nodes.
func TestSDK(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	t.Run("python", func(t *testing.T) {
		t.Parallel()
		skipUnless(t, "Python 3.9 or later", "python3", "-c", "import ssl, sys; sys.exit(sys.version_info < (3, 9))")
		s, dir := checkOutSDK(t, "python")
		typeSDKPage(t, s, "python", "billing.py")
		runSDKTests(t, dir, "python3", "-m", "unittest", "discover", "-v", "-s", "tests")
	})
	t.Run("typescript", func(t *testing.T) {
		t.Parallel()
		skipUnless(t, "Node 20 or later", "node", "-e", "process.exit(+(parseInt(process.versions.node) < 20))")
		s, dir := checkOutSDK(t, "typescript")
		skipUnless(t, "the TypeScript compiler", "npm", "install", "--prefix", dir, "--prefer-offline", "--no-audit", "--fetch-retries=0")
		s.setenv("npm_config_offline", "true") // npm's cache has the compiler now
		typeScriptSDK(dir).run(t, "npm", "run", "build")
		typeSDKPage(t, s, "typescript", "billing.ts")
		runSDKTests(t, dir, "node", "--test-reporter=spec", "dist/test/all.js")
	})
}

// installCommands has the command that installs each program.
var installCommands = map[string]string{
	"curl":    "apt-get install curl",
	"python3": "apt-get install python3",
	"pypy3":   "apt-get install pypy3",
	"node":    "micromamba install nodejs",
	"npm":     "micromamba install nodejs, and let npm reach its registry",
}

// skipUnless skips the test if a command fails.
func skipUnless(t *testing.T, need, program string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(within(t, time.Minute), program, args...).CombinedOutput(); err != nil {
		t.Skipf("needs %s (%v): %s\n%s", need, err, installCommands[program], out)
	}
}

// pythonSkip matches a skip that names its remedy. The others belong to tests that another interpreter runs.
var pythonSkip = regexp.MustCompile(`(?m)^(\w+) .* skipped '(.*(?:install|make).*)'$`)

// logPythonSkips passes the skipped tests in the output of unittest -v on to the summary of make test-all.
func logPythonSkips(t *testing.T, out []byte) {
	t.Helper()
	for _, skip := range pythonSkip.FindAllSubmatch(out, -1) {
		t.Logf("left out: %s %s", skip[1], skip[2])
	}
}

// checkOutSDK returns a shell with a copy of an SDK's sources, and the folder of that copy.
func checkOutSDK(t *testing.T, language string) (*shell, string) {
	t.Helper()
	s := newShell(t)
	from, to := filepath.Join("..", "sdk", language), filepath.Join(s.dir, "sdk", language)
	must(t, os.MkdirAll(to, 0o700))
	entries, err := os.ReadDir(from)
	must(t, err)
	for _, e := range entries {
		switch name := e.Name(); {
		case !e.IsDir():
			copySDKFile(t, filepath.Join(from, name), filepath.Join(to, name))
		case slices.Contains([]string{"edri", "src", "test", "tests", "examples"}, name):
			must(t, os.CopyFS(filepath.Join(to, name), os.DirFS(filepath.Join(from, name))))
		}
	}
	return s, to
}

func copySDKFile(t *testing.T, from, to string) {
	t.Helper()
	text, err := os.ReadFile(from)
	must(t, err)
	must(t, os.WriteFile(to, text, 0o600))
}

// installSDK has the commands that stand for the packages of docs/install.md, which make dist-check installs.
var installSDK = map[string][]string{
	"python": {`export PYTHONPATH="$PWD/sdk/python"`},
	"typescript": {
		"tar -czf edri.tgz -C sdk typescript/package.json typescript/dist/src",
		`echo '{"dependencies": {"edri": "file:edri.tgz"}}' >package.json`,
	},
}

var namesFile = regexp.MustCompile(`^(?:#|//) ([\w-]+\.\w+)$`)

// typeSDKPage types the commands of a page. A block of code is the SDK's example, or names its file in its
// first line. A block of text is the output of the command before it.
func typeSDKPage(t *testing.T, s *shell, page, example string, afterwards ...string) {
	t.Helper()
	language, _, _ := strings.Cut(page, "-")
	chapters, err := guide.Read("../docs/" + page + ".md")
	must(t, err)
	var exampleCode []byte
	if example != "" {
		exampleCode, err = os.ReadFile(filepath.Join("..", "sdk", language, "examples", example))
		must(t, err)
	}
	commands := slices.Clone(installSDK[language])
	for _, chapter := range chapters {
		if chapter.Title == "In a web service" && language == "python" && exec.Command("python3", "-c", "import fastapi, uvicorn").Run() != nil {
			t.Logf("left out: the chapter %q needs FastAPI: pip install fastapi uvicorn", chapter.Title)
			continue
		}
		for _, b := range chapter.Blocks {
			text := strings.Join(b.Lines, "\n") + "\n"
			switch file := namesFile.FindStringSubmatch(b.Lines[0]); {
			case b.Language == "sh":
				commands = append(commands, b.Commands()...)
			case b.Language == "text":
				commands[len(commands)-1] += " >printed && diff - printed <<'END'\n" + text + "END"
			case b.Language == "go": // package guide checks that a test has this code
			case file != nil:
				commands = append(commands, "cat >"+file[1]+" <<'END'\n"+text+"END")
			case text != string(exampleCode):
				t.Errorf("the code at line %d names no file, and differs from %s", b.Line, example)
			}
		}
	}
	commands = append(commands, afterwards...)
	free, err := cluster.FreeAddresses(3)
	must(t, err)
	for i, command := range commands {
		commands[i] = strings.ReplaceAll(command, "127.0.0.1:8080", free[2]) // a gateway
	}
	s.setenv("EDRI_LISTEN", free[0])
	s.setenv("EDRI_RAFT_LISTEN", free[1])
	s.setenv("EDRI_URL", "http://"+free[0])
	s.run(t, commands)
}

// pipelineCommands take a text through the document pipeline of an SDK's examples.
func pipelineCommands(build, program, approval string) []string {
	return []string{
		build,
		program + " work &",
		`printf 'Orders grew. Nobody knows why.\n\nCosts fell. That is good.\n' >report.txt`,
		program + " submit report-1 report.txt >printed",
		`printf 'Orders grew.\nCosts fell.\n' | diff - printed`,
		"edri workflow signal report-1 decision --input '" + approval + "'",
		"edri workflow wait report-1",
	}
}

// runSDKTests runs a command beside the cluster of startSDKCluster.
func runSDKTests(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	ctx := within(t, 8*time.Minute)
	c, env := startSDKCluster(t, ctx)
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	logPythonSkips(t, out)
	must(t, err)
	if !slices.ContainsFunc(c.Nodes(), func(n *cluster.Node) bool { return !n.Running() }) {
		t.Error("no test killed the leader")
	}
}

// startSDKCluster starts three nodes with TLS, a worker of the workflow divide, a copied event, and an sdkProxy.
// It also returns the variables by which an SDK's tests find them.
func startSDKCluster(t *testing.T, ctx context.Context) (*cluster.Cluster, []string) {
	t.Helper()
	certs, foreign, own := filepath.Join(t.TempDir(), "certs"), filepath.Join(t.TempDir(), "ca"), t.TempDir()
	admin, tokenFile := filepath.Join(certs, "admin"), filepath.Join(own, "token")
	c := startWithTLS(t, ctx, certs)
	servers := strings.Join(c.URLs(), ",")
	makeCerts(t, "authority", "--out", foreign)
	copySDKFile(t, filepath.Join(admin, "ca.crt"), filepath.Join(own, "ca.crt"))
	must(t, os.WriteFile(tokenFile, []byte(edri(t, servers, nil, "--tls", admin, "tokens", "create", "sdk").stdout), 0o600))
	command(t, c.Nodes()[0], admin, "roles", "bind", "token/sdk", "worker")
	serveDivide(t, ctx, c)
	command(t, c.Nodes()[0], admin, "events", "append", "--stream", "purged", "--type", "gone")
	command(t, c.Nodes()[0], admin, "streams", "purge", "purged", "--before", "2")
	far := newLinked(t, "far", 1)
	far.do("events append --source /far --type copied --stream copied")
	command(t, c.Nodes()[0], admin, "links", "create", "far", "--to", far.address(), "--receive", "copied", "--from", "first")
	for _, n := range c.Nodes() {
		command(t, n, admin, "events", "tail", "--stream", "copied", "--from", "1", "--limit", "1")
	}

	config, err := c.Nodes()[0].TLS()
	must(t, err)
	proxy := httptest.NewServer(&sdkProxy{cluster: c, other: newSDKRestorable(t), nodes: &http.Transport{TLSClientConfig: config}})
	t.Cleanup(proxy.Close)

	return c, []string{"EDRI_URL=" + servers, "EDRI_TLS=" + own, "EDRI_TOKEN=", "EDRI_TOKEN_FILE=" + tokenFile,
		"EDRI_TEST_PROXY=" + proxy.Listener.Addr().String(), "EDRI_TEST_ADMIN=" + admin, "EDRI_TEST_FOREIGN=" + foreign,
		"EDRI_TEST_CLI=" + filepath.Join(binaries, "edri")}
}

// startWithTLS makes certificates in a folder, and starts three nodes with them.
func startWithTLS(t *testing.T, ctx context.Context, certs string) *cluster.Cluster {
	t.Helper()
	makeCerts(t, "create", "--out", certs, "n1=127.0.0.1", "n2=127.0.0.1", "n3=127.0.0.1")
	admin, err := client.TLSFolder(filepath.Join(certs, "admin"))
	must(t, err)
	c := prepare(t, 3)
	for _, n := range c.Nodes() {
		n.TLS = admin
		n.SetArgs(func(args []string) []string { return append(args, "--tls", filepath.Join(certs, n.Name)) })
	}
	must(t, c.StartAll(ctx))
	must(t, c.WaitReady(ctx))
	return c
}

// serveDivide runs a workflow that divides its input by the signal "by", until the test ends. It
// has the query "number" and the update "add".
func serveDivide(t *testing.T, ctx context.Context, c *cluster.Cluster) {
	t.Helper()
	divide := workflows.Define("divide", 1, func(ctx workflows.Context, n int) (int, error) {
		workflows.HandleQuery(ctx, "number", func(any) (int, error) { return n, nil })
		workflows.HandleUpdate(ctx, "add", func(_ workflows.Context, more int) (int, error) {
			if more == 0 {
				return 0, workflows.NewError("zero", "there is nothing to add", nil)
			}
			n += more
			return n, nil
		}, nil)
		by, err := workflows.Signals[int](ctx, "by").Receive(ctx)
		if err != nil {
			return 0, err
		}
		if by == 0 {
			return 0, workflows.NewError("zero", "cannot divide by 0", nil)
		}
		return n / by, nil
	})
	caller, err := client.New(client.Config{Servers: c.URLs(), TLS: c.Nodes()[0].TLS})
	must(t, err)
	t.Cleanup(func() { caller.Close() })
	_, err = divide.Start(ctx, caller, 0) // defines the workflow before any test needs it
	must(t, err)
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, divide)
	must(t, err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		if err := runner.Run(ctx, caller); ctx.Err() == nil {
			t.Errorf("the worker ended: %v", err)
		}
	})
}
