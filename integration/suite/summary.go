package main

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

var (
	// otherTarget matches the message of a test that belongs to another target of the Makefile.
	otherTarget = regexp.MustCompile(`make (test-all|compat|soak|deploy-check|pictures)\b`)
	// noCheck matches the message of a test that has nothing to check, such as a recorder of golden files.
	noCheck = regexp.MustCompile(`^nothing to check: `)
)

// summarize prints the skipped tests, the failed tests, the time and the counts.
func (r *report) summarize() {
	byTarget := map[string]int{}
	for message, tests := range r.skips {
		if target := otherTarget.FindString(message); target != "" {
			byTarget[target] += len(tests)
		}
	}
	if len(byTarget) > 0 {
		r.printf("\nSkipped or shortened, with the command that runs them:\n")
	}
	for _, target := range slices.Sorted(maps.Keys(byTarget)) {
		r.printf("  %4d  %s\n", byTarget[target], target)
	}
	if missing := r.missing(); missing != "" {
		r.printf("\nSkipped because this machine lacks something:\n%s", missing)
	}
	if len(r.failed) > 0 {
		r.printf("\nFailed:\n  %s\n", strings.Join(r.failed, "\n  "))
	}
	if len(r.causes) > 0 { // the logs of a test's nodes bury its message
		r.printf("\nFirst messages:\n")
	}
	for _, test := range slices.Sorted(maps.Keys(r.causes)) {
		r.printf("  %s: %.300s\n", test, r.causes[test])
	}
	r.printf("\nTime: %v\n%d passed, %d failed, %d skipped\n", r.elapsed(), r.passed, len(r.failed), r.skipped)
}

// missing returns a line for each test that this machine could not run, with the reason.
func (r *report) missing() string {
	var b strings.Builder
	for _, message := range slices.Sorted(maps.Keys(r.skips)) {
		if otherTarget.MatchString(message) || noCheck.MatchString(message) {
			continue
		}
		for _, test := range slices.Compact(slices.Sorted(slices.Values(r.skips[message]))) {
			fmt.Fprintf(&b, "  %s: %s\n", test, message)
		}
	}
	return b.String()
}
