// Package slow marks the tests that make test leaves to make test-all.
//
// A test is slow if it takes about a second or more, or if it needs a program other than Go. A slow test stays
// unmarked if it is worth its time, such as the only test of a central promise. A test that draws many
// cases can instead draw fewer under testing.Short.
package slow

import "flag"

// Reason is the message with which a slow test skips.
const Reason = "slow: run make test-all"

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Skip(...any)
}

// Test skips the test under go test -short.
func Test(t TB) {
	t.Helper()
	if short := flag.Lookup("test.short"); short != nil && short.Value.String() == "true" {
		t.Skip(Reason)
	}
}
