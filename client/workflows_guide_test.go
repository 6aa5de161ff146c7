package client_test

import (
	"testing"

	"github.com/edri-io/edri/workflows"
)

// The definitions that the code in docs/go/workflows.md names.
var (
	Fulfil  = workflows.Define("fulfil", 1, func(workflows.Context, string) (string, error) { return "", nil })
	Counter = workflows.Define("counter", 1, func(workflows.Context, int) (int, error) { return 0, nil })
)

func TestRunsUnderWayCanGoOn(t *testing.T) {
	files, err := workflows.CheckRecorded("testdata/histories", Fulfil, Counter)
	if err != nil || files == 0 {
		t.Fatal(files, err)
	}
}
