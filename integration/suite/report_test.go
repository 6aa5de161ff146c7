package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
)

func TestEveryOutcomeOfGoTestIsReported(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":           {Data: []byte("module m\n")},
		"broken/a_test.go": {Data: []byte("package a\nvar _ = misspelt\n")},
		"crash/a_test.go": {Data: []byte(`package a
			import "testing"
			func TestCrashes(t *testing.T) { go func() { panic("in a goroutine") }(); select {} }`)},
		"mixed/a_test.go": {Data: []byte(`package a
			import "testing"
			func TestPasses(t *testing.T) { t.Log("chatter"); t.Log("left out: a chapter needs jq") }
			func TestFails(t *testing.T) { t.Run("part", func(t *testing.T) { t.Error("got 1, want 2") }) }
			func TestScript(t *testing.T) { t.Error("WORK=$WORK\n> stdout x\nFAIL: a.txtar:7: no match\n[background] edri") }
			func TestSlow(t *testing.T) { t.Skip("slow: run make test-all") }
			func TestRecords(t *testing.T) { t.Skip("nothing to check: a recorder") }
			func TestLacks(t *testing.T) { t.Log("chatter"); t.Skip("needs DuckDB: run make outside\ndetails") }`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	r := newReport(&out, func() time.Time { return time.Time{} })
	if err := goTest(r, dir, []string{"-vet=off", "-p=1", "./..."}); err == nil {
		t.Error("go test did not fail")
	}
	r.summarize()
	const summary = `
Skipped or shortened, with the command that runs them:
     1  make test-all

Skipped because this machine lacks something:
  m/mixed TestPasses: left out: a chapter needs jq
  m/mixed TestLacks: needs DuckDB: run make outside

Failed:
  m/broken
  m/crash
  m/mixed TestFails
  m/mixed TestScript

First messages:
  m/mixed TestFails/part: got 1, want 2
  m/mixed TestScript: a.txtar:7: no match

Time: 0s
1 passed, 4 failed, 3 skipped
`
	for _, want := range []string{"undefined: misspelt", "panic: in a goroutine", "got 1, want 2", summary} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, &out)
		}
	}
	if strings.Contains(out.String(), "chatter") {
		t.Errorf("the report has the log of a test that did not fail:\n%s", &out)
	}
}

func TestTheSecondRunHasTheTestsThatWereSkippedOrShortened(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"go.mod": {Data: []byte("module m\n")},
		"a_test.go": {Data: []byte(`package a
			import . "testing"
			func once(t *T) { if !Short() { t.Fail() } }
			func TestWhole(t *T) { once(t) }
			func TestDraws(t *T) { once(t); t.Log("[rapid] OK, passed 20 tests") }
			func TestFewer(t *T) { once(t); t.Log("left out: more cases") }
			func TestPart(t *T) { once(t); t.Run("slow", func(t *T) { t.Skip() }) }`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "remaining")
	if err := testMainModule(newReport(io.Discard, time.Now), dir, file, []string{"-vet=off", "-short"}); err != nil {
		t.Fatal(err)
	}
	r := newReport(io.Discard, time.Now)
	_ = testMainModule(r, dir, file, []string{"-vet=off"}) // each test that runs again fails
	if got, want := strings.Join(r.failed, ", "), "m TestDraws, m TestFewer, m TestPart"; got != want {
		t.Errorf("the second run has %q, want %q", got, want)
	}
}

func TestALongPackageShowsProgress(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	var now time.Time
	r := newReport(&out, func() time.Time { return now })
	for range 4 {
		now = now.Add(maxSilence / 3)
		r.take(event{Action: "pass", Package: "p", Test: "TestA"})
	}
	if got, want := out.String(), "...  3 tests have passed after 30s\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
