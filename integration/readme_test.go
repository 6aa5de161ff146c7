package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
)

const tourPage = "../docs/tour.md"

// The tour runs as a person would type it, in a folder with the binaries
// and the examples, except that the node listens on another port.
func TestCommandsOfTheTourRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read(tourPage)
	must(t, err)
	tour, err := guide.Find(chapters, "Store and read events")
	must(t, err)
	handle, err := guide.Find(chapters, "Handle events")
	must(t, err)
	runs, err := guide.Find(chapters, "Run workflows")
	must(t, err)
	stop, err := guide.Find(chapters, "Stop it all")
	must(t, err)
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
	free := freeAddressesFor(t, api, raft, payments)
	s := newShell(t)
	s.setenv("EDRI_LISTEN", free.Replace(api))
	s.setenv("EDRI_RAFT_LISTEN", free.Replace(raft))
	s.setenv("EDRI_URL", "http://"+free.Replace(api))
	s.run(t, strings.Split(free.Replace(strings.Join(commands, "\x00")), "\x00"))
}

func TestWorkflowOfTheReadmeRuns(t *testing.T) {
	t.Parallel()
	try, workflow := chapterOf(t, "../README.md", "Try it"), chapterOf(t, "../README.md", "A workflow in ten lines")
	program := workflow.Blocks[0].Lines
	if n := len(slices.DeleteFunc(slices.Clone(program), func(line string) bool { return line == "" })); n != 10 {
		t.Errorf("the workflow has %d lines, want 10", n)
	}
	const api, raft = "127.0.0.1:7420", "127.0.0.1:7421"
	free := freeAddressesFor(t, api, raft)
	commands := slices.DeleteFunc(slices.Concat(try.Commands(), workflow.Commands()), startsWith("make build ")) // TestMain did
	wait := slices.IndexFunc(commands, startsWith("./bin/edri workflow wait "))
	command, result, _ := strings.Cut(commands[wait], "# ")
	commands[wait] = command + "| grep -x '" + result + "'"
	commands = slices.Insert(commands, wait+1, "until curl -fso /dev/null http://"+free.Replace(api)+"/console/; do sleep .1; done")
	if _, err := exec.LookPath("python3"); err != nil {
		t.Log("left out: the workflow needs Python: apt-get install python3")
		commands = slices.Delete(commands, slices.IndexFunc(commands, startsWith("PYTHONPATH=")), wait+1)
	}
	s := newShell(t)
	sdk, err := filepath.Abs("../sdk")
	must(t, err)
	must(t, os.Symlink(sdk, filepath.Join(s.dir, "sdk")))
	s.write(t, "shop.py", strings.Join(program, "\n")+"\n")
	s.setenv("PYTHONDONTWRITEBYTECODE", "1")
	s.setenv("EDRI_LISTEN", free.Replace(api))
	s.setenv("EDRI_RAFT_LISTEN", free.Replace(raft))
	s.setenv("EDRI_URL", "http://"+free.Replace(api))
	s.run(t, commands)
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
		commands = append(commands, chapterOf(t, "../README.md", title).Commands()...)
	}
	free := freeAddressesFor(t, commands...)
	for i, command := range commands {
		commands[i] = free.Replace(command)
	}
	s := newShell(t)
	s.setenv("EDRI_LISTEN", free.Replace("127.0.0.1:7420"))
	s.setenv("EDRI_RAFT_LISTEN", free.Replace("127.0.0.1:7421"))
	s.run(t, commands)
}

// Five commands serve a page, whose order is packed in the end.
func TestWebPageOfTheShopIsServed(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read("../examples/shop/README.md")
	must(t, err)
	page, err := guide.Find(chapters, "A web page")
	must(t, err)
	stop, err := guide.Find(chapters, "Stop it all")
	must(t, err)
	commands := page.Commands()
	if len(commands) != 5 {
		t.Errorf("there are %d commands, want 5", len(commands))
	}
	commands = append(commands[2:], `until curl -fs http://127.0.0.1:8080/ | grep '>packed<'; do sleep .2; done`) // TestMain built the programs
	const api, raft, site = "127.0.0.1:7420", "127.0.0.1:7421", "127.0.0.1:8080"
	free := freeAddressesFor(t, api, raft, site)
	s := newShell(t)
	s.setenv("EDRI_LISTEN", free.Replace(api))
	s.setenv("EDRI_RAFT_LISTEN", free.Replace(raft))
	s.setenv("EDRI_GATEWAY_LISTEN", free.Replace(site))
	s.setenv("EDRI_URL", "http://"+free.Replace(api))
	s.run(t, strings.Split(free.Replace(strings.Join(append(commands, stop.Commands()...), "\x00")), "\x00"))
}

func TestTheExampleOfTheTourIsShort(t *testing.T) {
	t.Parallel()
	example, err := os.ReadFile("../examples/invoices/main.go")
	must(t, err)
	if n := strings.Count(string(example), "\n"); n >= 40 {
		t.Errorf("the program has %d lines, want fewer than 40", n)
	}
}

// The page shows parts of the three examples and of their tests. Only the indentation may differ.
func TestCodeOfTheEventSourcingPageIsTheExample(t *testing.T) {
	t.Parallel()
	chapters, err := guide.Read("../docs/event-sourcing.md")
	must(t, err)
	indentation := regexp.MustCompile(`(?m)^[ \t]+`)
	for language, patterns := range map[string][]string{
		"go":     {"examples/bank/*.go"},
		"python": {"sdk/python/examples/bank.py", "sdk/python/tests/test_decider.py"},
		"ts":     {"sdk/typescript/examples/bank.ts", "sdk/typescript/test/decider.ts"},
	} {
		example, shown := "", 0
		for _, text := range readMatching(t, "..", patterns...) {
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
