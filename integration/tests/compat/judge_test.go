package compat_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// exception allows one failure of a released test. Any other failure of that test is still a break.
type exception struct {
	test    string
	failure string // a part of the failure's message
	kind    exceptionKind
	what    string // the result, refusal, text or private name that has changed
}

type exceptionKind int

const (
	wrongResult     exceptionKind = iota + 1 // the test expects a result that was wrong, and has been corrected
	needlessRefusal                          // the test expects a refusal that has become a success
	textForPeople                            // only a text for people has changed
	privateName                              // the test uses a private name that has changed
)

// judgement compares the results of a suite with its exceptions.
type judgement struct {
	broken   map[string][]string // the failures without an exception, by test
	needless []exception

	passed, excepted, private, skipped int
}

func judgeResults(results []releasedResult, allowed []exception) judgement {
	j := judgement{broken: map[string][]string{}, needless: slices.Clone(allowed)}
	for _, r := range results {
		excepted := false
		for _, failure := range r.Failures {
			i := slices.IndexFunc(allowed, func(e exception) bool { return e.test == r.Test && strings.Contains(failure, e.failure) })
			if i < 0 {
				j.broken[r.Test] = append(j.broken[r.Test], failure)
				continue
			}
			j.needless = slices.DeleteFunc(j.needless, func(e exception) bool { return e == allowed[i] })
			excepted = excepted || allowed[i].kind != privateName
		}
		switch {
		case j.broken[r.Test] != nil:
		case excepted:
			j.excepted++
		case r.Private || len(r.Failures) > 0:
			j.private++
		case r.Skipped: // another machine may need its exception
			j.needless = slices.DeleteFunc(j.needless, func(e exception) bool { return e.test == r.Test })
			j.skipped++
		default:
			j.passed++
		}
	}
	return j
}

func TestAnExceptionAllowsOnlyItsOwnFailure(t *testing.T) {
	t.Parallel()
	allowed := []exception{
		{"passes", "line 1", wrongResult, ""},
		{"text", "line 2", textForPeople, ""},
		{"text and code", "line 2", textForPeople, ""},
		{"peeks", "_seen", privateName, ""},
		{"skips", "line 4", needlessRefusal, ""},
	}
	got := judgeResults([]releasedResult{
		{Test: "passes"},
		{Test: "text", Failures: []string{"at line 2"}},
		{Test: "text and code", Failures: []string{"at line 2", "at line 3"}},
		{Test: "other", Failures: []string{"at line 2"}},
		{Test: "peeks", Failures: []string{"no _seen"}},
		{Test: "skips", Skipped: true},
	}, allowed)
	want := judgement{
		broken:   map[string][]string{"text and code": {"at line 3"}, "other": {"at line 2"}},
		needless: allowed[:1],
		passed:   1, excepted: 1, private: 1, skipped: 1,
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestEachExceptionSaysWhatHasChanged(t *testing.T) {
	t.Parallel()
	for suite, allowed := range exceptions {
		for _, e := range allowed {
			if releasedSuites()[suite] == nil || e.failure == "" || e.kind == 0 || e.what == "" {
				t.Errorf("%s: %+v needs a known suite, and all its fields", suite, e)
			}
		}
	}
}
