package codec

import (
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

func TestAPrefetchFindsTheStreamOfAnAppend(t *testing.T) {
	t.Parallel()
	e := event.Event{ID: "1", Source: "test", Type: "placed", Subject: "order"}
	unnamed := wire.AppendBytes(nil, 4, event.AppendEvent(nil, &e))
	for want, body := range map[string][]byte{
		"named": append(wire.AppendBytes(nil, 1, []byte("named")), unnamed...),
		"order": unnamed,
		"":      []byte("malformed"),
	} {
		if got := StreamOfAppend(body); string(got) != want {
			t.Errorf("got the stream %q, want %q", got, want)
		}
	}
}
