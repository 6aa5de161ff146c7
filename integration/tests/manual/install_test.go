package manual_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// Each page runs in one shell, on other ports and without the network. make dist-check runs the
// other chapters of docs/start/install.md.
func TestFirstStepsRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	root, err := filepath.Abs("..")
	harness.Must(t, err)
	for page, title := range map[string]string{"start/install.md": "Start a node", "go/quickstart.md": "", "start/three-nodes.md": ""} {
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			chapter := harness.ChapterOf(t, "../docs/"+page, title)
			if page == "go/quickstart.md" { // the pages about events use its module and its node
				for _, later := range harness.ChaptersOfPages(t, "../docs/go/events.md") {
					chapter.Blocks = append(chapter.Blocks, later.Blocks...)
				}
			}
			commands, outputs := readFirstSteps(t, chapter)
			const api, raft = "127.0.0.1:7420", "127.0.0.1:7421"
			free := harness.FreeAddressesFor(t, append(commands, api, raft)...)
			for i, command := range commands {
				commands[i] = free.Replace(strings.Replace(command, `checkout="$PWD"`, "checkout='"+root+"'", 1))
			}
			s := harness.NewShell(t)
			s.Limit *= 5 // it may compile
			s.Env = append(s.Env, "EDRI_LISTEN="+free.Replace(api), "EDRI_RAFT_LISTEN="+free.Replace(raft), "EDRI_URL=http://"+free.Replace(api),
				"GOPROXY=off", "GOSUMDB=off", "GOWORK=off", "CGO_ENABLED=0")
			s.Run(t, commands)
			printed, err := os.ReadFile(filepath.Join(s.Dir, "commands.log"))
			harness.Must(t, err)
			for _, want := range outputs {
				if !strings.Contains(string(printed), want+"\n") {
					t.Errorf("%s is missing in:\n%s", want, printed)
				}
			}
		})
	}
}

// readFirstSteps returns a chapter's commands and the ends of lines that it says they print.
func readFirstSteps(t *testing.T, chapter *guide.Chapter) (commands, outputs []string) {
	t.Helper()
	for _, b := range chapter.Blocks {
		switch b.Language {
		case "sh":
			commands = append(commands, b.Commands()...)
		case "go":
			commands = append(commands, saves(b))
		case "text":
			outputs = append(outputs, b.Lines...)
		default:
			t.Errorf("line %d: a block of %q is neither run nor checked", b.Line, b.Language)
		}
	}
	if len(commands) < 5 {
		t.Fatalf("found only %d commands", len(commands))
	}
	return commands, outputs
}

// saves returns a command that saves a program under the name in its first line.
func saves(b guide.Block) string {
	return fmt.Sprintf("cat >%s <<'EOF'\n%s\nEOF", strings.TrimLeft(b.Lines[0], "/# "), strings.Join(b.Lines, "\n"))
}

func TestTheFirstWorkflowIsDeployed(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	typed := func(lines ...string) guide.Block { return guide.Block{Language: "sh", Lines: lines} }
	program := harness.ChapterOf(t, "../docs/python/quickstart.md", "Write a workflow").Blocks[0]
	blocks := []guide.Block{typed("export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH='"+harness.PythonSDK(t)+"'", saves(program))}
	for _, b := range slices.Concat(harness.ChapterOf(t, productionPage, "Create tokens").Blocks, harness.ChapterOf(t, productionPage, "Deploy a worker").Blocks) {
		blocks = append(blocks, b, typed("settle"))
	}
	blocks = append(blocks, typed("edri events query --stream ledger --actor token/shop | grep order.charged"))
	runChapter(t, guide.Chapter{Blocks: blocks})
}
