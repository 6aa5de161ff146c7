package effectid

import (
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

func TestOnlyEventsOfStepsAndCallsHaveAWorkID(t *testing.T) {
	t.Parallel()
	own, work := ids.Hash{1}.String(), ids.Hash{2}.String()+"/0"
	for _, c := range [][3]string{
		{"/shop", own + "-" + work, work}, {"/workflows/order", work, work},
		{"/shop", work, ""}, {"/shop", own + "-1/0", ""}, {"/workflows/order", "1/0", ""},
	} {
		if got := workID(&event.Header{Source: []byte(c[0]), ID: []byte(c[1])}); string(got) != c[2] {
			t.Errorf("%q: got %q", c, got)
		}
	}
}
