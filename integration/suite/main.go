package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

func main() {
	modules := flag.String("modules", "", "also test all packages of the modules in these folders")
	missing := flag.String("missing", "", "append the tests that this machine could not run to this file")
	remaining := flag.String("remaining", "", "with -short, write the tests that remain to this file; without it, run only these")
	flag.Parse()
	r := newReport(os.Stdout, time.Now)
	err := testMainModule(r, ".", *remaining, flag.Args())
	for dir := range strings.FieldsSeq(*modules) {
		err = errors.Join(err, goTest(r, dir, append(flagsOf(flag.Args()), "./...")))
	}
	if *missing != "" {
		err = errors.Join(err, appendFile(*missing, r.missing()))
	}
	if err != nil {
		fmt.Println(err)
	}
	r.summarize()
	if err != nil || len(r.failed) > 0 || r.passed == 0 {
		os.Exit(1)
	}
}

// testMainModule runs go test, and writes or obeys the file of remaining tests, if there is one.
func testMainModule(r *report, dir, remainingFile string, args []string) error {
	if remainingFile == "" {
		return goTest(r, dir, args)
	}
	if slices.Contains(args, "-short") {
		if err := goTest(r, dir, args); err != nil {
			return err
		}
		var lines []byte
		for _, name := range r.packages {
			if tests := r.remaining[name]; len(tests) > 0 {
				lines = fmt.Appendln(lines, name, strings.Join(slices.Compact(slices.Sorted(slices.Values(tests))), "|"))
			}
		}
		return os.WriteFile(remainingFile, lines, 0o644)
	}
	lines, err := os.ReadFile(remainingFile)
	if err != nil {
		return err
	}
	var packages, tests []string // the other packages need not be linked
	for pair := range slices.Chunk(strings.Fields(string(lines)), 2) {
		packages, tests = append(packages, pair[0]), append(tests, pair[1:]...)
	}
	only := "-run=^(" + strings.Join(tests, "|") + ")$"
	return goTest(r, dir, slices.Concat([]string{only}, flagsOf(args), packages))
}

// flagsOf returns the arguments of go test without the packages.
func flagsOf(args []string) []string {
	return slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return strings.HasPrefix(arg, "./") })
}

// goTest runs go test in a folder, and adds its events to the report.
func goTest(r *report, dir string, args []string) error {
	cmd := exec.Command("go", append([]string{"test", "-json"}, args...)...)
	cmd.Dir = dir
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := errors.Join(r.read(events), cmd.Wait()); err != nil {
		return fmt.Errorf("go test in %q: %w", dir, err)
	}
	return nil
}

func appendFile(name, text string) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}
