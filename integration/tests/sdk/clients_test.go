package sdk_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// Each SDK is installed and used as its page says. Then its own tests run against three nodes.
func TestSDK(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	t.Run("python", func(t *testing.T) {
		t.Parallel()
		harness.SkipUnless(t, "Python 3.9 or later", "python3", "-c", "import ssl, sys; sys.exit(sys.version_info < (3, 9))")
		s, dir := checkOutSDK(t, "python")
		typeSDKPage(t, s, "python/events", "billing.py")
		runSDKTests(t, dir, "python3", "-m", "unittest", "discover", "-v", "-s", "tests")
	})
	t.Run("typescript", func(t *testing.T) {
		t.Parallel()
		harness.SkipUnless(t, "Node 26 or later", "node", "-e", "process.exit(+(parseInt(process.versions.node) < 26))")
		s, dir := checkOutSDK(t, "typescript")
		harness.SkipUnless(t, "the TypeScript compiler", "npm", "install", "--prefix", dir, "--prefer-offline", "--no-audit", "--fetch-retries=0")
		s.Setenv("npm_config_offline", "true") // npm's cache has the compiler now
		harness.TypeScriptSDK(dir).Run(t, "npm", "run", "build")
		typeSDKPage(t, s, "typescript/events", "billing.ts")
		runSDKTests(t, dir, "node", "--test-reporter=spec", "dist/test/all.js")
	})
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
func checkOutSDK(t *testing.T, language string) (*harness.Shell, string) {
	t.Helper()
	s := harness.NewShell(t)
	from, to := filepath.Join("..", "sdk", language), filepath.Join(s.Dir, "sdk", language)
	harness.Must(t, os.MkdirAll(to, 0o700))
	entries, err := os.ReadDir(from)
	harness.Must(t, err)
	for _, e := range entries {
		switch name := e.Name(); {
		case !e.IsDir():
			harness.CopySDKFile(t, filepath.Join(from, name), filepath.Join(to, name))
		case slices.Contains([]string{"edri", "src", "test", "tests", "examples"}, name):
			harness.Must(t, os.CopyFS(filepath.Join(to, name), os.DirFS(filepath.Join(from, name))))
		}
	}
	return s, to
}

// installSDK has the commands that stand for the packages of docs/start/install.md, which make dist-check installs.
var installSDK = map[string][]string{
	"python": {`export PYTHONPATH="$PWD/sdk/python"`},
	"typescript": {
		"tar -czf edri.tgz -C sdk typescript/package.json typescript/dist/src",
		`echo '{"dependencies": {"edri": "file:edri.tgz"}}' >package.json`,
	},
}

// typeSDKPage types the commands of a page. A block of code is the SDK's example, or names its file in its
// first line. A block of text is the output of the command before it.
func typeSDKPage(t *testing.T, s *harness.Shell, page, example string, afterwards ...string) {
	t.Helper()
	language, _, _ := strings.Cut(page, "/")
	chapters, err := guide.Read("../docs/" + page + ".md")
	harness.Must(t, err)
	var exampleCode []byte
	if example != "" {
		exampleCode, err = os.ReadFile(filepath.Join("..", "sdk", language, "examples", example))
		harness.Must(t, err)
	}
	commands := slices.Clone(installSDK[language])
	for _, chapter := range chapters {
		if chapter.Title == "In a web service" && language == "python" && exec.Command("python3", "-c", "import fastapi, uvicorn").Run() != nil {
			// This note comes last, so that a failure is the test's first message.
			t.Cleanup(func() { t.Logf("left out: the chapter %q needs FastAPI: pip install fastapi uvicorn", chapter.Title) })
			continue
		}
		for _, b := range chapter.Blocks {
			text := strings.Join(b.Lines, "\n") + "\n"
			switch file := harness.NamesFile.FindStringSubmatch(b.Lines[0]); {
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
	harness.Must(t, err)
	for i, command := range commands {
		commands[i] = strings.ReplaceAll(command, "127.0.0.1:8080", free[2]) // a gateway
	}
	s.Setenv("EDRI_LISTEN", free[0])
	s.Setenv("EDRI_RAFT_LISTEN", free[1])
	s.Setenv("EDRI_URL", "http://"+free[0])
	s.Run(t, commands)
}

// runSDKTests runs a command beside the cluster of harness.StartSDKCluster.
func runSDKTests(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	ctx := harness.Within(t, 8*time.Minute)
	c, env := harness.StartSDKCluster(t, ctx)
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	cmd.WaitDelay = time.Minute // a child that hangs would keep the output open
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%s (%v)", failedSDKTests(string(out)), err) // the summary of make test-all shows the first message
	}
	t.Logf("%s", out)
	logPythonSkips(t, out)
	if err == nil && !slices.ContainsFunc(c.Nodes(), func(n *cluster.Node) bool { return !n.Running() }) {
		t.Error("no test killed the leader")
	}
}
