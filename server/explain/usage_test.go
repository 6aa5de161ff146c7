package explain

import (
	"testing"

	"github.com/edri-io/edri/event"
)

func TestASampleIsSpreadOverTheWholeHistory(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		first, last, read event.Position
	}{
		{0, 0, 0}, {5, 4, 0}, {1, 1, 1}, {7, 27, 21}, {1, 4000, 4000}, {100, 5000, 4000}, {1, 1 << 40, 4000},
	} {
		read, next := event.Position(0), tc.first
		for _, from := range sampleOf(tc.first, tc.last) {
			if from < next || from > tc.last {
				t.Fatalf("%+v: a range begins at %d", tc, from)
			}
			next = min(tc.last+1, from+sampledRange)
			read += next - from
		}
		if read < tc.read || read > tc.read+sampledRange*2 && read > tc.last-tc.first+1 || tc.read > 0 && tc.last+1-next > (tc.last-tc.first)/100 {
			t.Errorf("%+v: %d events are read, the last before %d", tc, read, next)
		}
	}
}

func TestCategories(t *testing.T) {
	t.Parallel()
	for stream, want := range map[string]string{
		"order/17": "order/", "tenant/order/17": "tenant/", "/shop/x": "/shop/", "/shop": "/shop", "a": "a", "": "", "/": "/",
	} {
		if got := categoryOf(stream); got != want {
			t.Errorf("%q: got %q, want %q", stream, got, want)
		}
	}
}
