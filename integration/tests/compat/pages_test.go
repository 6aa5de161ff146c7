package compat_test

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
	"github.com/edri-io/edri/integration/outside"
)

// releasedPage says how to type a page of a release's manual.
type releasedPage struct {
	file          string
	until         string // the first chapter that is left out; "Stop it all" always is
	program       string // the file of a program that names none
	excerpts      bool   // a block of text has only the ends of some lines of the output
	before, after []string
}

var (
	startNode   = []string{"edri-server dev &", "until edri cluster ready; do sleep 0.2; done"}
	awaitPacked = []string{"until curl -fs http://127.0.0.1:8080/ | grep '>packed<'; do sleep 0.2; done"}

	// installs matches the commands that fetch or build what the page's folder already has.
	installs = regexp.MustCompile(`^(make build|go (build -o bin/|install|get|mod)|npm |export PYTHONPATH=)`)
)

// billsOfWorkers asks the process workers that no page starts for a bill.
func billsOfWorkers() (commands []string) {
	for name, worker := range map[string]string{"node": "node examples/workers/node/worker.mjs", "jq": "sh examples/workers/shell/worker.sh"} {
		if _, err := exec.LookPath(name); err == nil {
			commands = append(commands,
				"edri subscriptions create "+name+" --type "+name,
				"edri worker run --subscription "+name+" -- "+worker+" &",
				"edri request call --type "+name+` --data '{"total":10}' | grep '"tax": *2'`)
		}
	}
	return commands
}

func (p oldPrograms) typePage(t *testing.T, page releasedPage) {
	typed, excerpts := page.read(t, p.tree)
	commands := slices.Concat([]string{
		"export EDRI_LISTEN=127.0.0.1:7420 EDRI_RAFT_LISTEN=127.0.0.1:7421 EDRI_GATEWAY_LISTEN=127.0.0.1:8080 EDRI_URL=http://127.0.0.1:7420",
		`export PYTHONPATH="$PWD/sdk/python:$PWD/sdk/python/examples" PATH="$PWD/sdk/typescript/node_modules/.bin:$PATH"`,
		`npx() { "$@"; }`,
		`go() { CGO_ENABLED=0 command go build -C "$TODAY" -ldflags='-s -w' -o "$PWD/$3" "$PWD/main.go"; }`, // for "go build -o NAME ."
	}, page.before, typed, page.after)
	free := harness.FreeAddressesFor(t, commands...)
	for i := range commands {
		commands[i] = free.Replace(commands[i])
	}
	s := p.newShell(t)
	s.Run(t, commands)
	printed := harness.ReadMatching(t, s.Dir, "commands.log")["commands.log"]
	for _, want := range excerpts {
		if !strings.Contains(printed, want+"\n") {
			t.Errorf("no command printed %s", want)
		}
	}
}

// newShell returns a shell in a folder that looks like the release's checkout, but has today's SDKs and binaries.
func (p oldPrograms) newShell(t *testing.T) *harness.Shell {
	s := harness.NewShell(t)
	s.Dir = t.TempDir()
	s.Setenv("TODAY", harness.InCheckout(t))
	s.Write(t, "package.json", `{"type": "module"}`)
	links := map[string]string{
		"bin/edri":            filepath.Join(harness.Binaries, "edri"),
		"bin/edri-server":     filepath.Join(harness.Binaries, "edri-server"),
		"examples":            p.path("examples"),
		"sdk/python/edri":     harness.PythonSDK(t, "edri"),
		"sdk/python/examples": p.path("sdk/python/examples"),
	}
	if p.typeScript != "" {
		links["sdk/typescript"] = string(p.typeScript)
		links["node_modules/edri"] = string(p.typeScript)
	}
	for name, binary := range p.binaries {
		links["bin/"+name] = binary
	}
	for link, target := range links {
		harness.Must(t, os.MkdirAll(filepath.Join(s.Dir, filepath.Dir(link)), 0o755))
		harness.Must(t, os.Symlink(target, filepath.Join(s.Dir, link)))
	}
	return s
}

// read returns the commands that save the page's programs, run them and compare their output.
func (page releasedPage) read(t *testing.T, tree string) (commands, excerpts []string) {
	chapters, err := guide.Read(filepath.Join(tree, page.file))
	harness.Must(t, err)
	for _, chapter := range chapters {
		if chapter.Title == "Stop it all" || page.until != "" && chapter.Title == page.until {
			break
		}
		if chapter.Title == "In a web service" && !hasFastAPI(t) {
			continue
		}
		for _, b := range chapter.Blocks {
			text := " <<'END'\n" + strings.Join(b.Lines, "\n") + "\nEND"
			switch file := fileOf(b, page.program); {
			case b.Language == "sh":
				commands = append(commands, slices.DeleteFunc(b.Commands(), installs.MatchString)...)
			case b.Language == "text" && page.excerpts:
				excerpts = append(excerpts, b.Lines...)
			case b.Language == "text":
				commands[len(commands)-1] += " >printed && diff - printed" + text
			case b.Language == "go" && file == page.program: // an excerpt
			case file != "":
				commands = append(commands, "cat >"+file+text)
			}
		}
	}
	if len(commands) < 3 {
		t.Fatalf("found only the commands %q", commands)
	}
	return commands, excerpts
}

// hasFastAPI reports a skipped test if the answer is no.
func hasFastAPI(t *testing.T) (found bool) {
	t.Run("web service", func(t *testing.T) {
		harness.SkipUnless(t, "Python with fastapi and uvicorn", "python3", "-c", "import fastapi, uvicorn")
		found = true
	})
	return found
}

// fileOf returns the name in a block's first line.
func fileOf(b guide.Block, otherwise string) string {
	if match := harness.NamesFile.FindStringSubmatch(b.Lines[0]); match != nil {
		return match[1]
	}
	return otherwise
}

func (p oldPrograms) runRecipes(t *testing.T) {
	r := &harness.ReadModels{T: t, Dir: t.TempDir(), Database: outside.Postgres(t), Server: harness.Start(t, 1).URLs()[0]}
	page := "docs/read-models.md"
	if !p.has(page) {
		page = "docs/history.md"
	}
	r.Install(p.path(page))
	r.SQL(harness.NewOrder)
	r.AwaitExact(r.Start("relay.py"), r.Start("model.py"))
}
