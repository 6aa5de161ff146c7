package project_test

import (
	"bytes"
	"os"
	"testing"
)

// CI does not repeat a test that has passed in make test, unless the test has logged that it left something out.
func TestShortenedTestsSaySo(t *testing.T) {
	t.Parallel()
	for _, f := range goFiles(t) {
		source, err := os.ReadFile(f.path)
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(source, []byte("testing."+"Short()")) {
			t.Errorf("%s: use slow.Test or slow.Shortened, or CI never runs the whole test", f.path)
		}
	}
}
