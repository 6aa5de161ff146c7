package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
)

const installPage = "../docs/install.md"

// The page runs from top to bottom in one shell, on other ports and without the network.
func TestInstallPageLeadsToAWorkflowAndASubscription(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skipf("the page needs Python: %v", err)
	}
	root, err := filepath.Abs("..")
	must(t, err)
	commands, outputs := readInstallPage(t)
	free := freeAddressesFor(t, commands...)
	fromCheckout := strings.NewReplacer(
		"go install github.com/edri-io/edri/cmd/...@latest", "go list ./cmd/...", // TestMain has built the programs
		"go get github.com/edri-io/edri", getFromCheckout(t),
	)
	for i, command := range commands {
		commands[i] = free.Replace(fromCheckout.Replace(command))
	}
	commands[0] = `(cd "$CHECKOUT" && ` + commands[0] + ")"
	s := newShell(t)
	s.env = append(s.env, "CHECKOUT="+root, "GOPROXY=off", "GOSUMDB=off", "GOWORK=off", "CGO_ENABLED=0", "PYTHONDONTWRITEBYTECODE=1")
	s.run(t, commands)

	printed, err := os.ReadFile(filepath.Join(s.dir, "commands.log"))
	must(t, err)
	rest, found := string(printed), false
	for _, want := range append([]string{"/cmd/edri", "/cmd/edri-server"}, outputs...) {
		if _, rest, found = strings.Cut(rest, want+"\n"); !found {
			t.Fatalf("%s is missing or out of order in:\n%s", want, printed)
		}
	}
}

// getFromCheckout returns the page's command that adds a checkout to a module.
func getFromCheckout(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile(installPage)
	must(t, err)
	found := regexp.MustCompile("`(go mod edit -replace .*)`").FindSubmatch(page)
	if found == nil {
		t.Fatal("the page does not say how to use a checkout")
	}
	return strings.Replace(string(found[1]), "/path/to/checkout", `"$CHECKOUT"`, 1)
}

// readInstallPage returns the page's commands and the ends of lines that it says they print.
// Each program becomes a command that saves it under the name in its first line.
func readInstallPage(t *testing.T) (commands, outputs []string) {
	t.Helper()
	chapters, err := guide.Read(installPage)
	must(t, err)
	for _, chapter := range chapters {
		for _, b := range chapter.Blocks {
			switch b.Language {
			case "sh":
				alone := guide.Chapter{Blocks: []guide.Block{b}}
				commands = append(commands, alone.Commands()...)
			case "go", "python":
				name := strings.TrimLeft(b.Lines[0], "/# ")
				commands = append(commands, fmt.Sprintf("cat >%s <<'EOF'\n%s\nEOF", name, strings.Join(b.Lines, "\n")))
			case "text":
				outputs = append(outputs, b.Lines...)
			default:
				t.Errorf("%s:%d: a block of %q is neither run nor checked", installPage, b.Line, b.Language)
			}
		}
	}
	if len(commands) < 30 || len(outputs) < 5 {
		t.Fatalf("found only %d commands and %d lines of output", len(commands), len(outputs))
	}
	return commands, outputs
}
