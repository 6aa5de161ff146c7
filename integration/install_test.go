package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
)

const installPage = "../docs/install.md"

// The page runs in one shell, on other ports and without the network.
func TestInstallPageLeadsToAWorkflowAndASubscription(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skipf("the page needs Python: %v", err)
	}
	root, err := filepath.Abs("..")
	must(t, err)
	commands, outputs := readInstallPage(t)
	free := freeAddressesFor(t, commands...)
	if commands[0] != "make build" {
		t.Fatalf("the page begins with %q", commands[0])
	}
	commands = commands[1:] // TestMain has built the programs
	for i, command := range commands {
		commands[i] = free.Replace(strings.Replace(command, `CHECKOUT="$PWD"`, "CHECKOUT='"+root+"'", 1))
	}
	s := newShell(t)
	api, raft := free.Replace("127.0.0.1:7420"), free.Replace("127.0.0.1:7421")
	s.env = append(s.env, "EDRI_LISTEN="+api, "EDRI_RAFT_LISTEN="+raft, "EDRI_URL=http://"+api,
		"GOPROXY=off", "GOSUMDB=off", "GOWORK=off", "CGO_ENABLED=0", "PYTHONDONTWRITEBYTECODE=1")
	s.run(t, commands)

	printed, err := os.ReadFile(filepath.Join(s.dir, "commands.log"))
	must(t, err)
	rest, found := string(printed), false
	for _, want := range outputs {
		if _, rest, found = strings.Cut(rest, want+"\n"); !found {
			t.Fatalf("%s is missing or out of order in:\n%s", want, printed)
		}
	}
}

// readInstallPage returns the page's commands and the ends of lines that it says they print.
// Each program becomes a command that saves it under the name in its first line.
func readInstallPage(t *testing.T) (commands, outputs []string) {
	t.Helper()
	chapters, err := guide.Read(installPage)
	must(t, err)
	for _, chapter := range chapters {
		if chapter.Title == "Archives" {
			break // make dist-check runs the rest
		}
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
