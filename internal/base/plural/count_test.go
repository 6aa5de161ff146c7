package plural_test

import (
	"testing"

	"github.com/edri-io/edri/internal/base/plural"
)

func TestCount(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ got, want string }{
		{plural.Count(0, "line"), "0 lines"},
		{plural.Count(1, "line"), "1 line"},
		{plural.Count(uint64(2), "line"), "2 lines"},
		{plural.Count(1, "run waits", "runs wait"), "1 run waits"},
		{plural.Count(2, "run waits", "runs wait"), "2 runs wait"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
