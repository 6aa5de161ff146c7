package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// These tests use the folder dist, which make dist-check writes first. They never skip: a check
// before a release must not pass because a tool is missing.

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

var checkout = sync.OnceValue(func() source { return must(readSource("..")) })

func inCheckout(path string) string { return filepath.Join(checkout().root, path) }

// hostWords turns the names of files for amd64, which the pages show, into those for this machine.
var hostWords = strings.NewReplacer("amd64", host.arch, "x86_64", host.machine(), "x64", strings.Replace(host.arch, "amd64", "x64", 1))

// blocks returns the fenced blocks of a language in a page's chapter, or in the whole page if heading is empty.
func blocks(text, heading, language string) []string {
	if heading != "" {
		_, text, _ = strings.Cut(text, "\n## "+heading+"\n")
		text, _, _ = strings.Cut(text, "\n## ")
	}
	var found []string
	for _, m := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```").FindAllStringSubmatch(text, -1) {
		found = append(found, m[1])
	}
	if len(found) == 0 {
		panic(fmt.Sprintf("the chapter %q has no block of %s", heading, language))
	}
	return found
}

func page(name string) string { return string(must(os.ReadFile(inCheckout("docs/" + name)))) }

// installBlocks returns the shell blocks of a chapter of the page about installing.
func installBlocks(heading string) []string {
	return blocks(hostWords.Replace(page("start/install.md")+page("start/install-server.md")), heading, "sh")
}

// tour returns the tour's commands for a node that runs already.
func tour() string {
	lines := strings.Split(strings.Join(blocks(page("start/tour.md"), "", "sh"), ""), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool {
		return line == "edri-server dev &" || line == "rm -r edri-dev"
	})
	// Show that the commands had their effects.
	return "await 'edri cluster ready'\n" + strings.Join(lines, "\n") + `
		edri events query --stream invoices | grep invoice.made
		edri workflow show o-1 | grep completed
	`
}

// tourFolder returns a folder in which anybody may run the tour.
func tourFolder(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	run(t, dir, "ln -s "+inCheckout("dist")+"\n"+installBlocks("Examples and manual")[0]+"chmod -R a+rX ..")
	return filepath.Join(dir, "edri-examples")
}

// offline runs a command in a network of its own, which has only the loopback interface. Its
// processes end with it.
var offline = []string{"unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc", "sh", "-c", `ip link set lo up && exec "$@"`, "-"}

// run types a script into bash, which the command under starts. Each line must succeed, also a
// line that begins with "!", whose status bash would ignore.
func run(t *testing.T, dir, script string, under ...string) {
	t.Helper()
	runWithin(t, 20*time.Minute, dir, script, under...)
}

func runWithin(t *testing.T, limit time.Duration, dir, script string, under ...string) {
	t.Helper()
	script = regexp.MustCompile(`(?m)^\s*(! .*)$`).ReplaceAllString(script, "$1 || exit 1")
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	words := append(slices.Clone(under), "bash", "-eux", "-o", "pipefail", "-c", awaitFunction+script)
	log := must(os.CreateTemp(t.TempDir(), "")) // background processes would keep a pipe open
	defer log.Close()
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "EDRI_") || strings.HasPrefix(v, "PYTHONPATH=") })
	cmd.Env = append(cmd.Env, "CGO_ENABLED=0", "NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Run(); err != nil {
		printed := must(os.ReadFile(log.Name()))
		t.Fatalf("%v; the end of the commands and their output:\n%s", err, printed[max(0, len(printed)-6000):])
	}
}

// awaitFunction defines await, which repeats a command until it succeeds, for at most two minutes.
const awaitFunction = `await() { local end=$((SECONDS + 120)); until eval "$1"; do [ $SECONDS -lt $end ]; sleep 0.5; done; }
`
