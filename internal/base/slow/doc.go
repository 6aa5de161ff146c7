// Package slow marks the tests that make test leaves to make test-all.
//
// A test is slow if it takes about a second or more, or if it needs a program other than Go. A slow test stays
// unmarked if it is worth its time, such as the only test of a central promise. A test that draws many
// cases can instead draw fewer if [Shortened] says so.
package slow

import "flag"

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Log(...any)
	Skip(...any)
}

// Test skips the test under go test -short.
func Test(t TB) {
	t.Helper()
	if Skipped() {
		t.Skip("slow: run make test-all")
	}
}

// Shortened reports whether the test should leave out cases. Unlike testing.Short it logs that, so CI runs the
// whole test later.
func Shortened(t TB) bool {
	t.Helper()
	if Skipped() {
		t.Log("left out: more cases run in make test-all")
	}
	return Skipped()
}

// Skipped reports whether slow tests are skipped, so that a TestMain need not prepare them. Flags must be parsed.
func Skipped() bool {
	f := flag.Lookup("test.short")
	return f != nil && f.Value.String() == "true"
}
