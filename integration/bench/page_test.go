package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
)

const root = "../.."

// shown returns the words of the commands that begin with prefix, from the text and the blocks of the
// README and the docs. It removes single quotes.
func shown(t *testing.T, prefix string, least int) (commands [][]string) {
	t.Helper()
	pages, err := guide.Pages(root + "/docs")
	if err != nil {
		t.Fatal(err)
	}
	pattern := regexp.MustCompile("(?m)`(" + prefix + "[^`]*)`|^(" + prefix + "[^#\n]*)")
	for _, page := range append(pages, root+"/README.md") {
		for _, match := range pattern.FindAllStringSubmatch(read(t, page), -1) {
			commands = append(commands, strings.Fields(strings.ReplaceAll(match[1]+match[2], "'", "")))
		}
	}
	if len(commands) < least {
		t.Fatalf("found only %d commands %q", len(commands), prefix)
	}
	return commands
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func quietFlags() *flag.FlagSet {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	return flags
}

// checkArgs returns the error with which the command would refuse its arguments.
func checkArgs(args []string) error {
	var s settings
	flags := quietFlags()
	s.declare(flags)
	if err := flags.Parse(args); err != nil && !errors.Is(err, flag.ErrHelp) {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("%q is no flag", flags.Arg(0))
	}
	_, err := s.parts()
	return err
}

// The measurements take minutes, so the commands are only read.
func TestMakeCommandsOfTheDocsAreValid(t *testing.T) {
	t.Parallel()
	makefile := read(t, root+"/Makefile")
	for _, words := range shown(t, "make ", 20) {
		if words[1] == "-C" {
			continue // the Makefile of edri new
		}
		if !strings.Contains(makefile, "\n"+words[1]+":") {
			t.Errorf("%q: the Makefile has no such target", words)
		}
		if words[1] != "bench" || len(words) == 2 {
			continue
		}
		first, ok := strings.CutPrefix(words[2], "ARGS=")
		if !ok {
			t.Errorf("%q: make passes only ARGS on", words)
		} else if err := checkArgs(append([]string{first}, words[3:]...)); err != nil {
			t.Errorf("%q: %v", words, err)
		}
	}
}

func TestBenchmarksOfTheDocsExist(t *testing.T) {
	t.Parallel()
	for _, words := range shown(t, "go test [^`\n]*-bench", 5) {
		flags := quietFlags()
		pattern := flags.String("bench", "", "")
		flags.String("run", "", "")
		flags.String("benchtime", "", "")
		flags.Bool("v", false, "")
		at := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "./") })
		if at < 0 {
			t.Errorf("%q names no package", words)
			continue
		}
		if err := flags.Parse(slices.Concat(words[2:at], words[at+1:])); err != nil || flags.NArg() > 0 {
			t.Errorf("%q: %v, with the arguments %q", words, err, flags.Args())
		}
		wanted, err := regexp.Compile(*pattern)
		if names := benchmarksOf(t, words[at]); err != nil || !slices.ContainsFunc(names, wanted.MatchString) {
			t.Errorf("%q matches none of %q: %v", words, names, err)
		}
	}
}

func benchmarksOf(t *testing.T, dir string) (names []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	declared := regexp.MustCompile(`\nfunc (Benchmark\w*)\(`)
	for _, file := range files {
		for _, match := range declared.FindAllStringSubmatch(read(t, file), -1) {
			names = append(names, match[1])
		}
	}
	return names
}

func TestHelpExplainsEveryPart(t *testing.T) {
	t.Parallel()
	var help strings.Builder
	flags := quietFlags()
	flags.SetOutput(&help)
	new(settings).declare(flags)
	if err := flags.Parse([]string{"-h"}); !errors.Is(err, flag.ErrHelp) {
		t.Fatalf("got %v, want the help", err)
	}
	var listed []string
	for _, row := range regexp.MustCompile(`(?m)^  (\w+) +\w.*$`).FindAllStringSubmatch(help.String(), -1) {
		listed = append(listed, row[1])
	}
	if !slices.Equal(listed, names()) {
		t.Errorf("the help has %q, want each of %q once", listed, names())
	}
}

func TestTheDocsQuoteEveryPart(t *testing.T) {
	t.Parallel()
	var quoted []string
	for _, words := range shown(t, "make bench ARGS='-only ", 10) {
		quoted = append(quoted, strings.Split(words[3], ",")...)
	}
	for _, name := range names() {
		if !slices.Contains(quoted, name) {
			t.Errorf("no page quotes the part %s: give its figure in docs/performance.md, or delete it", name)
		}
	}
}
