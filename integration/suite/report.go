package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// maxSilence is the time without output after which the report says how far the tests are.
const maxSilence = 30 * time.Second

// slowTest is the time from which the report names a test.
const slowTest = time.Minute

// logLine matches the first line of a test's message, and captures its text.
var logLine = regexp.MustCompile(`(?m)^ {4}\S+\.go:\d+: (.*)$`)

// scriptFailure matches the line with which a test script fails. It stands in the middle of one long message.
var scriptFailure = regexp.MustCompile(`(?m)^ +FAIL: (\S+\.txtar:.*)$`)

// event is a line of go test -json.
type event struct {
	Action  string
	Package string
	Test    string // empty for the package itself
	Output  string
	Elapsed float64 // seconds
}

// report follows the events of go test. It names a test as "FOLDER TEST", and its counts leave out subtests.
type report struct {
	out     io.Writer
	now     func() time.Time
	began   time.Time
	printed time.Time

	output  map[string][]byte // of the tests and packages that have not ended
	passed  int
	skipped int
	failed  []string
	skips   map[string][]string // tests and subtests, by their message

	causes map[string]string // the first message of each failed test and subtest

	packages  []string            // in the order in which they began
	remaining map[string][]string // by package: the functions of the tests that did not pass in full
}

func newReport(out io.Writer, now func() time.Time) *report {
	return &report{
		out: out, now: now, began: now(), printed: now(),
		output: map[string][]byte{}, skips: map[string][]string{}, causes: map[string]string{}, remaining: map[string][]string{},
	}
}

// read takes events until their end. It prints lines that are no events as they are.
func (r *report) read(events io.Reader) error {
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			r.take(e)
		} else {
			r.printf("%s", line)
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (r *report) take(e event) {
	folder := strings.TrimPrefix(e.Package, "github.com/edri-io/edri/")
	name := folder + " " + e.Test
	switch e.Action {
	case "start":
		r.packages = append(r.packages, e.Package)
	case "build-output":
		r.printf("%s", e.Output)
	case "output":
		if !strings.HasPrefix(e.Output, "=== ") {
			r.output[name] = append(r.output[name], e.Output...)
		}
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(folder, e)
		} else {
			r.endTest(name, e)
		}
	}
	if r.now().Sub(r.printed) >= maxSilence {
		r.printf("...  %d tests have passed after %v\n", r.passed, r.elapsed())
	}
}

func (r *report) endTest(name string, e event) {
	output := string(r.output[name])
	delete(r.output, name)
	lastMessage := "no reason is given"
	for _, match := range logLine.FindAllStringSubmatch(output, -1) {
		lastMessage = match[1]
		if strings.HasPrefix(lastMessage, "left out: ") {
			r.skips[lastMessage] = append(r.skips[lastMessage], name)
		}
		if result, ok := strings.CutPrefix(lastMessage, "result: "); ok {
			r.printf("     %s\n", result)
		} else if e.Action == "fail" && r.causes[name] == "" {
			r.causes[name] = lastMessage
		}
	}
	if match := scriptFailure.FindStringSubmatch(output); match != nil && e.Action == "fail" {
		r.causes[name] = match[1]
	}
	if e.Action == "skip" {
		r.skips[lastMessage] = append(r.skips[lastMessage], name)
	}
	// Package rapid draws fewer cases under -short.
	if e.Action != "pass" || strings.Contains(output, "left out: ") || strings.Contains(output, "[rapid]") {
		function, _, _ := strings.Cut(e.Test, "/")
		r.remaining[e.Package] = append(r.remaining[e.Package], function)
	}
	if e.Elapsed >= slowTest.Seconds() {
		r.printf("slow %s %.0fs\n", name, e.Elapsed)
	}
	// The race detector writes into the output of whichever test has spoken last.
	if e.Action == "fail" || strings.Contains(output, "WARNING: DATA RACE") {
		r.printf("%s", output)
	}
	switch {
	case strings.Contains(e.Test, "/"):
	case e.Action == "pass":
		r.passed++
	case e.Action == "skip":
		r.skipped++
	default:
		r.failed = append(r.failed, name)
	}
}

func (r *report) endPackage(folder string, e event) {
	inPackage := func(name string) bool { return strings.HasPrefix(name, folder+" ") }
	switch e.Action {
	case "pass":
		r.printf("ok   %s %.1fs\n", folder, e.Elapsed)
	case "fail":
		// After a timeout or a crash, the cause is in the output of a test that never ended.
		for _, name := range slices.Backward(slices.Sorted(maps.Keys(r.output))) {
			if inPackage(name) {
				r.printf("%s", r.output[name])
			}
		}
		if !slices.ContainsFunc(r.failed, inPackage) {
			r.failed = append(r.failed, folder)
		}
	}
	maps.DeleteFunc(r.output, func(name string, _ []byte) bool { return inPackage(name) })
}

func (r *report) elapsed() time.Duration { return r.now().Sub(r.began).Round(time.Second) }

func (r *report) printf(format string, args ...any) {
	fmt.Fprintf(r.out, format, args...)
	r.printed = r.now()
}
