// Package project_test checks the rules that span packages: who may import whom, which files a
// folder must have, that apply is pure, and that users can get the module.
package project_test

import (
	"fmt"
	"os"
	"testing"
)

// TestMain runs the tests in the root of the module, so that all paths start there.
func TestMain(m *testing.M) {
	if err := os.Chdir("../.."); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}
