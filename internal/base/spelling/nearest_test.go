package spelling

import (
	"strings"
	"testing"
)

func TestOnlyTheNearestNamesAreFound(t *testing.T) {
	t.Parallel()
	names := []string{"streams", "stream", "get", "set"}
	for _, c := range []struct {
		typed    string
		maxEdits int
		want     string
	}{
		{"stream", 2, "stream"},
		{"strem", 2, "stream"},
		{"sstream", 1, "stream"},
		{"straem", 1, "stream"},
		{"let", 1, "get set"},
		{"strm", 2, "stream"},
		{"strm", 1, ""},
		{"", 2, ""},
	} {
		if got := strings.Join(Nearest(c.typed, names, c.maxEdits), " "); got != c.want {
			t.Errorf("%q within %d edits: got %q, want %q", c.typed, c.maxEdits, got, c.want)
		}
	}
}
