package manual_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

const tourPage = "../docs/start/tour.md"

// The tour runs as a person would type it, in a folder with the binaries
// and the examples, except that the node listens on another port.
func TestCommandsOfTheTourRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read(tourPage)
	harness.Must(t, err)
	tour, err := guide.Find(chapters, "Store and read events")
	harness.Must(t, err)
	handle, err := guide.Find(chapters, "Handle events")
	harness.Must(t, err)
	runs, err := guide.Find(chapters, "Run workflows")
	harness.Must(t, err)
	stop, err := guide.Find(chapters, "Stop it all")
	harness.Must(t, err)
	commands := tour.Commands()
	if len(commands) < 8 || len(handle.Commands()) < 8 || len(runs.Commands()) < 8 {
		t.Fatalf("found only %d, %d and %d commands in the tour", len(commands), len(handle.Commands()), len(runs.Commands()))
	}
	if _, err := exec.LookPath("python3"); err == nil {
		commands = append(commands, handle.Commands()...)
	} else {
		t.Logf("left out: the workers need Python (%v): apt-get install python3", err)
	}
	commands = append(append(commands, runs.Commands()...), stop.Commands()...)
	const api, raft, payments = "127.0.0.1:7420", "127.0.0.1:7421", "127.0.0.1:7430"
	free := harness.FreeAddressesFor(t, api, raft, payments)
	s := harness.NewShell(t)
	s.Setenv("EDRI_LISTEN", free.Replace(api))
	s.Setenv("EDRI_RAFT_LISTEN", free.Replace(raft))
	s.Setenv("EDRI_URL", "http://"+free.Replace(api))
	s.Run(t, strings.Split(free.Replace(strings.Join(commands, "\x00")), "\x00"))
}

func TestWorkflowOfTheReadmeRuns(t *testing.T) {
	t.Parallel()
	try, workflow := harness.ChapterOf(t, "../README.md", "Try it"), harness.ChapterOf(t, "../README.md", "A workflow in ten lines")
	program := workflow.Blocks[0].Lines
	if n := len(slices.DeleteFunc(slices.Clone(program), func(line string) bool { return line == "" })); n != 10 {
		t.Errorf("the workflow has %d lines, want 10", n)
	}
	const api, raft = "127.0.0.1:7420", "127.0.0.1:7421"
	free := harness.FreeAddressesFor(t, api, raft)
	commands := slices.DeleteFunc(slices.Concat(try.Commands(), workflow.Commands()), startsWith("make build ")) // TestMain did
	wait := slices.IndexFunc(commands, startsWith("./bin/edri workflow wait "))
	command, result, _ := strings.Cut(commands[wait], "# ")
	commands[wait] = command + "| grep -x '" + result + "'"
	commands = slices.Insert(commands, wait+1, "until curl -fso /dev/null http://"+free.Replace(api)+"/console/; do sleep .1; done")
	if _, err := exec.LookPath("python3"); err != nil {
		t.Log("left out: the workflow needs Python: apt-get install python3")
		commands = slices.Delete(commands, slices.IndexFunc(commands, startsWith("PYTHONPATH=")), wait+1)
	}
	s := harness.NewShell(t)
	sdk, err := filepath.Abs("../sdk")
	harness.Must(t, err)
	harness.Must(t, os.Symlink(sdk, filepath.Join(s.Dir, "sdk")))
	s.Write(t, "shop.py", strings.Join(program, "\n")+"\n")
	s.Setenv("PYTHONDONTWRITEBYTECODE", "1")
	s.Setenv("EDRI_LISTEN", free.Replace(api))
	s.Setenv("EDRI_RAFT_LISTEN", free.Replace(raft))
	s.Setenv("EDRI_URL", "http://"+free.Replace(api))
	s.Run(t, commands)
}

// The README's "events tail" returns only when the order has been billed.
func TestClusterOfTheReadmeDeliversAfterACrash(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the consumer needs Python: apt-get install python3")
	}
	var commands []string
	for _, title := range []string{"High availability with three nodes", "Query the history", "Deliver events after a crash"} {
		commands = append(commands, harness.ChapterOf(t, "../README.md", title).Commands()...)
	}
	free := harness.FreeAddressesFor(t, commands...)
	for i, command := range commands {
		commands[i] = free.Replace(command)
	}
	s := harness.NewShell(t)
	s.Setenv("EDRI_LISTEN", free.Replace("127.0.0.1:7420"))
	s.Setenv("EDRI_RAFT_LISTEN", free.Replace("127.0.0.1:7421"))
	s.Run(t, commands)
}

// Five commands serve a page, whose order is packed in the end.
func TestWebPageOfTheShopIsServed(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read("../examples/shop/README.md")
	harness.Must(t, err)
	page, err := guide.Find(chapters, "A web page")
	harness.Must(t, err)
	stop, err := guide.Find(chapters, "Stop it all")
	harness.Must(t, err)
	commands := page.Commands()
	if len(commands) != 5 {
		t.Errorf("there are %d commands, want 5", len(commands))
	}
	commands = append(commands[2:], `until curl -fs http://127.0.0.1:8080/ | grep '>packed<'; do sleep .2; done`) // TestMain built the programs
	const api, raft, site = "127.0.0.1:7420", "127.0.0.1:7421", "127.0.0.1:8080"
	free := harness.FreeAddressesFor(t, api, raft, site)
	s := harness.NewShell(t)
	s.Setenv("EDRI_LISTEN", free.Replace(api))
	s.Setenv("EDRI_RAFT_LISTEN", free.Replace(raft))
	s.Setenv("EDRI_GATEWAY_LISTEN", free.Replace(site))
	s.Setenv("EDRI_URL", "http://"+free.Replace(api))
	s.Run(t, strings.Split(free.Replace(strings.Join(append(commands, stop.Commands()...), "\x00")), "\x00"))
}

func TestTheExampleOfTheTourIsShort(t *testing.T) {
	t.Parallel()
	example, err := os.ReadFile("../examples/invoices/main.go")
	harness.Must(t, err)
	if n := strings.Count(string(example), "\n"); n >= 40 {
		t.Errorf("the program has %d lines, want fewer than 40", n)
	}
}

// The page shows parts of the three examples and of their tests. Only the indentation may differ.
func TestCodeOfTheEventSourcingPageIsTheExample(t *testing.T) {
	t.Parallel()
	chapters, err := guide.Read("../docs/guides/events/event-sourcing.md")
	harness.Must(t, err)
	indentation := regexp.MustCompile(`(?m)^[ \t]+`)
	for language, patterns := range map[string][]string{
		"go":     {"examples/bank/*.go"},
		"python": {"sdk/python/examples/bank.py", "sdk/python/tests/test_decider.py"},
		"ts":     {"sdk/typescript/examples/bank.ts", "sdk/typescript/test/decider.ts"},
	} {
		example, shown := "", 0
		for _, text := range harness.ReadMatching(t, "..", patterns...) {
			example += indentation.ReplaceAllString(text, "")
		}
		for _, chapter := range chapters {
			for _, b := range chapter.Blocks {
				if b.Language != language {
					continue
				}
				shown++
				if code := strings.Join(b.Lines, "\n") + "\n"; !strings.Contains(example, indentation.ReplaceAllString(code, "")) {
					t.Errorf("line %d: this code is not in the example:\n%s", b.Line, code)
				}
			}
		}
		if shown < 4 {
			t.Errorf("the page shows only %d pieces of %s: are they found?", shown, language)
		}
	}
}
